import Foundation
import GridTestSupport
import Testing

extension GridcachedTests {
    @Suite("Initial members")
    struct InitialMemberTests {
        @Test(
            "A node serves and reports ready once it has seen enough members, and stays ready without them"
        )
        func gate() async throws {
            let socket = try NotifySocket()
            let alpha = try ServerProcess(
                [
                    "--local-node-id", "alpha", "--local-address", "127.0.0.1:0", "--resp-bind-addr",
                    "127.0.0.1:0",
                    "--http-bind-addr", "127.0.0.1:0", "--virtual-nodes", "16",
                ], environment: ["NOTIFY_SOCKET": socket.path, "GRIDCACHE_MIN_INITIAL_MEMBERS": "2"])
            let probe = try await alpha.httpAddress() + "/readyz"
            try await alpha.waitFor("node.awaiting_members", "members=1", "required=2")

            let waiting = await ask(probe)
            #expect(waiting.status == 503)
            #expect(waiting.text.contains("sees 1 of the 2 members"))
            let client = try await alpha.connect()
            let refusal =
                "LOADING this node is still joining its cluster or restoring a snapshot; nothing was done, try again"
            #expect(try client.call("SET", "a", "b") == .error(refusal))
            for _ in 0..<2 {
                let lines = try await socket.lines(
                    until: "STATUS=not ready: the node sees 1 of the 2 members")
                #expect(lines.dropLast().last == "EXTEND_TIMEOUT_USEC=90000000" && !lines.contains("READY=1"))
                alpha.send(SIGHUP)
                #expect(try await !socket.lines(until: "RELOADING=1").contains("READY=1"))
            }

            let beta = try ServerProcess.node("beta", seeds: [try await alpha.peerAddress()])
            _ = try await socket.lines(until: "STATUS=serving as one of 2 members")
            try await beta.waitFor("node.ready", "members=2")
            #expect(try client.call("SET", "a", "b") == .status("OK"))
            beta.send(SIGTERM)
            try await alpha.waitFor("member.left")
            #expect(await ask(probe).status == 200)
        }
    }
}
