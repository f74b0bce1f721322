package import GridDeterminism
package import GridIdentity
package import GridStore
package import GridWire

/// What two owners compare regularly: one number for all slots that they share, and a short one for each of them.
package struct SharedDigest: Hashable, Sendable {
    /// Tells whether two owners mean the same by it: the same slots, and marks of the same form.
    package let basis: UInt32
    /// Equal when the copies are the same.
    package let root: UInt64
    /// For each shared slot, ascending: 15 bits of its digest, and in the lowest bit whether entries were evicted from it.
    package let marks: [UInt16]

    /// Another number whenever marks get another meaning: members that differ in it compare nothing.
    private static let form: UInt64 = 1
    /// How far ahead of the clock versions must last to be compared: more than clocks differ and messages take.
    package static let margin: Duration = .seconds(5)

    /// `placement`: the fingerprint of the placement, from which the shared slots follow.
    package init(of slots: [KeySlot], _ digests: SlotDigests, asOf cutoff: WallTime, placement: UInt64) {
        let seed = StableHash.mix(placement &+ Self.form)
        basis = UInt32(truncatingIfNeeded: seed)
        // Two bytes are easily equal by chance; with another salt each time the next check notices it.
        let salt = StableHash.mix(cutoff.milliseconds)
        var sum = seed
        marks = slots.map { slot in
            sum &+= digests[slot]
            let hash = UInt16(truncatingIfNeeded: StableHash.mix(digests[slot] ^ salt))
            return hash << 1 | (digests.evicting.contains(slot) ? 1 : 0)
        }
        root = sum
    }

    /// The positions of the slots in which the copies differ: those from which nobody has evicted anything, or the others.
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
    /// It cannot tell: its copy is not complete yet.
    case incomplete
    case different(basis: UInt32, marks: [UInt16])
}

extension WireWriter {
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
