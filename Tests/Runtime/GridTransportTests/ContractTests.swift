import GridIdentity
import GridLink
import GridRuntime
import GridTestSupport
import GridTransport
import Testing

/// What state machines count on, whatever carries their messages.
@Suite("Contract of a transport", .timeLimit(.minutes(1)))
struct ContractTests {
    private let link = LinkID(rawValue: 1)
    private let folder: TemporaryFolder

    init() throws {
        folder = try TemporaryFolder()
    }

    /// Has two stations talk, of which alpha connects to beta.
    private func connect(
        _ way: Way, _ body: (_ alpha: Station, _ beta: Station) async throws -> Void
    ) async throws {
        let alpha = try Station("alpha", over: way.carrier(of: "alpha", in: folder))
        defer { alpha.stop() }
        let beta = try Station("beta", over: way.carrier(of: "beta", in: folder))
        defer { beta.stop() }
        alpha.perform(.open(link, beta.address))
        try await body(alpha, beta)
    }

    private func pattern(_ count: Int) -> [UInt8] {
        (0..<count).map { UInt8(truncatingIfNeeded: $0 ^ ($0 >> 8)) }
    }

    @Test(
        "A connection is reported before anything is received, with the names that were proved",
        arguments: Way.allCases)
    func opening(way: Way) async throws {
        try await connect(way) { alpha, beta in
            let opened = await alpha.first { event in event }
            alpha.perform(.write(link, [1]))
            let accepted = await beta.first { event in event }

            let cluster = try #require(ClusterName("grid"))
            let names = ["alpha", "beta"].map { [MemberURI(cluster: cluster, nodeName: $0)] }
            let isNamed = way.hasCertificates
            #expect(opened == .opened(link, isNamed ? names[1] : nil))
            #expect(accepted == .accepted(LinkID(rawValue: 1_000), isNamed ? names[0] : nil))
        }
    }

    @Test("Bytes arrive in order and unchanged, in both directions at once", arguments: Way.allCases)
    func bothDirections(way: Way) async throws {
        try await connect(way) { alpha, beta in
            let bytes = pattern(300_000)
            alpha.perform(.write(link, [7]))
            let accepted = await beta.first { if case .accepted(let link, _) = $0 { link } else { nil } }
            let other = try #require(accepted)

            // In pieces of odd sizes, several of which become one record.
            for start in stride(from: 0, to: bytes.count, by: 9_973) {
                let piece = Array(bytes[start..<min(start + 9_973, bytes.count)])
                alpha.perform(.write(link, piece))
                beta.perform(.write(other, piece))
            }
            async let atAlpha = alpha.receive(bytes.count)
            async let atBeta = beta.receive(bytes.count + 1)

            #expect(await atAlpha == bytes)
            #expect(await atBeta == [7] + bytes)
        }
    }

    @Test("As many bytes are reported as sent as were written", arguments: Way.allCases)
    func sent(way: Way) async throws {
        try await connect(way) { alpha, beta in
            for count in [1, 10, 100_000, 5_000_000] {
                alpha.perform(.write(link, [UInt8](repeating: 7, count: count)))
            }
            async let received = beta.receive(5_100_011)

            var sentByteCount = 0
            _ = await alpha.first { event in
                if case .sent(link, let count) = event { sentByteCount += count }
                return sentByteCount >= 5_100_011 ? true : nil
            }

            #expect(sentByteCount == 5_100_011)
            #expect(await received.count == 5_100_011)
        }
    }

    @Test("Whoever writes because something has left gets everything across", arguments: Way.allCases)
    func writingWhenSent(way: Way) async throws {
        try await connect(way) { alpha, beta in
            let piece = pattern(10_000)
            alpha.write(piece, to: link, times: 100)
            alpha.perform(.write(link, piece))

            let received = await beta.receive(101 * piece.count)

            #expect(received == Array(repeatElement(piece, count: 101).joined()))
        }
    }

    @Test(
        "What was written before the end arrives, and only the other side hears of the end",
        arguments: Way.allCases)
    func closing(way: Way) async throws {
        try await connect(way) { alpha, beta in
            _ = await alpha.first { if case .opened = $0 { true } else { nil } }
            alpha.perform(.write(link, pattern(200_000)), .close(link), .write(link, [1]))

            var received: [UInt8] = []
            let closed = await beta.first { event in
                if case .received(_, let bytes) = event { received += bytes }
                return if case .closed(let link, _) = event { link } else { nil }
            }

            #expect(received == pattern(200_000))
            #expect(closed == LinkID(rawValue: 1_000))
            // The place of a link may be taken at once.
            alpha.perform(.open(link, beta.address))
            let next = await alpha.first { event in
                switch event {
                case .opened, .closed: event
                case .accepted, .received, .datagram, .sent, .distrusted, .foreign: nil
                }
            }
            guard case .opened = next else {
                Issue.record(
                    "the end of the first connection was reported to who asked for it: \(String(describing: next))"
                )
                return
            }
        }
    }

    @Test(
        "An address where nobody listens is reported as closed, and as nothing else",
        arguments: Way.allCases)
    func nobodyListens(way: Way) async throws {
        let alpha = try Station("alpha", over: way.carrier(of: "alpha", in: folder))
        defer { alpha.stop() }
        let closed = try #require(NodeAddress(ReservedPort.takeAddress()))

        alpha.perform(.open(link, closed))

        #expect(await alpha.first { event in event } == .closed(link, .reset))
    }

    @Test("A name that nobody has says nothing about a process", arguments: Way.allCases)
    func unknownName(way: Way) async throws {
        let alpha = try Station("alpha", over: way.carrier(of: "alpha", in: folder))
        defer { alpha.stop() }

        alpha.perform(.open(link, try #require(NodeAddress("no-such-host.invalid:7000"))))

        #expect(await alpha.first { event in event } == .closed(link, .disconnected))
    }

    @Test("A port that nobody keeps is listened on until its loop stops", arguments: Way.allCases)
    func forgottenListener(way: Way) async throws {
        let alpha = try Station("alpha", over: way.carrier(of: "alpha", in: folder))
        defer { alpha.stop() }
        let loop = EventLoop(name: "beta")
        try loop.start()
        defer { loop.stop() }
        let carrier = try way.carrier(of: "beta", in: folder)
        let address: NodeAddress? = await withCheckedContinuation { continuation in
            loop.submit {
                let listener = NodeAddress("127.0.0.1:0").flatMap { try? carrier.listen(at: $0) }
                try? listener?.start(on: loop, onRefusal: { _ in }) { _ = try? $0.adopt(on: loop) }
                continuation.resume(returning: listener?.boundAddress)
            }
        }

        alpha.perform(.open(link, try #require(address)))

        let opened = await alpha.first { event in event }
        guard case .opened = opened else {
            Issue.record("\(String(describing: opened))")
            return
        }
    }

    @Test("The end of one connection leaves another one to the same peer alone", arguments: Way.allCases)
    func independence(way: Way) async throws {
        try await connect(way) { alpha, beta in
            let other = LinkID(rawValue: 2)
            alpha.perform(.open(other, beta.address), .write(link, [1]), .write(other, [2]))
            var count = 0
            _ = await beta.first { event in
                if case .received = event { count += 1 }
                return count == 2 ? true : nil
            }

            alpha.perform(.close(link), .write(other, [3]))

            let last = await beta.first { if case .received(_, let bytes) = $0 { bytes } else { nil } }
            #expect(last == [3])
        }
    }
}
