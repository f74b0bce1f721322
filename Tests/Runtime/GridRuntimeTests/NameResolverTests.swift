import Dispatch
import GridCollections
import GridIdentity
import Testing

@testable import GridRuntime

@Suite("Name lookups", .timeLimit(.minutes(1)))
final class NameResolverTests: Sendable {
    /// Each signal answers one lookup of a name that begins with `slow`.
    private let nameServer = DispatchSemaphore(value: 0)
    private let asked = Locked<[String]>([])

    private func resolver(threadCount: Int) -> NameResolver {
        NameResolver(maximumThreadCount: threadCount) { address in
            self.asked.withLock { $0.append(address.host) }
            if address.host.hasPrefix("slow") { self.nameServer.wait() }
            return []
        }
    }

    private func address(_ host: String) throws -> NodeAddress {
        try #require(NodeAddress(host: host, port: 1))
    }

    @Test("Slow names hold up neither another name nor the end of their loop")
    func slowNames() async throws {
        let (resolver, loop, answer) = (resolver(threadCount: 16), EventLoop(name: "names"), Outcome<Void>())
        let (slow, quick) = (try (0..<8).map { try address("slow\($0)") }, try address("quick"))
        try loop.start()

        loop.submit {
            for name in slow {
                _ = NameResolution.start(name, on: loop, by: resolver) { _ in
                    Issue.record("nobody has answered")
                }
            }
            _ = NameResolution.start(quick, on: loop, by: resolver) { _ in answer.deliver() }
        }

        try await answer.value
        loop.stop()
        for _ in slow { nameServer.signal() }
    }

    @Test("Askers of one name share a lookup, and a queued name that nobody wants is not looked up")
    func sharing() async throws {
        let resolver = resolver(threadCount: 1)
        let answers = [Outcome<Void>(), Outcome<Void>(), Outcome<Void>()]

        for answer in answers[..<2] { _ = resolver.ask(for: try address("slow")) { _ in answer.deliver() } }
        let ticket = resolver.ask(for: try address("unwanted")) { _ in }
        resolver.cancel(ticket, for: try address("unwanted"))
        _ = resolver.ask(for: try address("last")) { _ in answers[2].deliver() }
        nameServer.signal()

        for answer in answers { try await answer.value }
        #expect(asked.withLock { $0 } == ["slow", "last"])
    }
}
