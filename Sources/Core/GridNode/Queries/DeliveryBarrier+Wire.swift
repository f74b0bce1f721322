import GridReplication
import GridVersioning
import GridWire

extension ReplicaCount {
    /// All owners, however many there are.
    static let everything = ReplicaCount(count: Int(UInt16.max), isFinal: true)
}

private enum Flag {
    static let includesDirectWrites: UInt8 = 1
    static let hasPlacement: UInt8 = 2
}

extension WireWriter {
    /// Writes the tally's options at the end of a barrier request.
    mutating func write(tallyTerms options: ReplicaTally.Terms?) {
        guard let options else { return }
        write(
            (options.includesDirectWrites ? Flag.includesDirectWrites : 0)
                | (options.placement == nil ? 0 : Flag.hasPlacement))
        writeCount(min(options.wantedCount, ReplicaCount.everything.count))
        write(options.since.packed)
        if let placement = options.placement { write(placement) }
    }

    /// Without a count, a final answer stands for all owners and any other for none.
    mutating func write(barrierAnswer answer: ReplicaCount) {
        write(UInt8(answer.isFinal ? 1 : 0))
        if answer != .everything, answer != .unknown { writeCount(answer.count) }
    }
}

extension WireReader {
    @_lifetime(self: copy self)
    mutating func readTallyTerms() throws(WireError) -> ReplicaTally.Terms? {
        guard remainingByteCount > 0 else { return nil }
        let flags = try readUInt8()
        return ReplicaTally.Terms(
            wantedCount: try readCount(of: "wanted replicas", maximum: ReplicaCount.everything.count),
            since: HybridTimestamp(packed: try readUInt64()),
            includesDirectWrites: flags & Flag.includesDirectWrites != 0,
            placement: flags & Flag.hasPlacement == 0 ? nil : try readUInt64())
    }

    @_lifetime(self: copy self)
    mutating func readBarrierAnswer() throws(WireError) -> ReplicaCount {
        guard remainingByteCount > 0 else { return .unknown }
        let isFinal = try readUInt8() == 1
        guard remainingByteCount > 0 else { return isFinal ? .everything : .unknown }
        return ReplicaCount(
            count: try readCount(of: "replicas", maximum: ReplicaCount.everything.count), isFinal: isFinal)
    }
}
