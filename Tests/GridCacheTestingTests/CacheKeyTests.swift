import Foundation
import GridCache
import GridCacheTesting
import Testing

/// A conformance of a type from another module would be public, so ``CompilerMessageTests`` has those; this calls what they use.
@Suite("Keys of namespaces", .timeLimit(.minutes(3)))
struct CacheKeyTests {
    private struct Digest: CacheKey {
        let data: Data

        func withKeyBytes<R>(_ body: (Span<UInt8>) -> R) -> R { data.withKeyBytes(body) }
    }

    private enum Region: String, CaseIterable, CacheKey {
        case north
        case south = "S"
    }

    private enum Level: UInt8, CacheKey { case high = 200 }

    private struct Ticket: RawRepresentable, LosslessStringConvertible, CacheKey {
        let rawValue: Int

        var description: String { "T\(rawValue)" }

        init(rawValue: Int) { self.rawValue = rawValue }

        init?(_ description: String) {
            guard let number = Int(description.dropFirst()) else { return nil }
            rawValue = number
        }
    }

    private func text(in bytes: Span<UInt8>) -> String {
        String(decoding: bytes.indices.map { bytes[$0] }, as: UTF8.self)
    }

    private func text(_ key: some CacheKey) -> String { key.withKeyBytes(text(in:)) }

    @Test("Data of the same length does not share a value, and is the key that its bytes are")
    func data() async throws {
        let texts = try TestCluster.ofFour().texts(at: 0)

        try await texts.set(Digest(data: Data([1, 2])), to: "first")

        #expect(try await texts.get(Digest(data: Data([3, 4]))) == nil)
        #expect(try await texts.get(Digest(data: Data([0, 1, 2]).dropFirst())) == "first")
        #expect(try await texts.get([1, 2] as [UInt8]) == "first")
        let long = Data((String(repeating: "x", count: 100) + "yz").utf8)
        #expect([Data(), long.suffix(2)].map { text(Digest(data: $0)) } == ["", "yz"])
    }

    @Test("Types whose description identifies them keep it as their key")
    func descriptions() throws {
        let id = try #require(UUID(uuidString: "e621e1f8-c36c-495a-93fc-0c247a3e6e5f"))
        let url = try #require(URL(string: "https://example.com/a%20b?c"))
        let urls = [
            url, try #require(URL(string: "d", relativeTo: url)), URL(filePath: "/a b"), URL(filePath: "c"),
        ]

        let texts = [id.withKeyBytes(text(in:))] + urls.map { $0.withKeyBytes(text(in:)) }

        #expect(texts == ["E621E1F8-C36C-495A-93FC-0C247A3E6E5F"] + urls.map(\.description))
        #expect([text("ab".dropFirst()), text(Ticket(rawValue: 7))] == ["b", "T7"])
        #expect([text(Int32.min), text(UInt64.max)] == ["-2147483648", "18446744073709551615"])
    }

    @Test("A long data URL is not shortened, as its description is")
    func dataURL() throws {
        let whole = "data:," + String(repeating: "x", count: 500)

        let key = try #require(URL(string: whole)).withKeyBytes(text(in:))

        #expect(key == whole)
    }

    @Test("An enum is its raw value")
    func enums() {
        #expect([text(Region.north), text(Region.south), text(Level.high)] == ["north", "S", "200"])
    }
}
