extension Duration {
    /// The duration in nanoseconds, rounded down; saturates at the largest 64-bit integer.
    ///
    /// - Precondition: the duration is not negative.
    @inlinable
    package var wholeNanoseconds: UInt64 {
        let signed = attoseconds
        precondition(signed >= 0, "a span of time is negative: \(self)")
        let word = UInt128(truncatingIfNeeded: signed)
        let (high, low) = (UInt64(truncatingIfNeeded: word >> 64), UInt64(truncatingIfNeeded: word))
        // More than 584 years do not fit into 64 bits of nanoseconds. Otherwise the division takes one instruction.
        let attosecondsPerNanosecond: UInt64 = 1_000_000_000
        guard high < attosecondsPerNanosecond else { return .max }
        return attosecondsPerNanosecond.dividingFullWidth((high, low)).quotient
    }

    /// The duration in milliseconds, rounded down; saturates.
    ///
    /// - Precondition: the duration is not negative.
    @inlinable
    package var wholeMilliseconds: UInt64 { wholeNanoseconds / 1_000_000 }

    // The operators of the standard library take any integer, and cost hundreds of instructions because they are not
    // specialised; timers multiply all the time, as `gridbench simulator` shows.

    /// `factor` times the duration.
    @inlinable
    package static func * (duration: Duration, factor: Int) -> Duration {
        Duration(attoseconds: duration.attoseconds * Int128(factor))
    }

    /// One of `divisor` equal parts of the duration, rounded towards zero.
    @inlinable
    package static func / (duration: Duration, divisor: Int) -> Duration {
        Duration(attoseconds: duration.attoseconds / Int128(divisor))
    }
}
