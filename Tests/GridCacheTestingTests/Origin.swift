import GridCache
import GridCacheTesting

/// A database whose answers can be held back.
actor Origin {
    struct Outage: Error {}

    private(set) var callCount = 0
    private(set) var greatestConcurrency = 0
    private var value: String
    private var isHolding: Bool
    private var runningCount = 0
    private var held: [CheckedContinuation<Void, Never>] = []
    private var observers: [(count: Int, continuation: CheckedContinuation<Void, Never>)] = []

    init(_ value: String = "first", isHolding: Bool = false) {
        self.value = value
        self.isHolding = isHolding
    }

    /// The value at the beginning of the call; `outage` throws.
    func load() async throws -> String {
        let value = value
        (callCount, runningCount) = (callCount + 1, runningCount + 1)
        greatestConcurrency = max(greatestConcurrency, runningCount)
        for observer in observers where observer.count == callCount { observer.continuation.resume() }
        if isHolding { await withCheckedContinuation { held.append($0) } }
        runningCount -= 1
        guard value != "outage" else { throw Outage() }
        return value
    }

    func waitForCall(_ number: Int = 1) async {
        if callCount < number { await withCheckedContinuation { observers.append((number, $0)) } }
    }

    /// Later calls get this value at once.
    func change(to value: String) { (self.value, isHolding) = (value, false) }

    func release() {
        isHolding = false
        for continuation in held { continuation.resume() }
        held = []
    }
}

extension TestCluster {
    /// Four members and two copies, so that some callers own nothing of a key.
    static func ofFour(_ change: (inout GridCache.Options) -> Void = { _ in }) throws -> TestCluster {
        var options = GridCache.Options()
        options.replicaCount = 2
        options.virtualNodeCount = 16
        change(&options)
        return try TestCluster(memberCount: 4, options: options)
    }

    /// The namespace `n` at a member; its values live for a minute.
    func texts(at member: Int, _ change: (inout NamespaceOptions) -> Void = { _ in }) -> CacheNamespace<
        String
    > {
        var options = NamespaceOptions()
        change(&options)
        return self[member].cache.namespace(
            "n", of: String.self, expiring: .after(.seconds(60)), options: options)
    }

    /// Begins a call for the key `k`, with the tag `t`.
    func call(_ origin: Origin, at member: Int) -> Task<String, any Error> {
        let texts = texts(at: member)
        return Task { try await texts.get("k", tags: ["t"]) { try await origin.load() } }
    }

    /// Lets virtual time pass until the origin has been called so often, for a minute at most.
    func advance(until origin: Origin, isCalled count: Int) async {
        for _ in 0..<600 where await origin.callCount < count {
            advance(by: .milliseconds(100))
            for _ in 0..<20 { await Task.yield() }
        }
    }
}
