import GridDeterminism
import GridIdentity
import GridReplication
import GridVersioning
import Testing

@testable import GridSimulatedCluster
@testable import GridSimulator

@Suite("Where versions come from")
struct ProvenanceTests {
    private static let origin = OriginTag(rawValue: 7)
    private static let floor = HybridTimestamp(wall: WallTime(milliseconds: 1_000), counter: 3)

    private static func version(_ milliseconds: UInt64, _ origin: OriginTag = origin) -> Version {
        Version(
            timestamp: HybridTimestamp(wall: WallTime(milliseconds: milliseconds), counter: 0), origin: origin
        )
    }

    private static func write(_ concern: WriteConcern) -> OperationRecord {
        var write = OperationRecord(
            number: 5, client: 0, member: 1, life: 1, kind: .write, key: 9,
            request: .update(EntryUpdate(key: [1], value: .store([1])), concern: concern), begunAt: .zero,
            versionFloor: floor)
        write.answeredAt = .zero
        return write
    }

    @Test("A local write carries the stamp of the process that accepted it, above what its clock had reached")
    func ownStamp() {
        func finding(_ version: Version) -> String? {
            ProvenanceChecker(writeTimeout: .seconds(1)).check(
                version, of: Self.write(.local), writtenBy: Self.origin)
        }

        #expect(finding(Self.version(1_001)) == nil)
        #expect(finding(Self.version(1_000))?.contains("operation 5") == true)
        #expect(finding(Self.version(1_001, OriginTag(rawValue: 8)))?.contains("did not assign") == true)
    }

    @Test("Any owner may stamp an ordered write, but not after it was acknowledged")
    func lateStamp() {
        var write = Self.write(.one)
        func finding(_ milliseconds: UInt64) -> String? {
            let version = Self.version(milliseconds, OriginTag(rawValue: 8))
            return ProvenanceChecker(writeTimeout: .seconds(1)).check(
                version, of: write, writtenBy: Self.origin)
        }
        #expect(finding(9_000) == nil)

        write.answer = .updated(UpdateResult(version: Self.version(1_200)))
        write.stampCeiling = WallTime(milliseconds: 1_300)
        #expect(finding(2_300) == nil)
        #expect(finding(2_301) != nil)

        write.isOrdered = true
        #expect(finding(1_300) == nil)
        #expect(finding(1_301)?.contains("after it was acknowledged") == true)
    }

    @Test("A node that holds a stamp which its clock has not reached is found")
    func clockBehind() {
        let checker = ClockChecker(memberCount: 2)

        #expect(checker.check(Self.version(1_000), heldBy: 1, latest: Self.floor) == nil)
        #expect(
            checker.check(Self.version(1_001), heldBy: 1, latest: Self.floor)?.contains("b holds") == true)
    }
}
