/// The score of a member of a sorted set, as eight bytes that sort like the number.
package struct Score: Hashable, Sendable {
    static var byteCount: Int { 8 }

    let rank: UInt64

    /// - Precondition: the number is not NaN.
    package init(_ number: Double) {
        precondition(!number.isNaN, "a score is not a number")
        // Normalises −0 to 0.
        let bits = (number == 0 ? 0 : number).bitPattern
        rank = bits >> 63 == 0 ? bits | 1 << 63 : ~bits
    }

    /// `nil` unless the bytes are a score.
    package init?(bytes: Span<UInt8>) {
        guard bytes.count == Self.byteCount else { return nil }
        rank = bytes.indices.reduce(0) { $0 << 8 | UInt64(bytes[$1]) }
        guard !number.isNaN else { return nil }
    }

    package var number: Double { Double(bitPattern: rank >> 63 == 1 ? rank & ~(1 << 63) : ~rank) }

    package var bytes: InlineArray<8, UInt8> {
        InlineArray { UInt8(truncatingIfNeeded: rank >> UInt64(56 - 8 * $0)) }
    }
}
