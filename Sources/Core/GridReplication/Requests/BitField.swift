package import GridStore
private import GridWire

/// One operation on an integer that is stored at any bit of a value, most significant bit first.
///
/// Source: redis.io, "BITFIELD".
package struct BitField: Hashable, Sendable {
    /// The numbers are part of the protocol.
    package enum Operation: UInt8, Hashable, Sendable {
        case get, set, add
    }

    /// What becomes of a result that does not fit; the numbers are part of the protocol.
    package enum Overflow: UInt8, Hashable, Sendable {
        case wrap, saturate, fail
    }

    package var operation = Operation.get
    package var overflow = Overflow.wrap
    package var amount: Int64 = 0
    package var offset: UInt32
    fileprivate let width: UInt8
    fileprivate let isSigned: Bool

    /// `nil` unless it has 1 to 64 bits, or 63 without a sign.
    package init?(width: UInt8, isSigned: Bool, at offset: UInt32) {
        guard width >= 1, width <= (isSigned ? 64 : 63) else { return nil }
        (self.offset, self.width, self.isSigned) = (offset, width, isSigned)
    }

    fileprivate var bits: Range<Int> { Int(offset)..<Int(offset) + Int(width) }
    fileprivate var bytes: Range<Int> { bits.lowerBound / 8..<(bits.upperBound + 7) / 8 }

    /// The lowest bits of `number` as this field reads them.
    fileprivate func truncating(_ number: Int64) -> Int64 {
        let (shift, raw) = (64 - Int(width), UInt64(bitPattern: number))
        return isSigned ? Int64(bitPattern: raw << shift) >> shift : Int64((raw << shift) >> shift)
    }

    /// What a write makes of `old`; `nil` if it fails.
    fileprivate func number(replacing old: Int64) -> Int64? {
        let maximum = Int64.max >> ((isSigned ? 64 : 63) - Int(width))
        let (sum, overflows) = amount.addingReportingOverflow(operation == .add ? old : 0)
        guard overflows || truncating(sum) != sum else { return sum }
        // As in Redis and Valkey, a negative number that is stored counts as a large one if the field has no sign, or if its distance
        // from the maximum does not fit into 64 bits.
        let countsAsLarge =
            operation == .set && (!isSigned || maximum.subtractingReportingOverflow(sum).overflow)
        let isTooLarge = overflows ? amount > 0 : sum > 0 || countsAsLarge
        return switch overflow {
        case .wrap: truncating(sum)
        case .saturate: isTooLarge ? maximum : isSigned ? ~maximum : 0
        case .fail: nil
        }
    }
}

