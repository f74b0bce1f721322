import GridDeterminism
import GridIdentity
import GridNode
import GridPlacement
import GridReplication
import GridVersioning
import Testing

@testable import GridCommands

@Suite("Which members WAIT asks about a connection's writes")
struct WriteTrailTests {
    private let node: LoneNode
    /// It takes no part in the placement, as after its crash.
    private let gone = OriginTag(rawValue: 7)

    init() throws { node = try LoneNode() }

    private func written(at stamp: UInt64, by origin: OriginTag) -> CacheAnswer {
        .updated(UpdateResult(version: Version(timestamp: HybridTimestamp(packed: stamp), origin: origin)))
    }

    /// Returns the sources that a `WAIT 1` asks, which answer with `count`.
    private func wait(
        _ trail: inout WriteTrail, asCommand number: UInt64, count: Int = 0, isFinal: Bool = true
    )
        -> [ReplicaQuestion.Source]
    {
        let ownership = node.replica.ownership
        let sources = trail.beginWait(asCommand: number, at: node.replica, under: ownership)
        trail.endWait(for: 1, with: ReplicaCount(count: count, isFinal: isFinal), under: ownership)
        return sources
    }

    @Test("They are those that made its writes, also in transactions, since before the first")
    func sources() {
        var trail = WriteTrail(at: node.replica)
        let other = OriginTag(rawValue: 8)

        trail.note([written(at: 10, by: gone), .missing, .updated(UpdateResult()), .failed(.notReady)])
        trail.note([.decided([written(at: 20, by: gone), written(at: 30, by: other)])])

        let sources = wait(&trail, asCommand: 3)
        #expect(sources.map(\.origin) == [gone, other] && sources.map(\.since.packed) == [9, 29])
    }

    @Test("A loss is reported until the connection writes again", arguments: [true, false])
    func loss(isFinal: Bool) {
        var trail = WriteTrail(at: node.replica)
        let own = OriginTag(of: node.replica.node)
        trail.note([written(at: 10, by: gone)])

        let asked = [2, 3].map { wait(&trail, asCommand: $0, isFinal: isFinal).map(\.origin) }
        trail.note([written(at: 20, by: own)])

        #expect(asked == [[gone], [gone]])
        #expect(wait(&trail, asCommand: 5).map(\.origin) == [own])
    }

    @Test(
        "Writes that a WAIT has not confirmed in time are still asked about after later ones",
        arguments: [(0, 9), (1, 19)] as [(Int, UInt64)])
    func timeout(count: Int, since: UInt64) {
        var trail = WriteTrail(at: node.replica)
        let own = OriginTag(of: node.replica.node)
        trail.note([written(at: 10, by: own)])
        _ = wait(&trail, asCommand: 2, count: count, isFinal: false)

        trail.note([written(at: 20, by: own)])

        #expect(wait(&trail, asCommand: 4).map(\.since.packed) == [since])
    }

    @Test("An audit counts only for the writes that came before it", arguments: [true, false])
    func audit(writesAgain: Bool) throws {
        var trail = WriteTrail(at: node.replica)
        trail.note([written(at: 10, by: gone)])
        let audited = try #require(trail.unconfirmed(atCrashCount: 0).first)

        if writesAgain { trail.note([written(at: 20, by: gone)]) }
        trail.confirm(audited, count: 2, under: .none)

        // That placement is not the present one.
        let source = try #require(wait(&trail, asCommand: 3).first)
        #expect(source.survival == (writesAgain ? .unconfirmed : .replicated) && source.confirmedCount == 0)
    }

    @Test("Writes survive as many crashes as they had replicas, counted from their latest confirmation")
    func crashes() throws {
        func after(_ crashCount: Int) -> Ownership {
            Ownership(table: .empty, localIndex: nil, addresses: [], outboxes: [], crashCount: crashCount)
        }
        var trail = WriteTrail(at: node.replica)
        trail.note([written(at: 10, by: gone)])
        trail.confirm(try #require(trail.unconfirmed(atCrashCount: 3).first), count: 1, under: after(3))
        #expect(trail.unconfirmed(atCrashCount: 3).isEmpty)

        let first = try #require(trail.unconfirmed(atCrashCount: 4).first)
        trail.confirm(first, count: 1, under: after(4))
        let second = try #require(trail.unconfirmed(atCrashCount: 5).first)

        #expect([4, 5].map { first.source(under: after($0)).survival } == [.replicated, .doubtful])
        #expect([5, 6].map { second.source(under: after($0)).survival } == [.replicated, .doubtful])
    }

    @Test(
        "This node is a source if it has accepted writes while the connection sent commands",
        arguments: [(1, 0), (2, 1)] as [(UInt64, Int)])
    func localWrites(commandNumber: UInt64, sourceCount: Int) {
        var trail = WriteTrail(at: node.replica)

        node.connect(isDirect: true).command("SET key value")

        #expect(wait(&trail, asCommand: commandNumber).count == sourceCount)
    }
}
