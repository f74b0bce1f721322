import GridCollections
import GridDeterminism
import GridIdentity
import GridRuntime
import GridTestSupport
import Testing

@testable import GridAdmin

#if canImport(Glibc)
    import Glibc
#else
    import Darwin
#endif

@Suite("The HTTP server", .timeLimit(.minutes(1)))
struct HTTPServerTests {
    /// Runs a server that tells what it was asked, and `body` with its port; then ends the server.
    private func serve(
        _ limits: HTTPLimits = HTTPLimits(),
        onRefusal: @escaping @Sendable (HTTPRequest, HTTPResponse) -> Void = { _, _ in },
        _ body: @Sendable (HTTPServer) async throws -> Void
    ) async throws {
        let server = try HTTPServer(at: try #require(NodeAddress("127.0.0.1:0")), limits)
        try await withThrowingTaskGroup { group in
            group.addTask {
                try await server.run(
                    refusal: { $0.path == "/refused" ? .text(.forbidden, "no") : nil }, onRefusal: onRefusal
                ) { request in
                    .text(.ok, "\(request.method) \(request.path) \(request.body.count)")
                }
            }
            try await body(server)
            group.cancelAll()
            try await group.waitForAll()
        }
    }

    @Test("A connection serves one request after the other, with and without a body")
    func requests() async throws {
        try await serve { server in
            let client = try SocketClient(connectedTo: server.boundAddress)

            try client.send("GET /a%2Fb?c=d HTTP/1.1\r\nHost: x\r\n\r\n")
            #expect(try await client.response().contains("GET /a%2Fb 0"))
            try client.send("PUT /e HTTP/1.1\r\nHost: x\r\nContent-Length: 5\r\n\r\n12345")
            #expect(try await client.response().contains("PUT /e 5"))
        }
    }

    @Test("A process with more descriptors than select() can watch still serves")
    func manyDescriptors() async throws {
        try #require(DescriptorLimit.raise(to: 4_096).current >= 4_096)
        let held = (0..<FD_SETSIZE).map { _ in dup(STDERR_FILENO) }
        defer { for descriptor in held { close(descriptor) } }

        try await serve { server in
            let client = try SocketClient(connectedTo: server.boundAddress)

            try client.send("GET /a HTTP/1.1\r\nHost: x\r\n\r\n")
            #expect(try await client.response().contains("GET /a 0"))
        }
    }

    @Test("A refused request ends the connection before its body is read")
    func refusal() async throws {
        try await serve { server in
            let client = try SocketClient(connectedTo: server.boundAddress)

            try client.send("PUT /refused HTTP/1.1\r\nHost: x\r\nContent-Length: 5000\r\n\r\n")
            #expect(try await client.response().hasPrefix("HTTP/1.1 403 "))
            #expect(await client.isClosedSilently())
        }
    }

    @Test("A body that is too long is refused, whether or not it says how long it is")
    func longBody() async throws {
        var limits = HTTPLimits()
        limits.maximumBodyByteCount = 10
        try await serve(limits) { server in
            let honest = try SocketClient(connectedTo: server.boundAddress)
            try honest.send("PUT /a HTTP/1.1\r\nHost: x\r\nContent-Length: 11\r\n\r\n")
            #expect(try await honest.response().hasPrefix("HTTP/1.1 413 "))

            let silent = try SocketClient(connectedTo: server.boundAddress)
            try silent.send("PUT /a HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n")
            try silent.send("8\r\n12345678\r\n8\r\n12345678\r\n0\r\n\r\n")
            #expect(try await silent.response().hasPrefix("HTTP/1.1 413 "))
        }
    }

    @Test("Large uploads that stop halfway hold up neither other uploads nor the end of the server")
    func uploads() async throws {
        try await serve { server in
            let part = String(repeating: "x", count: 20_000)
            let stopped = try (0..<8).map { _ in try SocketClient(connectedTo: server.boundAddress) }
            let header = "PUT /a HTTP/1.1\r\nHost: x\r\nContent-Length: 4000000\r\n\r\n"
            for client in stopped.prefix(4) { try client.send(header + part) }

            let client = try SocketClient(connectedTo: server.boundAddress)
            try client.send("PUT /b HTTP/1.1\r\nHost: x\r\nContent-Length: 40000\r\n\r\n" + part + part)
            #expect(try await client.response().contains("PUT /b 40000"))
            try client.send("PUT /c HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n")
            try client.send("4e20\r\n\(part)\r\n4e20\r\n\(part)\r\n0\r\n\r\n")
            #expect(try await client.response().contains("PUT /c 40000"))

            for client in stopped.suffix(4) { try client.send(header + part) }
        }
    }

    @Test("The server reports whom it refuses, and why")
    func reportedRefusals() async throws {
        var limits = HTTPLimits()
        limits.maximumBodyByteCount = 10
        let refusals = Locked<[String]>([])
        try await serve(
            limits,
            onRefusal: { request, response in
                refusals.withLock { $0.append("\(request.path) \(response.status.rawValue)") }
            }
        ) { server in
            for start in ["GET /refused HTTP/1.1\r\n", "PUT /long HTTP/1.1\r\nContent-Length: 11\r\n"] {
                let client = try SocketClient(connectedTo: server.boundAddress)
                try client.send("\(start)Host: x\r\n\r\n")
                _ = try await client.response()
            }
            let client = try SocketClient(connectedTo: server.boundAddress)
            try client.send("PUT /longer HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n")
            try client.send("b\r\n12345678901\r\n0\r\n\r\n")
            _ = try await client.response()
        }

        #expect(refusals.withLock { $0 } == ["/refused 403", "/long 413", "/longer 413"])
    }

    @Test("A client that dribbles is cut, however busy it is")
    func dribble() async throws {
        var limits = HTTPLimits()
        limits.headerTimeout = .milliseconds(200)
        try await serve(limits) { server in
            let client = try SocketClient(connectedTo: server.boundAddress)

            while await !client.isClosedSilently(within: .milliseconds(50)) { try? client.send("G") }

            #expect(server.cutConnectionCount == 1)
        }
    }

    @Test("Idle connections at the limit do not keep a new client out")
    func idleAtLimit() async throws {
        var limits = HTTPLimits()
        limits.maximumConnectionCount = 4
        limits.headerTimeout = .seconds(3_600)
        try await serve(limits) { server in
            let clients = try (0..<5).map { _ in try SocketClient(connectedTo: server.boundAddress) }

            try clients[4].send("GET /livez HTTP/1.1\r\nHost: x\r\n\r\n")

            #expect(try await clients[4].response().contains("GET /livez 0"))
            #expect(await clients[0].isClosedSilently())
        }
    }

    @Test("More clients of one address than there are places are all served")
    func manyOfOneAddress() async throws {
        try await serve { server in
            let clients = try (0..<100).map { _ in
                let client = try SocketClient(connectedTo: server.boundAddress)
                try client.send("PUT /a HTTP/1.1\r\nHost: x\r\nContent-Length: 2\r\n\r\n1")
                return client
            }

            for client in clients { try client.send("2") }

            for client in clients { #expect(try await client.response().contains("PUT /a 2")) }
        }
    }

    @Test("A probe whose body never ends does not keep a new client out")
    func unfinishedProbe() async throws {
        var limits = HTTPLimits()
        limits.maximumConnectionCount = 1
        limits.transferTimeout = .seconds(3_600)
        try await serve(limits) { server in
            let stalled = try SocketClient(connectedTo: server.boundAddress)
            try stalled.send("GET /livez HTTP/1.1\r\nHost: x\r\nContent-Length: 2\r\n\r\n1")

            let client = try SocketClient(connectedTo: server.boundAddress)
            try client.send("GET /livez HTTP/1.1\r\nHost: x\r\n\r\n")

            #expect(try await client.response().contains("GET /livez 0"))
            #expect(await stalled.isClosedSilently())
        }
    }

    @Test("At the limit a response ends its connection, so that busy clients keep nobody out")
    func busyAtLimit() async throws {
        var limits = HTTPLimits()
        limits.maximumConnectionCount = 1
        try await serve(limits) { server in
            let client = try SocketClient(connectedTo: server.boundAddress)

            try client.send("GET /a HTTP/1.1\r\nHost: x\r\n\r\n")

            #expect(try await client.response().contains("Connection: close"))
            #expect(await client.isClosedSilently())
        }
    }

    @Test("At the end, requests that are under way are answered and the port is free")
    func end() async throws {
        let address = Locked<NodeAddress?>(nil)
        try await serve { server in
            address.withLock { $0 = server.boundAddress }
            let client = try SocketClient(connectedTo: server.boundAddress)
            try client.send("GET /a HTTP/1.1\r\nHost: x\r\n")
        }

        let bound = try #require(address.withLock { $0 })
        #expect(throws: Never.self) { try HTTPServer(at: bound) }
    }

    @Test("A response may take longer to produce than a transfer may take")
    func slowResponse() async throws {
        var limits = HTTPLimits()
        limits.transferTimeout = .seconds(1)
        let server = try HTTPServer(at: try #require(NodeAddress("127.0.0.1:0")), limits)
        try await withThrowingTaskGroup { group in
            group.addTask {
                try await server.run { _ in
                    // An upload that begins after this request and stalls shows that the time of a transfer is over.
                    guard let stalled = try? SocketClient(connectedTo: server.boundAddress),
                        (try? stalled.send("PUT /b HTTP/1.1\r\nHost: x\r\nContent-Length: 2\r\n\r\n1")) != nil
                    else { return .text(.ok, "no upload") }
                    return .text(.ok, "outlasted: \(await stalled.isClosedSilently())")
                }
            }
            let client = try SocketClient(connectedTo: server.boundAddress)

            try client.send("PUT /a HTTP/1.1\r\nHost: x\r\n\r\n")

            #expect(try await client.response().contains("outlasted: true"))
            group.cancelAll()
        }
    }
}
