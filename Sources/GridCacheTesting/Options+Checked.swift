internal import GridCache
internal import GridNode

extension GridCache.Options {
    /// The validated settings for a simulated member with these options.
    ///
    /// The member's name, addresses and seeds are ignored, because the simulation assigns them.
    ///
    /// - Throws: `GridCacheError.invalidOptions` with every problem.
    var checkedMemberSettings: MemberSettings {
        get throws(GridCacheError) {
            var options = self
            options.memberName = ""
            options.listenAddress = "127.0.0.1:0"
            options.bindAddress = ""
            options.seeds = []
            // The container's memory limit is ignored, so that a simulation seed gives the same run in every container.
            options.memoryLimitInBytes = chosenMemoryLimitInBytes ?? Self.memoryLimit(inContainerOf: nil)
            _ = try options.runtimeConfiguration()
            var settings = options.memberSettings
            settings.minimumInitialMemberCount = minimumInitialMemberCount
            return settings
        }
    }
}
