import GridCache
import GridCacheTesting
import Testing

@Suite("Two tasks on one feed", .timeLimit(.minutes(3)))
struct SharedFeedTests {
    @Test("The second task that waits for a change gets an error, and the feed goes on")
    func changes() throws {
        let steps = Lockstep(try TestCluster.ofFour())
        let cache = steps.cluster[0].cache
        let changes = try steps.start { try await cache.changes(prefix: "") }.value()
        let next: @Sendable () async throws -> [UInt8]? = { try await changes.first { _ in true }?.key }

        let (first, second) = (steps.start(next), steps.start(next))
        #expect(second.error as? GridCacheError == .concurrentIteration)
        steps.start { for key in ["a", "b"] { try await cache.set(key, to: "v") } }
        steps.advance(by: .seconds(2))

        #expect(try [first.value(), steps.start(next).value()] == [Array("a".utf8), Array("b".utf8)])
    }

    @Test("Tasks that share a subscription or the member events divide the elements")
    func streams() throws {
        let steps = Lockstep(try TestCluster.ofFour())
        let cache = steps.cluster[0].cache
        let (messages, events) = (cache.messages(on: "c"), cache.memberEvents)
        let readers = (0..<2).map { _ in steps.start { await messages.first { _ in true }?.content } }
        let observers = (0..<2).map { _ in steps.start { await events.first { _ in true }?.memberName } }

        for content: [UInt8] in [[1], [2]] { try cache.publish(content, to: "c") }
        for member in [1, 2] { steps.cluster[member].leave() }
        steps.advance(by: .seconds(5))

        #expect(try readers.map { try $0.value() } == [[1], [2]])
        #expect(try observers.map { try $0.value() } == ["b", "c"])
    }
}
