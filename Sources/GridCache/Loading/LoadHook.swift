/// Wraps every call of a loader on one member, to trace it or to report its failure; see <doc:Integrations>.
public protocol LoadHook: Sendable {
    /// Calls `load` once, and returns its result or throws its error.
    ///
    /// It runs in the loader's task, which has the task-local values of the call that caused the load. A load that times out is
    /// cancelled.
    func run<Output>(_ load: LoaderCall<Output>) async throws -> Output
}

/// One call of a loader that is about to run, and what it is for.
public struct LoaderCall<Output: Sendable>: Sendable {
    /// The name of the namespace.
    public let namespace: String
    /// The keys within the namespace, as UTF-8; a bulk loader has several.
    public let keys: [String]
    /// Whether it reloads values in the background, so that no caller gets its error.
    public let isRefresh: Bool
    /// Whether the cluster cannot answer for one of the keys, whose result therefore stays in this process.
    public let isDegraded: Bool

    // Not a parameter of the hook, whose type would then depend on the concurrency settings of the app's package.
    let loader: @Sendable () async throws -> Output

    /// Runs the loader.
    public func callAsFunction() async throws -> Output { try await loader() }
}
