package import GridConfiguration
package import GridDocument
import GridSimulatedCluster

extension Scenario {
    /// Reads the scenario in `root`, the whole of a document, and reports whatever it does not understand there.
    ///
    /// `readFile`: gives the bytes of a file that the scenario names.
    package mutating func read(_ root: DocumentMapReader, readFile: (String) -> Result<[UInt8], FileProblem>)
    {
        root.require("name")
        Scenario.fields.read(root, into: &self)
        readTrace(root, readFile)
        root.finish()
    }

    /// Reads the map `config`.
    mutating func readConfiguration(_ root: DocumentMapReader) {
        guard let node = root.node("config"), !node.isEmpty else { return }
        root.report(configure(with: node, fileName: root.fileName, path: "config").problems)
    }

    /// Lays a gridcached file over the settings; what it leaves out has the same effect as its default spelled out.
    package mutating func configure(asNodesWith node: DocumentNode, fileName: String) -> SettingOverlay {
        let (simulated, standard) = (SidecarConfiguration.simulated.storage, SidecarConfiguration().storage)
        if configuration.storage.memoryLimitInMebibytes == simulated.memoryLimitInMebibytes {
            configuration.storage.memoryLimitInMebibytes = standard.memoryLimitInMebibytes
            if configuration.storage.shardCount == simulated.shardCount {
                configuration.storage.shardCount = standard.shardCount
            }
        }
        return configure(with: node, fileName: fileName, path: "", isWhole: true)
    }

    /// Clients ask, and nodes talk, as the settings say, when those say it or are a node's whole file.
    private mutating func configure(
        with node: DocumentNode, fileName: String, path: String, isWhole: Bool = false
    ) -> SettingOverlay {
        let overlay = configuration.overlaid(with: node, fileName: fileName, path: path, isWhole: isWhole)
        configuration = overlay.configuration
        if isWhole || overlay.setPaths.contains("write_concern") {
            workload.writeConcern = configuration.replication.writeConcern
        }
        if isWhole || overlay.setPaths.contains("read_level") {
            workload.readLevel = configuration.replication.readLevel
        }
        if isWhole || overlay.setPaths.contains("network.type") {
            network.maximumDatagramByteCount =
                configuration.network.transport == .quic ? NetworkConditions.datagramByteCountOfQUIC : nil
        }
        return overlay
    }

    mutating func readTimeline(_ root: DocumentMapReader) {
        let (network, zones) = (network, memberZones)
        for entry in root.maps("timeline") {
            entry.require("at")
            // What ends a fault, such as a restart, may come when everything else has been repaired.
            let at = entry.duration("at", in: .zero...(duration + settleTime)) ?? .zero
            let reader = FaultReader(entry: entry, zones: zones) { map in
                var conditions = network
                conditions.read(map)
                return conditions
            }
            if let fault = reader.fault { timeline.append(TimedFault(at: at, fault)) }
        }
    }
}
