private import GridCollections

/// The namespaces that a member uses, and what their loads share.
///
/// A namespace lives as long as one of its handles. The latest ones without a handle are kept too, so that an app which makes a
/// handle for each request keeps its statistics.
final class NamespaceRegistry: Sendable {
    private struct Record {
        let state: NamespaceState
        var handleCount = 0
    }

    private struct State {
        var records: [[UInt8]: Record] = [:]
        /// The names without a handle, the longest unused first.
        var unused: [[UInt8]] = []
    }

    private static let maximumUnusedCount = 128

    let graph = LoadGraph()
    let waits = TimedWaits()

    private let state = Locked(State())

    var all: [NamespaceState] { state.withLock { $0.records.values.map(\.state) } }

    var statistics: [NamespaceStatistics] { all.map(\.statistics).sorted { $0.name < $1.name } }

    /// The state for a new handle, which must pass it to ``release(_:)`` when it ends.
    func acquire(_ name: String) -> NamespaceState {
        let key = Array(name.utf8)
        return state.withLock { state in
            var record = state.records[key] ?? Record(state: NamespaceState(name: name))
            if record.handleCount == 0, let index = state.unused.lastIndex(of: key) {
                state.unused.remove(at: index)
            }
            record.handleCount += 1
            state.records[key] = record
            return record.state
        }
    }

    func release(_ namespace: NamespaceState) {
        let key = Array(namespace.name.utf8)
        state.withLock { state in
            state.records[key]?.handleCount -= 1
            guard state.records[key]?.handleCount == 0 else { return }
            state.unused.append(key)
            if state.unused.count > Self.maximumUnusedCount {
                state.records[state.unused.removeFirst()] = nil
            }
            // A dictionary does not shrink by itself.
            if state.records.capacity > 8 * max(state.records.count, Self.maximumUnusedCount) {
                state.records = Dictionary(
                    uniqueKeysWithValues: state.records.lazy.map { ($0.key, $0.value) })
            }
        }
    }
}
