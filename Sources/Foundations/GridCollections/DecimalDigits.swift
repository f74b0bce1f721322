/// The decimal spelling of an integer, without an allocation.
package struct DecimalDigits: Sendable {
    /// Prefilled with minus signs, which the digits overwrite from the end; `init(repeating:)` would compile to a loop.
    private var bytes: InlineArray<20, UInt8> = [
        45, 45, 45, 45, 45, 45, 45, 45, 45, 45, 45, 45, 45, 45, 45, 45, 45, 45, 45, 45,
    ]
    private var start = 0

    package init(_ number: Int64) {
        var (rest, first) = (number.magnitude, bytes.count)
        var digits = bytes.mutableSpan
        // Safe because a magnitude has at most nineteen digits, so the indexes are in bounds and leave room for the sign.
        while rest >= 100 {
            let pair = UInt32(truncatingIfNeeded: rest % 100)
            let tens = (pair &* 103) >> 10
            first &-= 2
            unsafe digits[unchecked: first] = UInt8(truncatingIfNeeded: 48 &+ tens)
            unsafe digits[unchecked: first &+ 1] = UInt8(truncatingIfNeeded: 48 &+ pair &- 10 &* tens)
            rest /= 100
        }
        repeat {
            first &-= 1
            unsafe digits[unchecked: first] = UInt8(ascii: "0") &+ UInt8(truncatingIfNeeded: rest % 10)
            rest /= 10
        } while rest > 0
        start = number < 0 ? first &- 1 : first
    }

    package var span: Span<UInt8> {
        @_lifetime(borrow self) borrowing get { bytes.span.extracting(droppingFirst: start) }
    }
}
