import GridCollections
import GridDeterminism
import GridSnapshot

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

        /// Whether what is written can be read.
        var isSound: Bool { self == .healthy || self == .slow }
    }

    private struct State {
        var objects: [String: [UInt8]] = [:]
        var condition = Condition.healthy
        var chance: RandomStream
        var tornCount = 0
    }

    private let state: Locked<State>

    init(chance: RandomStream) { state = Locked(State(chance: chance)) }

    var description: String { "the simulated disk" }

    var condition: Condition {
        get { state.withLock { $0.condition } }
        set { state.withLock { $0.condition = newValue } }
    }

    /// Whether anything that was ever written may be damaged.
    var wasTorn: Bool { state.withLock { $0.tornCount > 0 } }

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
                state.tornCount += 1
            }
            state.objects[name] = bytes
        }
    }

    func read(_ name: String, in range: Range<Int>?) throws(SnapshotError) -> [UInt8]? {
        try requirePresence()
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
        state.withLock { $0.objects[name] = nil }
    }

    private func requirePresence() throws(SnapshotError) {
        guard condition != .absent else { throw SnapshotError(.unavailable, "the disk is absent") }
    }
}
