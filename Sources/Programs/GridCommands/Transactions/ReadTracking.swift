import GridReplication
import GridVersioning

/// Starts the tracking of the keys that a ``OptimisticTransaction`` has read, once its changes are made.
///
/// Earlier is not possible: the keys are known only after the run, and its own commit would end their tracking. Another client may
/// change a key in between, so each primary is then asked whether the key still has the version that the client has seen. That question
/// also makes the primary tell this node of the next change.
struct ReadTracking: Sendable {
    private let keys: [TrackedKey]
    /// The versions of these keys that the client has seen.
    private var seen: [SlotTransaction.Requirement]
    /// The keys that the client has changed after it had read them.
    private let overwritten: [[UInt8]]

    /// Returns `nil` if the client does not track keys, or the commands read none.
    init?(after workspace: borrowing Workspace) {
        guard let reads = workspace.reads, reads.readCount > 0 else { return nil }
        let entries = workspace.entries(of: reads.trackedNames)
        keys = entries.map { TrackedKey(name: $0.name, expiry: $0.entry?.expiry) }
        seen = entries.map { SlotTransaction.Requirement(key: $0.name, version: $0.entry?.version) }
        overwritten = reads.invalidatedNames.sorted { $0.lexicographicallyPrecedes($1) }
    }

    /// Takes the versions that the commit has given the keys.
    mutating func adopt(_ results: [CacheAnswer], of steps: [SlotTransaction.Step]) {
        let answers = Dictionary(zip(steps.map(\.key), results)) { _, last in last }
        for (index, old) in seen.enumerated() where old.version != nil {
            guard case .updated(let result) = answers[old.key] else { continue }
            seen[index] = SlotTransaction.Requirement(key: old.key, version: result.version)
        }
    }

    /// Tracks the keys, and then goes on with `ending`; the invalidations follow its reply.
    func begin(
        _ client: inout ClientState, then ending: @escaping @Sendable (inout ClientState) -> CommandOutcome
    ) -> CommandOutcome {
        let own = client.tracking.excludesOwnChanges ? [] : overwritten
        guard !seen.isEmpty else { return .invalidate(own, then: ending(&client)) }
        let checks = seen.map {
            SlotTransaction(requiring: [$0], steps: [.read(key: $0.key)], locking: .init(.check, holder: 0))
        }
        let checking = CommandOutcome.attempt(checks.map { .transaction($0, concern: .one) }) {
            answers, client in
            // A key that cannot be checked counts as changed.
            let changed = zip(seen, answers).compactMap { seen, answer -> [UInt8]? in
                if case .decided(.some) = answer { nil } else { seen.key }
            }
            return .invalidate(own + changed, then: ending(&client))
        }
        return .track(keys, then: checking)
    }
}
