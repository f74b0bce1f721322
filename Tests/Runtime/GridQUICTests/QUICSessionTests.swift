import Foundation
import GridDeterminism
import GridIdentity
import GridQUIC
import GridRuntime
import GridTLS
import Testing

@Suite("QUIC sessions")
struct QUICSessionTests {
    private func carrier(_ secret: String = "s") throws -> QUICCarrier {
        let path = FileManager.default.temporaryDirectory.appendingPathComponent(UUID().uuidString).path
        defer { try? FileManager.default.removeItem(atPath: path) }
        try String(repeating: secret, count: 32).write(toFile: path, atomically: true, encoding: .utf8)
        return try QUICCarrier(credentials: TLSCredentials(.secrets(path), for: nil))
    }

    @Test(
        "Four megabytes arrive unchanged however many packets are lost",
        arguments: [0, 50, 100, 200] as [UInt64])
    func loss(perMille: UInt64) throws {
        let carrier = try carrier()
        var world = QUICWorld(from: carrier, to: carrier, seed: perMille)
        world.lossPerMille = perMille
        let bytes = (0..<4_000_000).map { UInt8(truncatingIfNeeded: $0 ^ ($0 >> 8)) }

        try #require(world.run { $0.client.state == .established })
        world.client.write(bytes.span)
        let isComplete = world.run { $0.received.count >= bytes.count }

        #expect(isComplete)
        #expect(world.received == bytes)
    }

    @Test("A session survives being told an earlier time than before, as by another loop")
    func earlierTime() throws {
        let carrier = try carrier()
        var world = QUICWorld(from: carrier, to: carrier)
        world.receiverLag = .milliseconds(50)
        world.lossPerMille = 50
        try #require(world.run { $0.client.state == .established })

        world.client.write([UInt8](repeating: 7, count: 300_000).span)

        #expect(world.run { $0.received.count == 300_000 })
    }

    @Test("A way that takes short packets only does not end a connection")
    func shortPackets() throws {
        let carrier = try carrier()
        var world = QUICWorld(from: carrier, to: carrier)
        world.maximumPacketByteCount = 1_252
        try #require(world.run { $0.client.state == .established })

        world.client.write([UInt8](repeating: 7, count: 1_000_000).span)

        #expect(world.run { $0.received.count == 1_000_000 })
    }

    @Test(
        "Packets become as long as the way takes",
        arguments: [(1_200, 1_200), (1_452, 1_400), (9_000, 8_900)])
    func longPackets(limit: Int, expected: Int) throws {
        let carrier = try carrier()
        var world = QUICWorld(from: carrier, to: carrier)
        world.maximumPacketByteCount = limit
        world.lossPerMille = 20
        try #require(world.run { $0.client.state == .established })

        world.client.write([UInt8](repeating: 7, count: 4_000_000).span)

        #expect(world.run { $0.received.count == 4_000_000 })
        #expect(world.longestPacketByteCount >= expected)
        #expect(world.datagrams.isEmpty)
    }

    @Test("A connection survives that its way takes shorter packets than before, and tries long ones again")
    func shorterWay() throws {
        let carrier = try carrier()
        var world = QUICWorld(from: carrier, to: carrier)
        try #require(world.run { $0.client.state == .established })
        world.client.write([UInt8](repeating: 7, count: 1_000_000).span)
        #expect(world.run { $0.received.count == 1_000_000 })
        #expect(world.longestPacketByteCount > 8_000)

        // A pause says nothing about the way.
        var start = world.now
        #expect(world.run { $0.now > start + .seconds(5) })
        world.longestPacketByteCount = 0
        world.client.write([UInt8](repeating: 7, count: 100_000).span)
        #expect(world.run { $0.received.count == 1_100_000 })
        #expect(world.longestPacketByteCount > 8_000)

        world.maximumPacketByteCount = 1_452
        start = world.now
        world.client.write([UInt8](repeating: 7, count: 1_000_000).span)
        #expect(world.run { $0.received.count == 2_100_000 })
        #expect(world.now < start + .seconds(10))

        world.maximumPacketByteCount = .max
        world.longestPacketByteCount = 0
        #expect(world.run { $0.now > start + .seconds(20) })
        world.client.write([UInt8](repeating: 7, count: 1_000_000).span)
        #expect(world.run { $0.received.count == 3_100_000 })
        #expect(world.longestPacketByteCount > 8_000)
    }

    @Test(
        "When the MTU of a short way falls to 1,280, a large reply still arrives within the read timeout",
        arguments: [1_452, 9_000])
    func fallingMTU(former: Int) throws {
        let carrier = try carrier()
        var world = QUICWorld(from: carrier, to: carrier)
        world.delay = .microseconds(500)
        world.maximumPacketByteCount = former
        try #require(world.run { $0.client.state == .established })
        world.client.write([UInt8](repeating: 7, count: 2_000_000).span)
        try #require(world.run { $0.client.waitingByteCount == 0 })
        try #require(world.longestPacketByteCount > 1_400)

        world.maximumPacketByteCount = 1_232
        // Also while longer packets are tried again.
        for reply in 1...30 {
            let start = world.now
            world.client.write([UInt8](repeating: 7, count: 40_000).span)
            try #require(world.run { $0.received.count == 2_000_000 + reply * 40_000 })
            #expect(world.now < start + .milliseconds(250), "reply \(reply)")
            world.idle(for: .milliseconds(200))
        }
    }

