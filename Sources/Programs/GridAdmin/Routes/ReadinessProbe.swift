import GridCache
private import Synchronization

/// Whether a node should be sent requests: it is ready, and neither drained nor shutting down.
final class ReadinessProbe: Sendable {
    private let isEnding = Atomic<Bool>(false)
    private let drained = Atomic<Bool>(false)

    func announceEnd() { isEnding.store(true, ordering: .relaxed) }

    /// Whether an operator has drained the node; it then reports itself as not ready but keeps serving.
    var isDrained: Bool {
        get { drained.load(ordering: .relaxed) }
        set { drained.store(newValue, ordering: .relaxed) }
    }

    /// Why the node should not be sent requests; `nil` when it should.
    func obstacle(of cache: GridCache) async -> String? {
        if isEnding.load(ordering: .relaxed) { return "the node is shutting down" }
        return isDrained ? "the node is drained" : await cache.obstacleToReadiness
    }
}
