import GridDeterminism
import GridIdentity
import GridLink
import GridReplication
import GridStore
import GridVersioning
import GridWire

@testable import GridNode

func setting(_ key: [UInt8], to value: String, _ condition: EntryUpdate.Condition = .always) -> CacheRequest {
    .update(EntryUpdate(key: key, condition: condition, value: .store(bytes(value))), concern: .one)
}

func incrementing(_ key: [UInt8]) -> CacheRequest {
    .update(EntryUpdate(key: key, value: .edit(.add(1)), expiry: .keep), concern: .one)
}

func deleting(_ key: [UInt8]) -> CacheRequest {
    .update(EntryUpdate(key: key, condition: .ifPresent, value: .delete), concern: .one)
}

extension Replica {
    /// Applies an update whoever the primary is, and replicates nothing.
    func decide(_ update: EntryUpdate, at wall: WallTime) throws -> UpdateResult {
        let (key, operand, executor) = (update.key, update.operand, Executor(self))
        var decision = executor.decision(update.rule, at: wall)
        _ = try executor.apply(
            &decision, operand: operand.span, forKey: key.span, fingerprint(of: key.span), .unordered)
        return decision.result
    }

    /// Stores a value as the thread of a user does.
    func write(_ value: [UInt8], forKey key: [UInt8], _ concern: WriteConcern, at wall: WallTime) throws
        -> Version?
    {
        var woken: [Outbox] = []
        return try Executor.store(
            value.span, forKey: key.span, fingerprint(of: key.span), expiry: nil, concern, in: self, at: wall,
            waking: &woken)
    }
}

extension PlaneCluster {
    /// The answer to a request, and after how many milliseconds it came; `nil` when there is none within two seconds.
    @discardableResult
    func wait(for request: CacheRequest, at number: Int) -> (answer: CacheAnswer, milliseconds: Int)? {
        let operation = begin(request, at: number)
        for milliseconds in 0...2_000 {
            if let answer = answer(to: operation, at: number) { return (answer, milliseconds) }
            wire.advance(by: .milliseconds(1))
        }
        return nil
    }

    /// What a survey finds within two seconds.
    @discardableResult
    func wait(for clusterQuery: ClusterQuery, at number: Int) -> ClusterQueryResults? {
        let id = wire.run(number) { $0.begin(clusterQuery, at: $1, into: &$2) }
        for _ in 0..<2_000 where completedQueries[number]?[id] == nil { wire.advance(by: .milliseconds(1)) }
        return try? completedQueries[number]?[id]?.get()
    }

    /// Opens the connections between all members.
    func warmUp() {
        for owner in replicas.indices {
            for other in replicas.indices where other != owner {
                wire.run(owner) { plane, now, effects in
                    plane.links.probe(identity(other).address, at: now.instant, into: &effects.links)
                    plane.links.flush(into: &effects.links)
                }
            }
        }
    }

    /// Makes a member lose its entry of `key` for lack of room.
    func evict(_ key: [UInt8], at number: Int) {
        let (store, wall, slot) = (
            replicas[number].store, wire.moment(of: number).wall, KeySlot(of: key.span)
        )
        guard let held = store.metadata(forKey: key.span, in: slot)?.version else { return }
        _ = store.prepareDigests(at: wall)
        // An older entry goes when there is no room for a newer one.
        let newer = Version(timestamp: held.timestamp, origin: OriginTag(rawValue: .max))
        let large = [UInt8](repeating: 7, count: 15 << 20)
        _ = try? store.merge(
            large.span, forKey: key.span, in: slot, metadata: EntryMetadata(version: newer), at: wall)
    }

    /// Hands a message to a member as if a peer had sent it.
    func inject(kind: UInt8, request: UInt64, at number: Int, _ payload: (inout WireWriter) -> Void) {
        var message = WireWriter()
        message.write(DataHeader(request: request, clock: .zero))
        payload(&message)
        let sent = message.bytes
        wire.run(number) { plane, now, effects in
            try? plane.receiveMessage(kind: kind, sent.span, on: LinkID(rawValue: 0), at: now, into: &effects)
            plane.links.flush(into: &effects.links)
        }
    }
}

/// The name of the first request of a data plane.
let firstRequest: UInt64 = 1 << 32
