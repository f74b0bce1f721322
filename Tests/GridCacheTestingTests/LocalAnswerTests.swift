import GridCache
import GridCacheTesting
import Testing

// Serialized, because a test may block a thread of the cooperative pool.
@Suite("What a loader answers from this member's memory", .timeLimit(.minutes(5)), .serialized)
struct LocalAnswerTests {
    @Test("A stale value does not wait for its paused primary", arguments: [false, true], [false, true])
    func staleValue(isSoft: Bool, isNearCopy: Bool) async throws {
        let rig = try ServiceRig()
        let owners = rig.cluster.owners(of: "n:k")
        let texts = rig.cluster.texts(at: isNearCopy ? 3 : owners[2]) {
            if isSoft {
                ($0.staleIfError, $0.softTimeout) = (.seconds(60), .milliseconds(100))
            } else {
                $0.staleWhileRevalidate = .seconds(60)
            }
        }
        try await texts.set("k", to: "old", expiring: .after(.seconds(2)))
        for _ in 0..<21 {
            _ = try await texts.get("k")
            rig.cluster.advance(by: .milliseconds(100))
        }
        rig.cluster[owners[0]].pause(for: .milliseconds(1_500))

        let value = try await rig.result(within: .milliseconds(isSoft ? 100 : 0)) {
            try await texts.get("k") { rig.load("new") }
        }

        #expect(value == "old")
        for _ in 0..<2 { await texts.waitForLoads() }
        rig.cluster.advance(by: .seconds(2))
        #expect(try await texts.get("k") == "new")
        #expect(rig.loadCount == 1 && texts.statistics.staleHitCount == 1)
    }

    @Test("A soft timeout leaves a prompt load its result")
    func promptLoad() async throws {
        let rig = try ServiceRig()
        let texts = rig.cluster.texts(at: 0) {
            ($0.staleIfError, $0.softTimeout) = (.seconds(60), .milliseconds(100))
        }
        try await texts.set("k", to: "old", expiring: .after(.seconds(1)))
        rig.cluster.advance(by: .seconds(2))

        #expect(try await texts.get("k") { "new" } == "new")
    }

    @Test(
        "A cached nil takes no round trip, and ends with a write or its time", arguments: 0..<4,
        [false, true])
    func absence(member: Int, isWritten: Bool) async throws {
        let rig = try ServiceRig()
        let texts = rig.cluster.texts(at: member) { $0.negativeTimeToLive = .seconds(10) }
        for _ in 0..<5 {
            _ = try await texts.get("k") { () -> String? in nil }
            rig.cluster.advance(by: .milliseconds(50))
        }

        let (result, time) = await rig.timed { try await texts.get("k") { () -> String? in "early" } }

        #expect(try result.get() == nil && time == .zero)
        #expect(try await texts.get("k") == nil)
        #expect(try await rig.cluster[member].cache.get("n:k") == nil)
        if isWritten { try await rig.cluster.texts(at: 1).set("k", to: "new") }
        rig.cluster.advance(by: isWritten ? .milliseconds(50) : .seconds(10))
        #expect(try await texts.get("k") { () -> String? in isWritten ? nil : "new" } == "new")
    }
}
