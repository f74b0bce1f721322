public import GridCache
private import GridConfiguration
private import GridYAML

extension GridCache.Options {
    /// Reads the options from a `gridcached` configuration file, in YAML or JSON.
    ///
    ///     let cache = try GridCache(options: GridCache.Options(contentsOf: "gridcache.yaml"))
    ///
    /// Environment variables such as `GRIDCACHE_SEED_ADDRS` override the file, and `${NAME}` is expanded, as in
    /// `gridcached`. The `resp`, `http`, `otlp` and `log` settings are validated and have no effect. A world-readable
    /// secret file is refused unless `insecure` is set. Reads are local and the near cache is on, unless `read_from_primary`
    /// or `near_cache_size` says otherwise. Warnings are discarded; `init(contentsOf:onWarning:)` reports them.
    ///
    /// - Throws: ``GridCache/GridCacheError/invalidOptions(_:)`` with every problem and its position.
    public init(contentsOf path: String) throws(GridCacheError) {
        try self.init(contentsOf: path) { _ in }
    }

    /// Reads the options as `init(contentsOf:)` does, and calls `onWarning` with each warning of `gridcached check`.
    ///
    /// - Throws: ``GridCache/GridCacheError/invalidOptions(_:)`` with every problem and its position.
    public init(contentsOf path: String, onWarning: (String) -> Void) throws(GridCacheError) {
        let loader = ConfigurationLoader(
            arguments: ["--config", path], environment: environmentVariables(), hostName: hostName(),
            readFile: readWholeFile, parse: DocumentReader.read)
        do throws(ConfigurationProblems) {
            guard case .run(let configuration) = try loader.load() else {
                preconditionFailure("there is no flag that asks for a text")
            }
            try configuration.requireHiddenSecrets()
            for warning in configuration.warnings { onWarning(warning.description) }
            self.init(configuration)
            if configuration.origin(of: "near_cache_size") == .standard {
                nearCacheCapacity = Self().nearCacheCapacity
            }
            if configuration.origin(of: "read_from_primary") == .standard {
                readsFromPrimary = Self().readsFromPrimary
            }
            // The app shares the container, so the library's default applies and not the sidecar's.
            if configuration.origin(of: "storage.max_memory_mb") == .standard {
                chosenMemoryLimitInBytes = nil
                if configuration.origin(of: "storage.shard_count") == .standard { shardCount = nil }
            }
        } catch {
            throw .invalidOptions(error.problems.map(\.description))
        }
    }
}
