package import GridCache
package import GridDriver
package import GridMonitoring

/// The node that the HTTP port reports on and controls.
package struct AdministeredNode: Sendable {
    let cache: GridCache
    let driver: NodeDriver
    /// The port for Redis clients; `nil` when there is none.
    let clients: (any ClientPort)?
    let version: String
    let controls: ProgramControls
    let programStatistics: @Sendable () -> ProgramStatistics

    package init(
        cache: GridCache, driver: NodeDriver, clients: (any ClientPort)?, version: String,
        controls: ProgramControls,
        programStatistics: @escaping @Sendable () -> ProgramStatistics = { ProgramStatistics() }
    ) {
        self.cache = cache
        self.driver = driver
        self.clients = clients
        self.version = version
        self.controls = controls
        self.programStatistics = programStatistics
    }
}
