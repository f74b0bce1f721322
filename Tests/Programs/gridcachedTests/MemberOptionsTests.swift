import GridCache
import GridCacheConfiguration
import GridCommands
import GridConfiguration
import GridSidecar
import GridYAML
import Testing

@testable import gridcached

@Suite("Settings of the operator and of the parts")
struct MemberOptionsTests {
    @Test("The defaults of the program are options that a member takes")
    func defaults() throws {
        let options = GridCache.Options(try load())

        _ = try options.runtimeConfiguration()
        #expect(options.memberName == "host-7946")
        #expect(options.listenAddress == "127.0.0.1:7946")
        #expect(options.bindAddress == "127.0.0.1:7946")
        #expect(options.memoryLimitInBytes == 1_024 << 20)
    }

    @Test("What the operator sets arrives at the member")
    func settings() throws {
        let options = GridCache.Options(
            try load(
                "--local-address", "127.0.0.1:7000", "--seed-addrs", "127.0.0.1:7001,127.0.0.1:7002",
                "--zone", "z", "--weight", "3", "--replica-count", "2", "--ttl", "5s", "--io-threads", "4",
                "--storage-compression", "false"))

        #expect(options.listenAddress == "127.0.0.1:7000")
        #expect(options.seeds == ["127.0.0.1:7001", "127.0.0.1:7002"])
        #expect(options.zone == "z")
        #expect(options.weight == 3)
        #expect(options.replicaCount == 2)
        #expect(options.defaultTimeToLive == .seconds(5))
        #expect(options.ioThreadCount == 4)
        #expect(options.compressionThresholdInBytes == nil)
    }

    @Test("The wan profile has the same timeouts in the program and in the library")
    func profile() throws {
        let loaded = GridCache.Options(try load("--membership-profile", "wan"))

        for options in [loaded, GridCache.Options(profile: .wan)] {
            #expect((options.readTimeout, options.writeTimeout) == (.seconds(1), .seconds(2)))
        }
    }

    @Test("The longest value that a client may send is the longest that the cache takes")
    func limits() throws {
        let configuration = try load("--storage-max-value-mb", "32", "--storage-max-memory-mb", "8192")

        #expect(GridCache.Options(configuration).maximumValueByteCount == 32 << 20)
        let server = try #require(configuration.respServerConfiguration)
        #expect(server.session.limits.maximumKeptBulkByteCount == 32 << 20)
        #expect(server.session.limits.maximumRequestByteCount >= 33 << 20)
    }

    @Test("Redis clients can be switched off")
    func withoutClients() throws {
        #expect(try load("--resp-bind-addr", "off").respServerConfiguration == nil)
    }

    @Test(
        "A Unix socket serves clients without a port, with the mode as chmod takes it",
        arguments: ["640", "0640"])
    func unixSocket(mode: String) throws {
        let server = try load(
            "--resp-bind-addr", "off", "--resp-unix-socket", "s", "--resp-unix-socket-mode", mode
        )
        .respServerConfiguration

        #expect(server?.unixSocketPath == "s")
        #expect(server?.unixSocketMode == 0o640)
    }

    @Test("An HTTP port that is still open to others keeps its token until it is closed to them")
    func tokenOfOpenPort() throws {
        let start = try load("--http-bind-addr", "0.0.0.0:7980", "--http-token-file", "token")

        let closed = try load("--http-bind-addr", "127.0.0.1:7980")
        #expect(closed.leavesHTTPGuarded(since: start))
        #expect(closed.changesThatWait(since: start) == ["http.bind_addr", "http.token_file"])

        let other = try load("--http-bind-addr", "127.0.0.1:7980", "--http-token-file", "other")
        #expect(!other.leavesHTTPGuarded(since: start))
        #expect(other.changesThatWait(since: start) == ["http.bind_addr"])
    }

    @Test("A collector is not sent the header that is meant for the next one")
    func headerOfOtherCollector() throws {
        let start = try load("--otlp-endpoint", "http://a", "--otlp-headers-file", "a")

        let renewed = try load("--otlp-endpoint", "http://a", "--otlp-headers-file", "b")
        #expect(renewed.changesThatWait(since: start) == [])
        let moved = try load("--otlp-endpoint", "http://b", "--otlp-headers-file", "b")
        #expect(moved.changesThatWait(since: start) == ["otlp.endpoint", "otlp.headers_file"])
    }

    private func load(_ arguments: String...) throws -> SidecarConfiguration {
        let loader = ConfigurationLoader(
            arguments: arguments, environment: [], hostName: "host",
            readFile: { _ throws(FileProblem) in throw .absent }, parse: DocumentReader.read)
        guard case .run(let configuration) = try loader.load() else {
            throw Unexpected()
        }
        return configuration
    }

    private struct Unexpected: Error {}
}