/// Operations on bit fields of one value, which are carried out in order and at once.
///
///     for each: operation, overflow, width and sign in 8 bits each; offset in 32; amount in 64
///
/// The operation is 0 get, 1 set or 2 add. On overflow, 0 wraps, 1 saturates and 2 fails. The sign is 1 for a signed field.
package struct BitEdit: Hashable, Sendable {
    private var fields: [BitField]

    package init(_ fields: [BitField]) { self.fields = fields }

    /// An edit that writes these bytes, and counts as a change even if the value has them already.
    ///
    /// - Precondition: the first piece is not empty.
    package init(writing pieces: [ValuePiece]) {
        fields = []
        for piece in [ValuePiece([~pieces[0].bytes[0]], at: pieces[0].offset)] + pieces {
            for start in stride(from: 0, to: piece.bytes.count, by: 7) {
                let bytes = piece.bytes[start...].prefix(7)
                guard
                    var field = BitField(
                        width: UInt8(bytes.count * 8), isSigned: false, at: UInt32((piece.offset + start) * 8)
                    )
                else { preconditionFailure("a field of \(bytes.count) bytes") }
                (field.operation, field.amount) = (.set, bytes.reduce(0) { $0 << 8 | Int64($1) })
                fields.append(field)
            }
        }
    }

    /// `nil` for bytes that no ``operand`` has.
    package init?(operand: Span<UInt8>) {
        var reader = WireReader(operand)
        fields = []
        while reader.remainingByteCount > 0 {
            // A truncated operand is refused like any other invalid one.
            guard let head = try? reader.readUInt32(), let offset = try? reader.readUInt32(),
                let amount = try? reader.readUInt64(),
                let operation = BitField.Operation(rawValue: UInt8(head >> 24)),
                let overflow = BitField.Overflow(rawValue: UInt8(head >> 16 & 255)),
                var field = BitField(width: UInt8(head >> 8 & 255), isSigned: head & 1 == 1, at: offset)
            else { return nil }
            (field.operation, field.overflow, field.amount) = (operation, overflow, Int64(bitPattern: amount))
            fields.append(field)
        }
    }

    package var operand: [UInt8] {
        var writer = WireWriter()
        for field in fields {
            for byte in [
                field.operation.rawValue, field.overflow.rawValue, field.width, field.isSigned ? 1 : 0,
            ] {
                writer.write(byte)
            }
            writer.write(field.offset)
            writer.write(UInt64(bitPattern: field.amount))
        }
        return writer.takeBytes()
    }

    /// The length to which it makes a shorter value grow; 0 if it only reads.
    package var writtenEnd: Int { writtenRanges.map(\.upperBound).max() ?? 0 }

    /// The bytes that it reads or writes, in ascending ranges.
    package var ranges: [Range<Int>] { ValuePiece.joining(fields.map(\.bytes)) }

    /// The same edit for a value that consists of only the bytes in ``ranges``.
    package var compacted: BitEdit {
        var (edit, ranges, skippedCount, end) = (self, ranges[...], 0, 0)
        for index in fields.indices.sorted(by: { fields[$0].offset < fields[$1].offset }) {
            if fields[index].bytes.lowerBound >= end, let range = ranges.popFirst() {
                (skippedCount, end) = (skippedCount + range.lowerBound - end, range.upperBound)
            }
            edit.fields[index].offset -= UInt32(skippedCount * 8)
        }
        return edit
    }

    /// The bytes that it writes; the ranges may overlap.
    package var writtenRanges: [Range<Int>] { fields.filter { $0.operation != .get }.map(\.bytes) }

    /// What each operation returns, and the new bytes of the written fields; no pieces if the value stays as it is.
    package func apply(to value: Span<UInt8>) -> (results: [Int64?], pieces: [ValuePiece]) {
        var pieces = ValuePiece.copying(ValuePiece.joining(writtenRanges), of: value)
        var isChanged = pieces.end > value.count
        var results: [Int64?] = []
        for field in fields {
            var raw: Int64 = 0
            for bit in field.bits {
                let index = bit / 8
                var byte = index < value.count ? value[index] : 0
                if let (piece, place) = Self.place(of: index, in: pieces) {
                    byte = pieces[piece].bytes[place]
                }
                raw = raw << 1 | Int64(byte >> (7 - bit % 8) & 1)
            }
            let old = field.truncating(raw)
            let new = field.operation == .get ? old : field.number(replacing: old)
            results.append(field.operation == .add || new == nil ? new : old)
            guard let new, new != old else { continue }
            isChanged = true
            for (shift, bit) in field.bits.reversed().enumerated() where (new ^ old) >> shift & 1 == 1 {
                guard let (piece, place) = Self.place(of: bit / 8, in: pieces) else { continue }
                pieces[piece].bytes[place] ^= 0x80 >> (bit % 8)
            }
        }
        return (results, isChanged ? pieces : [])
    }

    /// Which of the ascending pieces holds the byte at `index` of the value, and where.
    private static func place(of index: Int, in pieces: [ValuePiece]) -> (piece: Int, place: Int)? {
        var (low, high) = (0, pieces.count)
        while low < high {
            let middle = (low + high) / 2
            let range = pieces[middle].range
            if range.contains(index) { return (middle, index - range.lowerBound) }
            if index < range.lowerBound { high = middle } else { low = middle + 1 }
        }
        return nil
    }
}
