package import GridCollections

/// A change that makes the new value from the current one, where the update is decided.
///
/// The other owners get the result and not the edit, so nobody carries it out twice.
package enum ValueEdit: Hashable, Sendable {
    /// Add to the integer that the value spells in decimal digits; without a live entry it is 0.
    case add(Int64)
    /// Add to the decimal number that the value spells; without a live entry it is 0.
    case addDecimal(DecimalNumber)
    /// Put bytes behind the value; without a live entry it is empty.
    case append([UInt8])
    /// Put bytes over the value from an offset on; a gap before them is filled with zeros.
    case overwrite([UInt8], offset: Int)

    /// What the caller is told of an edit.
    package enum Outcome: Hashable, Sendable {
        /// The number that the value spells now; of edits that do not count, how many bytes the value has.
        case number(Int64)
        /// The number that the value spells now, of an edit that adds decimal numbers.
        case decimal(DecimalNumber)
        /// Nothing changed: the value is not the decimal spelling of a 64-bit integer.
        case notAnInteger
        /// Nothing changed: the sum exceeds 64 bits.
        case overflow
        /// Nothing changed: the value does not spell a decimal number.
        case notADecimal
        /// Nothing changed: the sum has more digits than a ``DecimalNumber``.
        case decimalOverflow
        /// Nothing changed: the value would have this many bytes, more than is allowed.
        case tooLong(byteCount: Int)
    }

    /// Edits the value of a live entry, or what stands for it when there is none.
    ///
    /// - Returns: the new value, or `nil` when nothing is to be changed.
    package func apply(
        to value: Span<UInt8>?, maximumByteCount: Int
    ) -> (value: [UInt8]?, outcome: Outcome) {
        let byteCount = value?.count ?? 0
        switch self {
        case .add(let difference):
            var number: Int64? = 0
            if let value { number = Int64(decimal: value) }
            guard let number else { return (nil, .notAnInteger) }
            let (sum, overflows) = number.addingReportingOverflow(difference)
            return overflows ? (nil, .overflow) : (Array("\(sum)".utf8), .number(sum))
        case .addDecimal(let difference):
            guard let value else { return (Array(difference.description.utf8), .decimal(difference)) }
            guard let number = DecimalNumber(value) else { return (nil, .notADecimal) }
            guard let sum = number.adding(difference) else { return (nil, .decimalOverflow) }
            return (Array(sum.description.utf8), .decimal(sum))
        case .append(let bytes):
            return Self.put(bytes, at: byteCount, of: value, maximumByteCount)
        case .overwrite(let bytes, let offset):
            guard !bytes.isEmpty else { return (nil, .number(Int64(byteCount))) }
            return Self.put(bytes, at: offset, of: value, maximumByteCount)
        }
    }

    private static func put(
        _ bytes: [UInt8], at offset: Int, of value: Span<UInt8>?, _ maximumByteCount: Int
    ) -> (value: [UInt8]?, outcome: Outcome) {
        let (end, overflows) = offset.addingReportingOverflow(bytes.count)
        let byteCount = max(value?.count ?? 0, overflows ? .max : end)
        guard byteCount <= maximumByteCount else { return (nil, .tooLong(byteCount: byteCount)) }
        var result: [UInt8] = []
        result.reserveCapacity(byteCount)
        if let value { result.append(copying: value) }
        if result.count < end { result += repeatElement(0, count: end - result.count) }
        result.replaceSubrange(offset..<end, with: bytes)
        return (result, .number(Int64(byteCount)))
    }
}
