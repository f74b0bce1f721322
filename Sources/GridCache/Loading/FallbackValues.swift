private import GridCollections
internal import GridDeterminism
internal import GridNode
internal import GridStore
private import Synchronization

/// A result that was loaded while the cluster could not answer.
struct FallbackValue: Sendable {
    struct Key: Hashable, Sendable {
        let name: [UInt8]
        let schemaVersion: Int
    }

    let key: Key
    let finding: Finding
    let label: EntryLabel
    /// The number of the outage during which it was loaded.
    let outage: UInt64
    /// Both clocks end it: the monotonic one stops during a suspend, and the wall clock can be set back.
    let end: Moment
    let watch: KeyWatch

    var byteCount: Int {
        let valueByteCount = if case .bytes(let bytes) = finding.content { bytes.count } else { 0 }
        return 2 * key.name.count + valueByteCount + 512
    }
}

/// Remembers whether a key has changed, or one of its tags was invalidated, since the watch was made.
final class KeyWatch: Sendable {
    private final class Flag: Sendable { let isSet = Atomic(false) }

    private let flag = Flag()
    private let waits: KeyWaits
    private let wait: KeyWaits.Wait

    init(of key: [UInt8], tags: [TagID], in waits: KeyWaits) {
        self.waits = waits
        wait = waits.add(for: key, tags: tags) { [flag] cause in
            if cause == .change { flag.isSet.store(true, ordering: .sequentiallyConsistent) }
        }
    }

    deinit { waits.remove(wait) }

    var hasChanged: Bool { flag.isSet.load(ordering: .sequentiallyConsistent) }
}

/// The local cache of a member's loaders during ``Outages``; the oldest value goes first when it is full.
final class FallbackValues: Sendable {
    private struct State {
        var values: [FallbackValue.Key: FallbackValue] = [:]
        /// All values in the order of their arrival, also those that were replaced.
        var order = Queue<FallbackValue>()
        var byteCount = 0

        mutating func forget(_ value: FallbackValue) {
            byteCount -= value.byteCount
            if values[value.key]?.watch === value.watch { values[value.key] = nil }
        }
    }

    /// The values may take this share of the member's memory limit, beside it.
    private static let memoryDivisor = 32

    private let replica: Replica
    private let state = Locked(State())

    init(of replica: Replica) { self.replica = replica }

    func finding(for key: FallbackValue.Key, at now: Moment) -> Finding? {
        guard let value = state.withLock({ $0.values[key] }), now.instant < value.end.instant,
            now.wall < value.end.wall, !value.watch.hasChanged,
            !replica.tags.fences.mayCover(loaded: value.label)
        else { return nil }
        return value.finding
    }

    func keep(_ value: FallbackValue, at now: Instant) {
        let limit = replica.store.memoryLimitInBytes / Self.memoryDivisor
        guard value.byteCount <= limit else { return }
        state.withLock { state in
            while let first = state.order.elements.first,
                first.end.instant <= now || state.byteCount + value.byteCount > limit
            {
                _ = state.order.popFirst()
                state.forget(first)
            }
            state.values[value.key] = value
            state.order.append(value)
            state.byteCount += value.byteCount
        }
    }

    func removeAll(ofOutage number: UInt64) {
        state.withLock { state in
            for value in exchange(&state.order, with: Queue()).elements {
                if value.outage == number { state.forget(value) } else { state.order.append(value) }
            }
        }
    }
}
