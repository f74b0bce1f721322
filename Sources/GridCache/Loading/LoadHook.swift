/// Wraps every call of a loader on one member, to trace it or to report its failure; see <doc:Integrations>.
public protocol LoadHook: Sendable {
    /// Calls `loader` once, and returns its result or throws its error.
    ///
    /// It runs in the loader's task, which has the task-local values of the call that caused the load. A load that times out is
    /// cancelled.
    func run<Output: Sendable>(_ load: LoadDescription, loader: @Sendable () async throws -> Output)
        async throws -> Output
}

/// What one call of a loader is for.
public struct LoadDescription: Hashable, Sendable {
    /// The name of the namespace.
    public let namespace: String
    /// The keys within the namespace, as UTF-8; a bulk loader has several.
    public let keys: [String]
    /// Whether it reloads values in the background, so that no caller gets its error.
    public let isRefresh: Bool
    /// Whether the cluster cannot answer for one of the keys, whose result therefore stays in this process.
    public let isDegraded: Bool
}
