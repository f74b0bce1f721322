import GridConfiguration
import Testing

/// What would go unnoticed until somebody deploys.
@Suite("Deployment files")
struct DeploymentFileTests {
    private static func lines(of path: String) throws -> [Substring] {
        String(decoding: try readWholeFile("\(ExampleFileTests.root)/\(path)"), as: UTF8.self)
            .split(separator: "\n").filter { !$0.hasPrefix("#") }
    }

    @Test("Neither an image nor the repository takes in the secret of the compose file")
    func secretOfContainers() throws {
        let ignored = try Self.lines(of: ".dockerignore")

        #expect(ignored.first == "*")
        #expect(!ignored.contains { $0.hasPrefix("!configs") || $0.hasPrefix("!.build") })
        #expect(try Self.lines(of: ".gitignore").contains("configs/deploy/container/secret"))
    }

    @Test("What a program needs that was built elsewhere is the same with and without a container")
    func libraries() throws {
        func libraries(in path: String) throws -> [String] {
            let text = try Self.lines(of: path).joined(separator: "\n")
            return text.matches(of: /\ (lib[a-z0-9+-]*[0-9]|lua-[a-z]+)/).map { String($0.output.1) }.sorted()
        }

        let installed = try libraries(in: "configs/deploy/README.md")
        #expect(installed.contains("libuv1"))
        #expect(installed == (try libraries(in: "configs/deploy/container/Containerfile")))
    }

    @Test("Under systemd a node reads its secret where an operator replaces it, as a user that exists")
    func unit() throws {
        let unit = try Self.lines(of: "configs/deploy/systemd/gridcached.service")

        #expect(unit.contains("Environment=GRIDCACHE_DEFAULT_SECRET_FILE=/etc/gridcached/secret"))
        #expect(unit.contains("User=gridcached"))
        #expect(!unit.contains { $0.hasPrefix("LoadCredential") || $0.hasPrefix("DynamicUser") })
    }

    @Test("The unit overrides no setting, and a reload checks the file that the node was started with")
    func unitSettings() throws {
        let unit = try Self.lines(of: "configs/deploy/systemd/gridcached.service")
        let start = try #require(unit.first { $0.hasPrefix("ExecStart=") })

        #expect(!Setting.all.contains { unit.joined().contains($0.environmentVariable) })
        #expect(
            unit.first { $0.hasPrefix("ExecReload=") }
                == start.replacing("ExecStart", with: "ExecReload").replacing(
                    " --config", with: " check --config"))
    }

    @Test("Pods are replaced one at a time, find each other while unready, and advertise their IP addresses")
    func statefulSet() throws {
        let manifest = try Self.lines(of: "configs/deploy/kubernetes/gridcached.yaml")

        #expect(manifest.contains("  podManagementPolicy: OrderedReady"))
        #expect(manifest.contains("  publishNotReadyAddresses: true"))
        #expect(manifest.contains { $0.hasSuffix("value: $(POD_IP):7946") })
    }

    @Test(
        "Every supervisor waits for the drain delay, the final snapshot and the handoff",
        arguments: [
            ("systemd/gridcached.service", "TimeoutStopSec="),
            ("container/compose.yaml", "stop_grace_period: "),
            ("kubernetes/gridcached.yaml", "terminationGracePeriodSeconds: "),
            ("kubernetes/sidecar.yaml", "terminationGracePeriodSeconds: "),
        ])
    func timeToStop(file: String, setting: String) throws {
        let lines = try Self.lines(of: "configs/deploy/\(file)")
        let line = try #require(lines.first { $0.contains(setting) })
        let seconds = try #require(line.firstMatch(of: /(\d+)s?$/).flatMap { Int($0.output.1) })

        let standard = SidecarConfiguration()
        // Only systemd lets the node ask for more time.
        let minutes = lines.joined().firstMatch(of: /(?i)max_leave_time: (\d+)m/).flatMap { Int($0.output.1) }
        let leaveTime =
            file.hasPrefix("systemd")
            ? standard.node.leaveTimes.timeout
            : minutes.map { .seconds($0 * 60) } ?? standard.node.leaveTimes.limit
        #expect(.seconds(seconds) > standard.http.drainDelay + standard.snapshot.shutdownTimeout + leaveTime)
    }

    @Test(
        "No probe that restarts a node gives a restore less than a day",
        arguments: ["gridcached.yaml", "sidecar.yaml"])
    func probes(file: String) throws {
        let text = try Self.lines(of: "configs/deploy/kubernetes/\(file)").joined(separator: "\n")
        let probes = text.matches(
            of:
                /(?s)(?:startup|liveness)Probe:.*?path: (\S+),.*?periodSeconds: (\d+).*?failureThreshold: (\d+)/
        )

        #expect(!probes.isEmpty)
        for (_, path, period, count) in probes.map(\.output) where path != "/livez" {
            #expect((Int(period) ?? 0) * (Int(count) ?? 0) >= 86_400)
        }
    }

    @Test("The image can verify the certificate of a collector")
    func authorities() throws {
        #expect(
            try Self.lines(of: "configs/deploy/container/Containerfile").contains {
                $0.contains("ca-certificates")
            })
    }
}
