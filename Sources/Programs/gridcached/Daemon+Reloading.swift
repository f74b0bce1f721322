import GridAdmin
import GridCache
import GridCommands
import GridConfiguration
import GridDriver
import GridIdentity
import GridNode
import GridReplication
import GridRuntime
import GridSidecar
import GridStore
import GridTLS
import GridVersioning

extension Daemon {
    /// Rereads the settings and the files that they name, and applies those that can change while the node runs.
    ///
    /// If any setting or file is invalid, nothing changes.
    func reload(since applied: inout LiveSettings) {
        supervisor.tell(.reloading(since: SystemClock().monotonic))
        defer { supervisor.tell { $0.afterReload } }
        let latest: SidecarConfiguration
        do throws(ConfigurationProblems) {
            guard case .run(let configuration) = try loader.load() else { return }
            latest = configuration
        } catch {
            return refuse(error.problems, "configuration.refused")
        }
        var waiting = latest.changesThatWait(since: configuration)
        let contents: FileContents
        do throws(ConfigurationProblems) {
            contents = try latest.readFiles()
            try adoptCredentials(contents, waiting)
            // Nothing fails from here on.
            admin?.adopt(
                latest.leavesHTTPGuarded(since: configuration) ? nil : contents.accessPolicy,
                contents.http3Credentials)
            if let certificate = contents.http3Certificate { files.http3Certificate?.adopt(certificate) }
            if !waiting.contains("otlp.endpoint") { exporter?.adopt(contents.collectorFields) }
            if let users = contents.users, !waiting.contains("resp.users_file") { server?.adopt(users) }
        } catch {
            return refuse(error.problems, "node.credentials_refused")
        }
        waiting += adopt(latest, since: &applied)
        for warning in latest.warnings(with: contents) {
            log.write(LogEvent(.warn, "configuration.doubtful").with("reason", warning))
        }
        for setting in waiting {
            log.write(
                LogEvent(.warn, "configuration.waits").with("setting", setting)
                    .with("value", latest.shownText(of: setting)).with("remedy", "restart the node"))
        }
        logExpiringCertificates()
        log.write(LogEvent(.info, "configuration.reloaded"))
    }

    /// Applies and logs the live settings that have changed; returns those that need a restart after all.
    private func adopt(_ latest: SidecarConfiguration, since applied: inout LiveSettings) -> [String] {
        let (wanted, replica) = (LiveSettings(of: latest), node.replica)
        func adopt<Value: Equatable>(
            _ setting: String, _ path: WritableKeyPath<LiveSettings, Value>, _ apply: (Value) throws -> Void
        ) -> String? {
            guard wanted[keyPath: path] != applied[keyPath: path] else { return nil }
            do { try apply(wanted[keyPath: path]) } catch { return setting }
            applied[keyPath: path] = wanted[keyPath: path]
            log.write(
                LogEvent(.info, "configuration.changed").with("setting", setting)
                    .with("value", latest.shownText(of: setting)))
            return nil
        }
        // The policy comes before the memory limits, because lowering a limit evicts by it.
        var waiting = [
            adopt("log.level", \.logLevel) { log.level = $0 },
            adopt("resp.max_clients", \.maximumClientCount, adoptClientCount),
            adopt("storage.eviction_policy", \.evictionPolicy) { policy in
                // A policy that a client has set for the cluster would override the file again after a restart.
                guard replica.settings[.evictionPolicy] != nil else {
                    return replica.store.setEvictionPolicy(policy)
                }
                replica.settings.change(
                    .evictionPolicy, to: policy.number, at: replica.clock.stamp(at: replica.wall))
            },
        ]
        adoptKeySpaceLimits(of: latest)
        waiting.append(adopt("storage.max_memory_mb", \.memoryLimitInBytes) { try cache.setMemoryLimit($0) })
        return waiting.compactMap { $0 }
    }

    func adoptKeySpaceLimits(of configuration: SidecarConfiguration) {
        for space in KeySpace.all {
            let limit = configuration.resp.keySpaceLimits.last { $0.keySpace == space.number }
            node.replica.store.setMemoryLimit(limit?.value, of: space, at: SystemClock().wall)
        }
    }

    /// Reloads the credentials that the node presents to its peers and to TLS clients.
    ///
    /// If a setting names a different file, the change waits for a restart.
    ///
    /// - Throws: the problem with a file, in which case nothing has changed.
    private func adoptCredentials(
        _ contents: FileContents, _ waiting: [String]
    ) throws(ConfigurationProblems) {
        let provesMembership =
            node.provesMembership
            && !waiting.contains { $0 == "network.secret_file" || $0.hasPrefix("network.tls.") }
        do throws(CredentialProblem) {
            if provesMembership { try node.reloadCredentials() }
        } catch {
            throw ConfigurationProblems(problems: [ConfigurationProblem(.standard, "\(error)")])
        }
        let isShownToClients =
            files.clientCredentials != nil && !waiting.contains { $0.hasPrefix("resp.tls.") }
        if isShownToClients, let latest = contents.clientCredentials {
            files.clientCredentials?.adopt(latest)
        }
        if provesMembership || isShownToClients { log.write(LogEvent(.info, "node.credentials_reloaded")) }
    }

    private func refuse(_ problems: [ConfigurationProblem], _ event: String) {
        for problem in problems { log.write(LogEvent(.error, event).with("reason", problem)) }
    }
}

extension SidecarConfiguration {
    /// The settings that a reload applies without a restart.
    private static let liveSettings: Set = [
        "log.level", "resp.max_clients", "resp.database_limits", "storage.max_memory_mb", "http.token_file",
        "http.host_names", "storage.eviction_policy",
        "http.h3.certificate_file", "http.h3.key_file", "otlp.headers_file",
    ]

    /// The settings that wait for a restart of the node, which was started with `former`.
    func changesThatWait(since former: SidecarConfiguration) -> [String] {
        var live = Self.liveSettings
        if leavesHTTPGuarded(since: former) { live.subtract(["http.token_file", "http.host_names"]) }
        // The endpoint changes only at a restart, and the old collector must not be sent the new one's secrets.
        if otlp.endpoint != former.otlp.endpoint { live.remove("otlp.headers_file") }
        return changes(since: former).filter { !live.contains($0) }
    }

    /// Whether the HTTP port keeps its access policy until a restart of the node, which was started with `former`.
    ///
    /// Having no token was validated against the new addresses and `insecure` setting, but those take effect only at a restart.
    func leavesHTTPGuarded(since former: SidecarConfiguration) -> Bool {
        http.tokenFile.isEmpty
            && (http.bindAddress != former.http.bindAddress || http.http3Address != former.http.http3Address
                || network.isInsecure != former.network.isInsecure || guardsKeys != former.guardsKeys)
    }
}