    @Test(
        "The stream goes on after everything was confirmed, wherever it paused",
        arguments: [1, 65_535, 65_536, 65_537])
    func pauses(byteCount: Int) throws {
        let carrier = try carrier()
        var world = QUICWorld(from: carrier, to: carrier)
        try #require(world.run { $0.client.state == .established })

        for round in 1...4 {
            world.client.write([UInt8](repeating: UInt8(round), count: byteCount).span)
            #expect(world.run { $0.client.waitingByteCount == 0 })
            #expect(world.received.count == round * byteCount)
            #expect(world.received.last == UInt8(round))
        }
    }

    @Test("What a fast way takes leaves at once, however short the way is")
    func batches() throws {
        let carrier = try carrier()
        var world = QUICWorld(from: carrier, to: carrier)
        world.delay = .microseconds(50)
        world.packetDuration = .microseconds(10)
        try #require(world.run { $0.client.state == .established })

        // The first half shows how fast the way is.
        for _ in 1...2 {
            world.client.write([UInt8](repeating: 7, count: 500_000).span)
            #expect(world.run { $0.client.waitingByteCount == 0 })
        }

        #expect(world.longestBatchByteCount > 40_000)
    }

    @Test("Datagrams do not wait for what was lost of the stream")
    func datagrams() throws {
        let carrier = try carrier()
        var world = QUICWorld(from: carrier, to: carrier)
        try #require(world.run { $0.client.state == .established })
        #expect(world.client.maximumDatagramByteCount >= 1_100)

        for number in 0..<10 { world.client.writeDatagram([UInt8(number), 7].span) }

        #expect(world.run { $0.datagrams.count == 10 })
        #expect(Set(world.datagrams) == Set((0..<10).map { [UInt8($0), 7] }))
        #expect(world.received.isEmpty)
    }

    @Test("A stranger may have to prove his address before anything is kept of him")
    func retry() throws {
        let carrier = try carrier()
        var world = QUICWorld(from: carrier, to: carrier)
        world.mustProveAddress = true

        #expect(world.run { $0.client.state == .established })
        #expect(world.replyCount == 1)
    }

    /// Whether a node neither answers a first datagram nor takes anybody in for it.
    private func isIgnored(_ datagram: [UInt8], by carrier: QUICCarrier) throws -> Bool {
        let remote = try #require(NodeAddress("10.0.0.1:7946").flatMap(SocketAddress.init(literal:)))
        let answer = carrier.consider(
            datagram.span, from: remote, mustProveAddress: false, at: Instant(nanoseconds: 1))
        return if case .nothing = answer { true } else { false }
    }

    @Test("A first datagram that is empty or cut short is ignored")
    func shortDatagrams() throws {
        let carrier = try carrier()
        for byteCount in 0..<25 {
            #expect(try isIgnored([UInt8](repeating: 0xC0, count: byteCount), by: carrier), "\(byteCount)")
        }
    }

    @Test("A packet of a connection that is gone is answered by a shorter one, if that can be long enough")
    func resets() throws {
        let carrier = try carrier()
        let remote = try #require(NodeAddress("10.0.0.1:7946").flatMap(SocketAddress.init(literal:)))
        for byteCount in 1...100 {
            let packet = [0x40] + [UInt8](repeating: 7, count: byteCount - 1)
            let answer = carrier.consider(
                packet.span, from: remote, mustProveAddress: false, at: Instant(nanoseconds: 1))

            // The shortest one has 21 bytes (RFC 9000, section 10.3).
            if byteCount < 22 {
                #expect(try isIgnored(packet, by: carrier), "\(byteCount)")
            } else if case .reply(let reply) = answer {
                #expect(21..<byteCount ~= reply.count, "\(byteCount)")
            } else {
                Issue.record("\(byteCount) bytes are not answered")
            }
        }
    }

    @Test(
        "A peer is told that its connection is forgotten, and whoever asks from elsewhere learns nothing that ends it"
    )
    func forgottenConnection() throws {
        let carrier = try carrier()
        var world = QUICWorld(from: carrier, to: carrier)
        try #require(world.run { $0.client.state == .established })
        world.client.write([1, 2, 3].span)
        try #require(world.run { $0.received.count == 3 })
        // The first data may share a datagram with the end of the handshake.
        world.client.write([UInt8](repeating: 7, count: 40).span)
        try #require(world.run { $0.received.count == 43 })
        let packet = try #require(world.overheard.last { $0.count > 40 && $0[0] & 0x80 == 0 })

        for address in ["192.0.2.2:1", "192.0.2.1:2", "192.0.2.1:1"] {
            let remote = try #require(NodeAddress(address).flatMap(SocketAddress.init(literal:)))
            let answer = carrier.consider(packet.span, from: remote, mustProveAddress: false, at: world.now)
            guard case .reply(let reply) = answer else {
                Issue.record("\(address) gets no answer")
                continue
            }
            #expect(world.client.state == .established)
            world.client.receive(reply.span, at: world.now)
        }
        #expect(world.client.state == .ended)
    }

