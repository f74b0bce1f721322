import Foundation
import GridTestSupport
import Testing

extension GridcachedTests {
    @Suite("Membership of real processes")
    struct MembershipTests {
        @Test("A stopped process is dead within two seconds everywhere, and back when it goes on")
        func stopped() async throws {
            let nodes = try await Self.cluster(["alpha", "beta", "gamma"])
            defer { withExtendedLifetime(nodes) {} }
            // Who starts a process on a busy machine may have to wait for it, so there are two attempts.
            var delays: [TimeInterval] = []
            for _ in 0..<2 where delays.isEmpty || delays.max() ?? 0 > 2 {
                delays = []
                let stop = Date()
                nodes[2].send(SIGSTOP)
                for node in nodes[..<2] {
                    delays.append(
                        try await Self.time(of: "member.died", "member=gamma", after: stop, in: node))
                }
                let resumption = Date()
                nodes[2].send(SIGCONT)
                for node in nodes[..<2] {
                    _ = try await Self.time(
                        of: "member.returned", "member=gamma", after: resumption, in: node)
                }
            }

            #expect(delays.allSatisfy { $0 <= 2 }, "\(delays)")
            #expect(nodes[2].exitStatus == nil)
        }

        @Test(
            "A killed process whose connections are refused is dead within half a second",
            arguments: [Proof.Kind.nothing, .certificateOverQUIC])
        func killed(kind: Proof.Kind) async throws {
            let proof = try await Proof(kind)
            let nodes = try await Self.cluster(["alpha", "beta", "gamma", "delta"], proving: proof)
            defer { withExtendedLifetime(nodes) {} }
            var delays: [TimeInterval] = []
            for victim in [3, 2] where delays.isEmpty || delays.min() ?? 0 > 0.5 {
                let client = try await nodes[0].connect()
                let end = Date()
                nodes[victim].send(SIGKILL)
                // Over QUIC only a packet can be refused, and the next probe may be a second away.
                _ = try client.call("DBSIZE")
                let name = "member=\(["alpha", "beta", "gamma", "delta"][victim])"
                delays.append(try await Self.time(of: "member.died", name, after: end, in: nodes[0]))
            }

            #expect(delays.contains { $0 <= 0.5 }, "\(delays)")
        }

        @Test("Nodes that share one list of seeds with host names, themselves included, form one cluster")
        func hostNames() async throws {
            let ports = try (0..<3).map { _ in try ReservedPort.take() }
            let seeds = ports.map { "localhost:\($0)" }
            let nodes = try ports.enumerated().map { index, port in
                try ServerProcess.node("node-\(index)", at: "localhost:\(port)", seeds: seeds)
            }
            defer { withExtendedLifetime(nodes) {} }

            for node in nodes { try await Self.knows(3, node) }
        }

        @Test(
            "Of two processes under one name the earlier ends and says why, and the neighbours go on undisturbed"
        )
        func oneName() async throws {
            let nodes = try await Self.cluster(["alpha", "beta", "gamma"])
            defer { withExtendedLifetime(nodes) {} }

            let second = try ServerProcess.node("gamma", seeds: [try await nodes[0].peerAddress()])
            defer { withExtendedLifetime(second) {} }

            let hasEnded = await eventually(within: .seconds(20)) { nodes[2].exitStatus != nil }
            try #require(hasEnded, "the log is:\n\(nodes[2].log)")
            #expect(nodes[2].exitStatus == 3)
            #expect(Self.count(of: "node.replaced", in: nodes[2]) == 1)
            try await Self.knows(3, second)
            for node in nodes[..<2] {
                #expect(Self.count(of: "member.replaced", in: node) == 1)
                #expect(Self.count(of: "member.died", in: node) == 0, "\(node.log)")
            }
        }

