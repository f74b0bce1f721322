import Foundation
import GridTestSupport
import Testing

extension GridcachedTests {
    @Suite("Clients that do not read")
    struct BacklogTests {
        /// A client without a library, which writes everything before it reads; a hang is a timeout.
        private static let script = """
            import socket, ssl, sys
            port, dialect, authority, count = int(sys.argv[1]), sys.argv[2], sys.argv[3], int(sys.argv[4])
            link = socket.create_connection(('127.0.0.1', port), timeout=30)
            if authority:
                context = ssl.create_default_context(cafile=authority)
                context.check_hostname = False
                link = context.wrap_socket(link)
            replies = link.makefile('rb')
            key, value = b'k' * 240, b'v' * 500
            if dialect == 'resp':
                link.sendall(b'SET %s %s\\r\\n' % (key, value))
                request, reply = b'*2\\r\\n$3\\r\\nGET\\r\\n$240\\r\\n%s\\r\\n' % key, b'$500\\r\\n%s\\r\\n' % value
            else:
                link.sendall(b'set %s 0 0 500\\r\\n%s\\r\\n' % (key, value))
                request, reply = b'get %s\\r\\n' % key, b'VALUE %s 0 500\\r\\n%s\\r\\nEND\\r\\n' % (key, value)
            replies.readline()
            try:
                for _ in range(count // 1000): link.sendall(request * 1000)
                print('answered', sum(replies.read(len(reply)) == reply for _ in range(count)))
            except (ConnectionError, ssl.SSLError):
                print('closed')
            """

        /// Sends `count` reads of some 250 bytes each, and returns how that ended.
        private func pipeline(
            _ count: Int, dialect: String, isEncrypted: Bool, limit: Int
        ) async throws -> (outcome: String, node: ServerProcess) {
            let proof = try await Proof(.certificate)
            let encryption = [
                "--resp-tls-certificate-file", "\(proof.folder)/alpha.pem",
                "--resp-tls-key-file", "\(proof.folder)/alpha.key",
            ]
            let node = try ServerProcess(
                [
                    "--local-node-id", "alpha", "--local-address", "127.0.0.1:0", "--virtual-nodes", "16",
                    "--resp-bind-addr", "127.0.0.1:0", "--resp-memcached-addr", "127.0.0.1:0",
                    "--http-bind-addr", "off", "--resp-max-backlog-mb", "\(limit)",
                ] + (isEncrypted ? encryption : []), proving: proof)
            try await node.waitFor("node.ready")
            let address = try await node.waitFor("\(dialect).listening").field("address")
            let port = try #require(address.split(separator: ":").last)
            let outcome = try await ExternalProgram.run(
                "python3", "-c", Self.script, String(port), dialect,
                isEncrypted ? "\(proof.folder)/ca.pem" : "", "\(count)")
            return (outcome, node)
        }

        @Test(
            "A pipeline that is larger than the buffers of the kernel is answered in full",
            arguments: [("resp", false), ("memcached", true)])
        func answered(dialect: String, isEncrypted: Bool) async throws {
            let run = try await pipeline(80_000, dialect: dialect, isEncrypted: isEncrypted, limit: 256)

            #expect(run.outcome == "answered 80000\n")
        }

        @Test(
            "A client that writes beyond the limit is closed, and the log says so",
            arguments: [("resp", true), ("memcached", false)])
        func closed(dialect: String, isEncrypted: Bool) async throws {
            let run = try await pipeline(1_000_000, dialect: dialect, isEncrypted: isEncrypted, limit: 2)

            #expect(run.outcome == "closed\n")
            try await run.node.waitFor("resp.backlog_overflow", "warn", "limit_mb=2")
        }

        @Test("Replies far beyond the limit reach a client that reads, and close one that does not")
        func largeReplies() async throws {
            let node = try ServerProcess.node("solo", "--resp-max-backlog-mb", "4")
            let (reading, stalled) = (try await node.connect(), try await node.connect())
            let value = String(repeating: "v", count: 1 << 20)
            let reads = Array(repeating: ["GET", "key"], count: 40)
            #expect(try reading.call("SET", "key", value) == .status("OK"))

            try stalled.send(reads.flatMap(SocketClient.encode))
            let answeredCount = try reading.pipeline(reads).count { $0 == .bulk(value) }

            #expect(answeredCount == 40)
            try await node.waitFor("resp.backlog_overflow", "limit_mb=4")
            #expect(stalled.isClosedByPeer())
            #expect(try reading.call("PING") == .status("PONG"))
        }

        @Test("A subscriber, a monitor and a tracking client that do not read are closed and counted")
        func listeners() async throws {
            let node = try ServerProcess.node("solo", "--resp-max-backlog-mb", "1")
            let (writer, listeners) = (try await node.connect(), try await node.connect(count: 3))
            let metrics = try await node.httpAddress() + "/metrics"
            let text = String(repeating: "t", count: 16_000)
            _ = try listeners[0].call("SUBSCRIBE", "news")
            guard case .integer(let id) = try listeners[1].call("CLIENT", "ID") else {
                throw SocketClient.Failure("asking for the ID", code: 0)
            }
            _ = try listeners[1].call("SUBSCRIBE", "__redis__:invalidate")
            #expect(
                try writer.call("CLIENT", "TRACKING", "on", "BCAST", "REDIRECT", "\(id)") == .status("OK"))
            #expect(try listeners[2].call("MONITOR") == .status("OK"))

            var isCounted = false
            for _ in 0..<100 where !isCounted {
                for _ in 0..<50 {
                    _ = try writer.pipeline([["PUBLISH", "news", text], ["SET", text, "v"]])
                }
                isCounted = await GridcachedTests.ask(metrics).text.contains(
                    "gridcache_client_backlog_overflows_total 3\n")
            }

            #expect(isCounted)
            #expect(listeners.map { $0.isClosedByPeer() } == [true, true, true])
            try await node.waitFor("resp.backlog_overflow", "limit_mb=1")
        }
    }
}