    @Test(
        "A restarted member resets its connections, and another member with the same secret cannot",
        arguments: [("192.0.2.8:7946", true), ("192.0.2.9:7946", false), ("192.0.2.8:7947", false)])
    func resetByMember(address: String, isReset: Bool) throws {
        let (former, asked) = (try carrier(), try carrier())
        let remote = try #require(NodeAddress("192.0.2.1:1").flatMap(SocketAddress.init(literal:)))
        let local = try #require(NodeAddress(address).flatMap(SocketAddress.init(literal:)))
        var world = QUICWorld(from: former, to: former)
        world.serverAddress = NodeAddress("192.0.2.8:7946").flatMap(SocketAddress.init(literal:))
        try #require(world.run { $0.client.state == .established })
        world.client.write([1, 2, 3].span)
        try #require(world.run { $0.received.count == 3 })
        // The first data may share a datagram with the end of the handshake.
        world.client.write([UInt8](repeating: 7, count: 40).span)
        try #require(world.run { $0.received.count == 43 })
        let packet = try #require(world.overheard.last { $0.count > 40 && $0[0] & 0x80 == 0 })

        let answer = asked.consider(
            packet.span, from: remote, to: local, mustProveAddress: false, at: world.now)
        guard case .reply(let reply) = answer else {
            Issue.record("\(address) does not answer")
            return
        }
        world.client.receive(reply.span, at: world.now)

        let isEnded = world.client.state == .ended
        #expect(isEnded == isReset)
    }

    @Test("Datagrams that nobody takes are dropped once there are many")
    func unreadDatagrams() throws {
        let carrier = try carrier()
        var world = QUICWorld(from: carrier, to: carrier)
        try #require(world.run { $0.client.state == .established })
        world.takesDatagrams = false

        for _ in 0..<60 {
            for _ in 0..<30 { world.client.writeDatagram([UInt8](repeating: 7, count: 1_000).span) }
            let start = world.now
            #expect(world.run { $0.now > start + .milliseconds(100) })
        }
        world.takesDatagrams = true
        world.client.write([1].span)

        #expect(world.run { $0.received.count == 1 })
        #expect(500..<1_100 ~= world.datagrams.count, "\(world.datagrams.count)")
    }

    @Test("An offer of versions that nobody asked for is ignored, however long the names in it are")
    func unwantedOffers() throws {
        let carrier = try carrier()
        for nameByteCount in 0...255 {
            let name = [UInt8(nameByteCount)] + [UInt8](repeating: 7, count: nameByteCount)
            let offer = [0x80, 0, 0, 0, 0] + name + name + [0, 0, 0, 1]
            #expect(try isIgnored(offer, by: carrier), "\(nameByteCount)")
        }
    }

    /// How many forgeries are tried; more than a test has time for with `GRID_FORGERY_COUNT`.
    private static let forgeryCount =
        ProcessInfo.processInfo.environment["GRID_FORGERY_COUNT"].flatMap { Int($0) } ?? 3_000

    @Test("Packets that are forged, repeated, damaged or cut short change nothing")
    func forgeries() throws {
        let carrier = try carrier()
        var world = QUICWorld(from: carrier, to: carrier)
        try #require(world.run { $0.client.state == .established })
        world.client.write([1, 2, 3].span)
        try #require(world.run { $0.received.count == 3 })
        let genuine = world.overheard
        var random = SeededRandom(seed: 7)

        for number in 0..<Self.forgeryCount {
            var packet = genuine[random.next(below: genuine.count)]
            switch number % 4 {
            case 0: packet = packet.map { _ in UInt8(random.next(below: 256)) }
            case 1: break
            case 2: packet[random.next(below: packet.count)] ^= 1 << UInt8(random.next(below: 8))
            default: packet.removeLast(1 + random.next(below: packet.count))
            }
            world.inject(packet)
        }
        world.client.write([4].span)

        #expect(world.run { $0.received.count == 4 })
        #expect(world.received == [1, 2, 3, 4])
        #expect(world.datagrams.isEmpty)
        #expect(world.server?.state == .established)
    }

    @Test("Whoever does not know the secret is refused, and told so")
    func otherSecret() throws {
        var world = QUICWorld(from: try carrier("a"), to: try carrier("b"))

        let isOver = world.run { if case .failed = $0.client.state { true } else { false } }

        #expect(isOver)
        #expect(world.server?.state != .established)
    }
}
