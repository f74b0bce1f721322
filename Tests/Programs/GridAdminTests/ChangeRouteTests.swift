import GridCache
import GridCacheTesting
import Testing

@testable import GridAdmin

@Suite("The route of changes")
struct ChangeRouteTests {
    @Test("Beyond the limit of streams a browser is told to connect again, and any other client gets 503")
    func tooManyStreams() async throws {
        let cluster = try TestCluster(memberCount: 1, seed: 1)
        let route = ChangeRoute(cache: cluster[0].cache)
        var streams: [HTTPResponse] = []
        for _ in 0..<16 { streams.append(await route.response(to: HTTPRequest("GET", "/v1/changes?key=a"))) }

        let plain = await route.response(to: HTTPRequest("GET", "/v1/changes?key=a"))
        let browser = await route.response(
            to: HTTPRequest("GET", "/v1/changes?key=a", [.accept: "text/event-stream"]))

        #expect(streams.allSatisfy { $0.stream != nil })
        #expect(plain.status == .serviceUnavailable)
        #expect(browser.status == .ok && browser.stream == nil)
        #expect(browser.body.starts(with: "retry: 2000\n".utf8))
    }
}