        @Test("A process that claims the address of another one puts nobody out, and is reported")
        func oneAddress() async throws {
            let nodes = try await Self.cluster(["alpha", "beta", "gamma"])
            defer { withExtendedLifetime(nodes) {} }

            let rival = try ServerProcess.node(
                "rival", at: try await nodes[2].peerAddress(), seeds: [try await nodes[0].peerAddress()],
                "--network-bind-addr", try ReservedPort.takeAddress())
            defer { withExtendedLifetime(rival) {} }

            let isReported = await eventually(within: .seconds(30)) {
                Self.count(of: "node.wrong_address", in: rival) > 0
            }
            #expect(isReported && rival.log.contains("'gamma', answers at"), "the log is:\n\(rival.log)")
            // A join would take a fraction of this.
            try await Task.sleep(for: .seconds(2))
            #expect(Self.count(of: "node.ready", in: rival) == 0, "\(rival.log)")
            for node in nodes {
                #expect(Self.count(of: "member.replaced", in: node) == 0, "\(node.log)")
                #expect(Self.count(of: "member.died", in: node) == 0, "\(node.log)")
                #expect(Self.count(of: "member.left", in: node) == 0, "\(node.log)")
            }
        }

        @Test("Idle nodes hardly use the processor")
        func idle() async throws {
            let nodes = try await Self.cluster(["alpha", "beta", "gamma"])
            defer { withExtendedLifetime(nodes) {} }
            try await Task.sleep(for: .seconds(2))
            let before = try nodes.map { try $0.processorTime() }

            try await Task.sleep(for: .seconds(10))

            let used = zip(nodes, before).reduce(0.0) { $0 + ((try? $1.0.processorTime()) ?? 99) - $1.1 }
            // Three nodes without the optimiser take 0.2 to 0.4 seconds, and one that finds no rest takes ten.
            #expect(used <= 1, "\(used) seconds of 10")
        }

        // MARK: Support

        /// Starts nodes with the profile for fast detection, and waits until each knows all.
        private static func cluster(
            _ names: [String], proving proof: Proof? = nil
        ) async throws -> [ServerProcess] {
            var nodes: [ServerProcess] = []
            for name in names {
                let seeds = nodes.isEmpty ? "" : try await nodes[0].peerAddress()
                nodes.append(
                    try ServerProcess(
                        [
                            "--local-node-id", name, "--local-address", "127.0.0.1:0", "--resp-bind-addr",
                            "127.0.0.1:0", "--http-bind-addr", "off", "--membership-profile", "fast",
                            "--virtual-nodes", "16",
                            "--seed-addrs",
                            seeds,
                        ] + (proof?.flags(of: name) ?? []), proving: proof))
            }
            for node in nodes { try await knows(names.count, node) }
            return nodes
        }

        private static func count(of event: String, in node: ServerProcess) -> Int {
            node.log.split(separator: "\n").count { $0.split(separator: " ").contains(event[...]) }
        }

        private static func knows(_ count: Int, _ node: ServerProcess) async throws {
            let client = try await node.connect()
            let knowsAll = try await eventually(within: .seconds(30)) {
                guard case .bulk(let text?) = try client.call("INFO", "gridcache") else { return false }
                return text.contains("live_members:\(count)\r\n")
            }
            try #require(knowsAll, "the log is:\n\(node.log)")
        }

        /// How long after `start` a node logged the first such event that it logged after it, in seconds.
        private static func time(
            of event: String, _ field: String, after start: Date, in node: ServerProcess
        ) async throws -> TimeInterval {
            let format = Date.ISO8601FormatStyle(includingFractionalSeconds: true)
            var found: TimeInterval?
            await eventually(within: .seconds(30)) {
                for line in node.log.split(separator: "\n") {
                    let words = line.split(separator: " ")
                    guard words.contains(event[...]), words.contains(field[...]), let stamp = words.first,
                        let time = try? Date(String(stamp), strategy: format),
                        time >= start.addingTimeInterval(-0.001)
                    else { continue }
                    found = time.timeIntervalSince(start)
                    return true
                }
                return false
            }
            return try #require(found, "no \(event) \(field); the log is:\n\(node.log)")
        }
    }
}
