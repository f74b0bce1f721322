#if QUIC && os(Linux)
    import GridDeterminism
    import GridIdentity
    import GridRuntime
    import GridTestSupport
    import GridTransport
    import Testing

    @testable import GridQUIC

    @Suite("Host names of QUIC peers", .timeLimit(.minutes(1)))
    struct HostNameTests {
        @Test(
            "Where nobody listens at the first address of a name, or somebody is silent, the next one gets all that was written",
            arguments: [false, true])
        func nextAddress(isSilent: Bool) async throws {
            let folder = try TemporaryFolder()
            let carrier = try #require(Way.quicWithSecret.carrier(of: "alpha", in: folder) as? QUICCarrier)
            let beta = try Station("beta", over: Way.quicWithSecret.carrier(of: "beta", in: folder))
            defer { beta.stop() }
            let first = try #require(NodeAddress(ReservedPort.takeAddress()))
            var other: DatagramSocket? = try .listening(at: first)
            let addresses = [try #require(other?.localAddress?.nodeAddress), beta.address]
            if !isSilent { other = nil }
            let name = try #require(NodeAddress("beta.invalid:7946"))

            let loop = beta.loop
            let isConnected = await withCheckedContinuation { continuation in
                loop.submit {
                    let stream = QUICStream(carrier.makeSession(at: loop.now), on: loop, to: name)
                    stream.onConnected = {
                        stream.onClosed = nil
                        continuation.resume(returning: true)
                    }
                    stream.onClosed = { _ in continuation.resume(returning: false) }
                    stream.connect(
                        by: AddressSearch(until: loop.now + .seconds(4), lookUp: { $1(addresses) }) {
                            carrier.makeSession(at: $1)
                        })
                    stream.write([1, 2, 3])
                }
            }

            try #require(isConnected)
            #expect(await beta.receive(3) == [1, 2, 3])
            withExtendedLifetime(other) {}
        }
    }
#endif
