#if QUIC && os(Linux)
    import GridLink
    import GridTransport
    import Testing

    @Suite("Transports that speak different protocols", .timeLimit(.minutes(1)))
    struct ForeignPeerTests {
        @Test(
            "Whoever is refused learns what the peer takes instead, and the peer hears of nobody",
            arguments: [(Way.certificates, Way.quicWithCertificates), (.quicWithCertificates, .certificates)])
        func otherProtocol(own: Way, other: Way) async throws {
            let folder = try TemporaryFolder()
            let carriers = try (own.carrier(of: "alpha", in: folder), other.carrier(of: "beta", in: folder))
            let alpha = try Station("alpha", over: carriers.0)
            defer { alpha.stop() }
            let beta = try Station("beta", over: carriers.1)

            alpha.perform(.open(LinkID(rawValue: 1), beta.address))

            #expect(await alpha.first { $0 } == .closed(LinkID(rawValue: 1), .reset))
            let expected = ForeignPeer(
                address: beta.address, ownProtocol: carriers.0.transportProtocol,
                peerProtocol: carriers.1.transportProtocol)
            #expect(await alpha.first { $0 } == .foreign(expected))
            beta.stop()
        }
    }
#endif
