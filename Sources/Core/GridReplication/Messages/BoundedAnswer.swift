package import GridIdentity
package import GridWire

/// How an owner answers a read that wants proof that no write up to some stamp is missing.
///
/// On the wire it is the byte 1 and a ``ReplicaAnswer``, or 0, a count, and the nodes that prevent the proof.
package enum BoundedAnswer: Hashable, Sendable {
    /// The owner has every such write, and this is what it holds of the key.
    case complete(ReplicaAnswer)
    /// The owner has no proof, because these members have not confirmed their writes.
    case incomplete([NodeID])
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
