package import GridDeterminism
package import GridIdentity
package import GridStore
package import GridWire

/// What two owners compare regularly: one number for all slots that they share, and a short one for each of them.
package struct SharedDigest: Hashable, Sendable {
    /// A hash of the placement and the ``form``; the marks of two owners are comparable only if it is equal.
    package let basis: UInt32
    /// The sum of the shared slots' digests and of a hash of the placement and the ``form``; it wraps around at 64 bits.
    ///
    /// The digest of a slot is the sum of the hashes of the versions whose values have not expired at the cutoff time.
    package let root: UInt64
    /// For each shared slot, ascending: 15 bits of its digest, and in the lowest bit whether entries were evicted from it.
    package let marks: [UInt16]

    /// The version of the marks' format; members with different versions compare nothing.
    private static let form: UInt64 = 1
    /// How far the cutoff for expiring entries is ahead of the clock; it exceeds clock offsets and message delays.
    package static let margin: Duration = .seconds(5)

    /// `placement`: the fingerprint of the placement, from which the shared slots follow.
    package init(of slots: [KeySlot], _ digests: SlotDigests, asOf cutoff: WallTime, placement: UInt64) {
        let seed = StableHash.mix(placement &+ Self.form)
        basis = UInt32(truncatingIfNeeded: seed)
        // Short marks often collide. The salt changes with each check, so a later check finds the difference.
        let salt = StableHash.mix(cutoff.milliseconds)
        var sum = seed
        marks = slots.map { slot in
            sum &+= digests[slot]
            let hash = UInt16(truncatingIfNeeded: StableHash.mix(digests[slot] ^ salt))
            return hash << 1 | (digests.evicting.contains(slot) ? 1 : 0)
        }
        root = sum
    }

    /// The positions of the slots whose marks differ, among those with evictions at either owner or among those without any.
    package func differences(from other: [UInt16], withEvictions: Bool = false) -> [Int] {
        guard marks.count == other.count else { return [] }
        return marks.indices.filter {
            marks[$0] >> 1 != other[$0] >> 1 && ((marks[$0] | other[$0]) & 1 == 1) == withEvictions
        }
    }
}

/// What an owner answers to the root of a ``SharedDigest``.
package enum DigestAnswer: Hashable, Sendable {
    case same
    /// The owner cannot compare yet, because its copy or its digests are incomplete.
    case incomplete
    case different(basis: UInt32, marks: [UInt16])
}

extension WireWriter {
    /// Writes the content of a message of kind 39.
    ///
    /// It is the byte 0 for the same, 1 for incomplete, or 2 for different. After 2 follow the basis in 32 bits, a count, and the
    /// marks in 16 bits each.
    package mutating func write(_ answer: DigestAnswer) {
        switch answer {
        case .same: write(UInt8(0))
        case .incomplete: write(UInt8(1))
        case .different(let basis, let marks):
            write(UInt8(2))
            write(basis)
            writeCount(marks.count)
            for mark in marks { write(mark) }
        }
    }
}

extension WireReader {
    @_lifetime(self: copy self)
    package mutating func readDigestAnswer() throws(WireError) -> DigestAnswer {
        let tag = try readUInt8()
        switch tag {
        case 0: return .same
        case 1: return .incomplete
        case 2:
            let basis = try readUInt32()
            let count = try readCount(of: "marks of slots", maximum: KeySlot.count)
            var marks: [UInt16] = []
            for _ in 0..<count { marks.append(try readUInt16()) }
            return .different(basis: basis, marks: marks)
        default: throw .invalidValue(field: "digest answer", value: UInt64(tag))
        }
    }
}
