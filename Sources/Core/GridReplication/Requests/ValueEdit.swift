package import GridCollections
package import GridStore

/// A change that makes the new value from the current one, where the update is decided.
///
/// The other owners get the result, or the bytes that differ, and not the edit, so no owner applies it twice.
package enum ValueEdit: Hashable, Sendable {
    /// Add to the integer that the value spells in decimal digits; without a live entry it is 0.
    case add(Int64)
    /// Add to the decimal number that the value spells; without a live entry it is 0.
    case addDecimal(DecimalNumber)
    /// Put bytes behind the value; without a live entry it is empty.
    case append([UInt8])
    /// Put bytes over the value from an offset on; a gap before them is filled with zeros.
    case overwrite([UInt8], offset: Int)
    /// Carry out the ``BitEdit`` with these bytes.
    case editBits([UInt8])
    /// Carry out the ``GridStore/CollectionOperation`` with these bytes; one that `isRead` changes nothing.
    case operate([UInt8], isRead: Bool)

    /// What the caller is told of an edit.
    package enum Outcome: Hashable, Sendable {
        /// The new integer after an addition; after other edits, the new length of the value in bytes.
        case number(Int64)
        /// The new number after a decimal addition.
        case decimal(DecimalNumber)
        /// What each operation of a ``BitEdit`` returns; `nil` for one that has overflowed and failed.
        case fields([Int64?])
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
        /// What came of an operation on a collection, or that a string was expected and the key holds a collection.
        case collection(CollectionResult)

        package static var wrongKind: Outcome { .collection(CollectionResult(.wrongKind)) }
    }
}
