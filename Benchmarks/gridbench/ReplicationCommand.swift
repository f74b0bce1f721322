import GridCollections
import GridCommandLine
import GridDeterminism
import GridIdentity
import GridNode
import GridReplication
import GridStore
import GridVersioning
import GridWire

/// Prints what it costs to bring an entry to one more owner: bytes in a batch, and time at both ends.
struct ReplicationCommand {
    private var byteCount = 100
    private static let entryCount = 200_000

    init(_ arguments: ParsedCommand) throws(CommandProblem) {
        byteCount = try arguments.number("--bytes", in: 1...100_000) ?? byteCount
    }

    func run() throws(CommandProblem) {
        guard let address = NodeAddress("127.0.0.1:7001") else {
            throw CommandProblem(message: "the address cannot be read")
        }
        let (sender, receiver) = (Self.makeReplica("sender"), Self.makeReplica("receiver"))
        let outbox = Outbox(peer: receiver.node, address: address, number: 0, limits: Self.limits)
        let keys = (0..<Self.entryCount).map { Array("key-\(1_000_000_000 + $0)".utf8) }
        print("entries with keys of \(keys[0].count) bytes and values of \(byteCount), which do not compress")
        print(Table.line("round", "× own size", "ns to send", "ns to receive"))
        for round in 1...5 {
            var random = SeededRandom(seed: UInt64(round))
            let wall = WallTime(milliseconds: 1_700_000_000_000 + UInt64(round) * 1_000)
            for key in keys { try change(key, at: wall, sender, outbox, &random) }
            try carry(outbox, sender, receiver, at: wall, keys: keys, round: round)
        }
    }

    private static var limits: Outbox.Limits {
        var limits = Outbox.Limits()
        limits.keyCount = entryCount
        return limits
    }

    private static func makeReplica(_ name: String) -> Replica {
        let configuration = StoreConfiguration(
            shardCount: 4, memoryLimitInBytes: 512 << 20, compressionThresholdInBytes: nil, hashSeed: 7)
        return Replica(
            node: NodeID(name: name, epoch: 1), store: ShardedStore(configuration),
            clock: HybridLogicalClock(maximumOffset: .milliseconds(500)))
    }

    private func change(
        _ key: [UInt8], at wall: WallTime, _ sender: Replica, _ outbox: Outbox, _ random: inout SeededRandom
    ) throws(CommandProblem) {
        let value = (0..<byteCount).map { _ in UInt8(truncatingIfNeeded: random.next()) }
        let slot = KeySlot(of: key.span)
        let version = Version(timestamp: sender.clock.stamp(at: wall), origin: OriginTag(of: sender.node))
        do throws(StoreError) {
            _ = try sender.store.store(
                value.span, forKey: key.span, in: slot, version: version, expiry: nil, at: wall)
        } catch {
            throw CommandProblem(message: "the store refused an entry: \(error)")
        }
        _ = outbox.enqueue(key.span, in: slot)
    }

    private func carry(
        _ outbox: Outbox, _ sender: Replica, _ receiver: Replica, at wall: WallTime, keys: [[UInt8]],
        round: Int
    ) throws(CommandProblem) {
        let start = ProcessorTime.now
        var batches: [[UInt8]] = []
        while true {
            var writer = WireWriter()
            let number = UInt64(batches.count + 1)
            guard
                outbox.writeBatch(
                    number, from: sender.store, byteLimit: 256 << 10, into: &writer, synced: { $0 }) != nil
            else { break }
            batches.append(writer.takeBytes())
            outbox.confirm(number, at: wall)
        }
        let middle = ProcessorTime.now
        do throws(WireError) {
            for batch in batches {
                var reader = WireReader(batch.span)
                _ = try reader.readBatch { key, metadata, stored in
                    _ = receiver.merge(key: key, metadata: metadata, stored: stored, at: wall)
                }
            }
        } catch {
            throw CommandProblem(message: "a batch cannot be read: \(error)")
        }
        let end = ProcessorTime.now
        let sent = batches.reduce(0) { $0 + $1.count }
        let own = keys.reduce(0) { $0 + $1.count + byteCount }
        let count = Double(keys.count)
        print(
            Table.line(
                "\(round)", Table.decimal(sent * 100 / own),
                ((middle - start).inSeconds * 1e9 / count).rounded(to: 0),
                ((end - middle).inSeconds * 1e9 / count).rounded(to: 0)))
    }
}
