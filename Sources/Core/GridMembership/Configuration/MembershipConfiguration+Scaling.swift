private import GridDeterminism

// Logarithms in integers, so that every platform agrees bit for bit.

extension MembershipConfiguration {
    /// How long a suspected member has to refute: the base timeout times max(1, log10 of the live member count), and up to
    /// ``unconfirmedSuspicionFactor`` times as long while few observers have failed to reach it.
    ///
    /// The number of gossip rounds that an update needs grows with the logarithm of the cluster size, so the time to refute
    /// must grow likewise. With each of the first confirmations the timeout shrinks logarithmically.
    ///
    /// Source: Dadgar, Phillips, Currey, "Lifeguard" (2018), section IV-B.
    package func suspicionTimeout(liveMemberCount: Int, accusers: AccuserSet) -> Duration {
        let scale = max(1 << 16, Self.decimalLogarithm(of: liveMemberCount))
        guard isLifeguardEnabled else { return suspicionTimeout.scaled(by: scale) }
        // Every live member except the suspect can be an observer.
        let needed = min(AccuserSet.capacity, max(1, liveMemberCount - 1))
        if accusers.refusedCount >= max(2, min(3, needed)) {
            return min(refusalTimeout, suspicionTimeout)
        }
        guard accusers.count < needed else { return suspicionTimeout.scaled(by: scale) }
        let progress =
            accusers.count <= 1
            ? 0 : (Self.decimalLogarithm(of: accusers.count) << 16) / Self.decimalLogarithm(of: needed)
        let surplus = UInt64(unconfirmedSuspicionFactor - 1) * ((1 << 16) - progress)
        return suspicionTimeout.scaled(by: (scale * ((1 << 16) + surplus)) >> 16)
    }

    /// How many times a member gossips one update: the multiplier times ⌈log2(N + 1)⌉.
    ///
    /// With a multiplier of 3 and a fan-out of 3, an update reaches every member of a cluster of 32 or more in virtually all
    /// cases, even when 30 % of the messages are lost.
    package func transmissionLimit(liveMemberCount: Int) -> Int {
        precondition(liveMemberCount >= 1, "a cluster has at least one member: \(liveMemberCount)")
        // ⌈log2(n + 1)⌉ is the number of binary digits of n.
        return transmissionMultiplier * (Int.bitWidth - liveMemberCount.leadingZeroBitCount)
    }

    /// The logarithm to base 10 of `count`, in units of 1/65,536, rounded down by at most two units.
    ///
    /// The binary logarithm comes bit by bit: squaring a number in [1, 2) doubles its logarithm, and whether the
    /// square reaches 2 is the next bit.
    static func decimalLogarithm(of count: Int) -> UInt64 {
        precondition(count >= 1, "the logarithm of \(count) is not a number")
        let whole = Int.bitWidth - 1 - count.leadingZeroBitCount
        var mantissa = (UInt64(count) << UInt64(62 - whole)) >> 31
        var binary = UInt64(whole)
        for _ in 0..<24 {
            mantissa = (mantissa * mantissa) >> 31
            binary <<= 1
            guard mantissa >= 1 << 32 else { continue }
            binary |= 1
            mantissa >>= 1
        }
        // log10(2) is 1,292,913,986 / 2^32; the binary logarithm has 24 fractional bits, the result 16.
        return (binary * 1_292_913_986) >> 40
    }
}

extension Duration {
    /// This duration times `factor` / 65,536; saturates.
    fileprivate func scaled(by factor: UInt64) -> Duration {
        let (high, low) = wholeNanoseconds.multipliedFullWidth(by: factor)
        guard high < 1 << 15 else { return .nanoseconds(Int64.max) }
        return .nanoseconds(Int64(high << 48 | low >> 16))
    }
}
