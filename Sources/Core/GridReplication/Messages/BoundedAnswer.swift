package import GridIdentity
package import GridWire

/// How an owner answers a read that wants proof that no write up to some stamp is missing.
package enum BoundedAnswer: Hashable, Sendable {
    /// Every such write is here, and this is what the key has come to.
    case complete(ReplicaAnswer)
    /// It cannot be proven, because of these members.
    case incomplete([NodeID])

    /// The same for a member that knows no labels.
    package var withoutLabel: BoundedAnswer {
        if case .complete(let answer) = self { .complete(answer.withoutLabel) } else { self }
    }
}

extension WireWriter {
    package mutating func write(_ answer: BoundedAnswer) {
        switch answer {
        case .complete(let answer):
            write(UInt8(1))
            write(answer)
        case .incomplete(let nodes):
            write(UInt8(0))
            writeNamed(nodes)
        }
    }
}

extension WireReader {
    @_lifetime(self: copy self)
    package mutating func readBoundedAnswer() throws(WireError) -> BoundedAnswer {
        guard try readUInt8() == 0 else { return .complete(try readReplicaAnswer()) }
        return .incomplete(try readNamedNodes("members that hold back"))
    }
}
