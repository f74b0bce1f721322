import GridCollections
import GridDeterminism
import GridSimulatedCluster
import GridSnapshot
import GridSnapshotFormat

/// A folder that all simulated members share, and that can go wrong.
final class SimulatedDisk: ObjectStore {
    enum Condition: String, CaseIterable, Sendable {
        case healthy
        case slow
        /// Nothing can be written.
        case full
        /// Some writes are acknowledged although their end is lost, or a bit of them flipped.
        case torn
        case absent
        /// Some reads fail with the advice to try again.
        case throttled
        /// Nothing can be removed.
        case undeletable

        /// Whether every save succeeds.
        var isSound: Bool { [.healthy, .slow, .throttled, .undeletable].contains(self) }
    }

    private struct State {
        var objects: [String: [UInt8]] = [:]
        var condition = Condition.healthy
        var chance: RandomStream
    }

    private let state: Locked<State>

    init(chance: RandomStream) { state = Locked(State(chance: chance)) }

    var description: String { "the simulated disk" }

    var condition: Condition {
        get { state.withLock { $0.condition } }
        set { state.withLock { $0.condition = newValue } }
    }

    /// The contents of the manifests by their names, whatever the condition.
    var manifests: [(name: String, bytes: [UInt8])] {
        state.withLock { $0.objects }.filter { $0.key.hasPrefix("manifests/") }.sorted { $0.key < $1.key }
            .map { ($0.key, $0.value) }
    }

    /// Flips a bit in some parts.
    func rot() {
        state.withLock { state in
            for name in state.objects.keys.sorted()
            where name.hasPrefix("parts/") && state.chance.next(below: 4) == 0 {
                let offset = state.chance.next(below: state.objects[name]?.count ?? 1)
                state.objects[name]?[offset] ^= 4
            }
        }
    }

    /// How long the next piece of work takes.
    func nextDelay() -> Duration {
        state.withLock {
            $0.chance.duration(in: .microseconds(100) ... .milliseconds($0.condition == .slow ? 150 : 2))
        }
    }

    func write(_ bytes: [UInt8], to name: String) throws(SnapshotError) {
        try requirePresence()
        guard condition != .full else { throw SnapshotError(.unavailable, "the disk is full") }
        state.withLock { state in
            var bytes = bytes
            // The version is spared: a higher one would be a later release's.
            if state.condition == .torn, bytes.count > 11, state.chance.next(below: 10) == 0 {
                let offset = 11 + state.chance.next(below: bytes.count - 11)
                if state.chance.next(below: 2) == 0 {
                    bytes.removeSubrange(offset...)
                } else {
                    bytes[offset] ^= 4
                }
            }
            state.objects[name] = bytes
        }
    }

    func read(_ name: String, in range: Range<Int>?) throws(SnapshotError) -> [UInt8]? {
        try requirePresence()
        // Members that miss each other in the directory found clusters of their own, as they do when the disk is absent.
        if condition == .throttled, !name.hasPrefix("members/"),
            state.withLock({ $0.chance.next(below: 8) == 0 })
        {
            throw SnapshotError(.unavailable, "the disk is busy", isTransient: true)
        }
        return state.withLock { $0.objects[name] }.map {
            Array($0[(range ?? $0.indices).clamped(to: $0.indices)])
        }
    }

    func list(_ folder: String) throws(SnapshotError) -> [ListedObject] {
        try requirePresence()
        return state.withLock { $0.objects }.filter { $0.key.hasPrefix(folder) }.sorted { $0.key < $1.key }
            .map {
                ListedObject(name: String($0.key.dropFirst(folder.count)), byteCount: $0.value.count)
            }
    }

    func remove(_ name: String) throws(SnapshotError) {
        try requirePresence()
        guard condition != .undeletable else { throw SnapshotError(.unavailable, "the disk denies removals") }
        state.withLock { $0.objects[name] = nil }
    }

    private func requirePresence() throws(SnapshotError) {
        guard condition != .absent else { throw SnapshotError(.unavailable, "the disk is absent") }
    }
}
