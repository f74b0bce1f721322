import GridCache
import GridCacheTesting
import Testing

@testable import GridAdmin

@Suite("Entries by HTTP")
struct KeyRouteTests {
    private let cluster: TestCluster

    init() throws {
        cluster = try TestCluster(memberCount: 3, seed: 1)
    }

    private func ask(
        _ method: String, _ key: String = "key", _ query: String = "",
        _ fields: [HTTPRequest.Field: String] = [:],
        body: String = "", member: Int = 0
    ) async -> HTTPResponse {
        let request = HTTPRequest(method, "/v1/keys/\(key)\(query)", fields, body: Array(body.utf8))
        let response = await KeyRoute(cache: cluster[member].cache).response(
            to: request, encodedKey: key[...])
        // The other owners hear of a change.
        cluster.advance(by: .milliseconds(100))
        return response
    }

    @Test("What one member stores, another one reads with the same version")
    func roundTrip() async {
        let stored = await ask("PUT", body: "value")
        let read = await ask("GET", member: 1)

        #expect(stored.status == .noContent)
        #expect(read.status == .ok)
        #expect(read.body == Array("value".utf8))
        #expect(read["ETag"] != nil && read["ETag"] == stored["ETag"])
        #expect(read["GridCache-TTL"] == "none")
    }

    @Test("An entry lives as long as its ttl says")
    func expiry() async {
        // At the primary, and after its first write, no time passes.
        let primary = cluster.owners(of: "key")[0]
        #expect(await ask("PUT", body: "first", member: primary).status == .noContent)
        #expect(await ask("PUT", "key", "?ttl=2s", body: "value", member: primary).status == .noContent)

        #expect(await ask("GET")["GridCache-TTL"] == "1s900ms")
        cluster.advance(by: .seconds(3))
        #expect(await ask("GET").status == .notFound)
    }

    @Test("A write waits for as many owners as its concern says", arguments: ["PUT", "DELETE"])
    func concern(method: String) async {
        let owners = cluster.owners(of: "key")
        cluster[owners[1]].pause(for: .seconds(10))

        #expect(await ask(method, "key", "?concern=local", member: owners[0]).status == .noContent)
        #expect(await ask(method, "key", "?concern=all", member: owners[0]).status.rawValue >= 503)
        #expect(await ask(method, "key", "?concern=two", member: owners[0]).status == .badRequest)
    }

    @Test("A mistyped parameter is refused, and nothing is stored")
    func unknownParameter() async {
        #expect(await ask("PUT", "key", "?tll=2s", body: "value").status == .badRequest)
        #expect(await ask("GET").status == .notFound)
    }

    @Test("A write on condition changes just the version that it names")
    func preconditions() async throws {
        let first = try #require(await ask("PUT", body: "1")["ETag"])

        #expect(await ask("PUT", "key", "", [.ifNoneMatch: "*"], body: "2").status == .preconditionFailed)
        #expect(await ask("PUT", "new", "", [.ifNoneMatch: "*"], body: "2").status == .noContent)
        let second = try #require(await ask("PUT", "key", "", [.ifMatch: first], body: "2")["ETag"])
        #expect(await ask("PUT", "key", "", [.ifMatch: first], body: "3").status == .preconditionFailed)
        #expect(await ask("DELETE", "key", "", [.ifMatch: first]).status == .preconditionFailed)
        #expect(await ask("GET").body == Array("2".utf8))
        #expect(await ask("GET", "key", "", [.ifNoneMatch: second]).status == .notModified)
        #expect(await ask("DELETE", "key", "", [.ifMatch: second]).status == .noContent)
        #expect(await ask("GET").status == .notFound)
    }

    @Test("A write that asks for any value changes nothing where there is none")
    func anyValue() async {
        #expect(await ask("PUT", "key", "", [.ifMatch: "*"], body: "1").status == .preconditionFailed)
        #expect(await ask("DELETE", "key", "", [.ifMatch: "*"]).status == .preconditionFailed)
        #expect(await ask("GET").status == .notFound)

        #expect(await ask("PUT", body: "1").status == .noContent)
        #expect(await ask("PUT", "key", "", [.ifMatch: "*"], body: "2").status == .noContent)
        #expect(await ask("GET").body == Array("2".utf8))
        #expect(await ask("DELETE", "key", "", [.ifMatch: "*"]).status == .noContent)
        #expect(await ask("GET").status == .notFound)
    }

    @Test("What cannot be understood changes nothing")
    func misuse() async {
        #expect(await ask("PUT", "key", "?ttl=60", body: "x").status == .badRequest)
        #expect(await ask("PUT", "key", "?ttl=0s", body: "x").status == .badRequest)
        #expect(await ask("PUT", "key", "", [.ifMatch: "\"1\", \"2\""], body: "x").status == .badRequest)
        #expect(await ask("PUT", "a/b", body: "x").status == .badRequest)
        #expect(await ask("PUT", "", body: "x").status == .badRequest)
        #expect(await ask("POST", body: "x")["Allow"] == "GET, HEAD, PUT, DELETE")
        #expect(await ask("GET").status == .notFound)
    }

    @Test("A member that was shut down says so, and never that a key is missing")
    func shutDown() async {
        _ = await ask("PUT", body: "value")

        await cluster[0].cache.shutdown()

        #expect(await ask("GET").status == .serviceUnavailable)
        #expect(await ask("PUT", body: "other").status == .serviceUnavailable)
    }
}
