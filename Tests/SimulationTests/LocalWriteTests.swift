import GridDeterminism
import GridReplication
import GridVersioning
import Testing

@testable import GridSimulatedCluster
@testable import GridSimulator

@Suite("Reading back writes of concern local")
struct LocalWriteTests {
    /// Requests about one key on a healthy cluster, one after the other.
    private struct Script {
        private var writes = LocalWrites()
        private var point = KeyEvent.Point(tick: 0, time: .zero + .seconds(10))

        mutating func change(_ value: EntryUpdate.ValueChange, as number: UInt64?, node: Int = 0) {
            let update = EntryUpdate(key: [1], condition: number == nil ? .ifPresent : .always, value: value)
            let call = ClientCall.request(.update(update, concern: .local), keys: [0])
            writes.begin(call)
            let span = advance()..<advance()
            writes.end(
                call, with: .answer(.updated(UpdateResult(version: number.map(Self.version)))), at: node,
                during: span, ceiling: WallTime(milliseconds: 1))
        }

        /// Whether a read may find this version, or nothing.
        mutating func mayRead(_ number: UInt64?, node: Int = 0) -> Bool {
            let entry = number.map { FoundEntry(value: [], version: Self.version($0), expiry: nil) }
            let read = KeyEvent(action: .read(entry, .lagging), node: node, begin: advance(), end: advance())
            return !writes.binds(node, at: read.begin, FaultWindows(lastStart: .zero))
                || writes.judge(read) == Verdict(.ownWrites)
        }

        private mutating func advance() -> KeyEvent.Point {
            point.tick += 1
            return point
        }

        private static func version(_ number: UInt64) -> Version {
            Version(timestamp: HybridTimestamp(packed: number), origin: OriginTag(rawValue: 1))
        }
    }

    @Test("The writer's node reads that version or a later one, and other nodes may lag")
    func write() {
        var script = Script()
        script.change(.store([1]), as: 5)

        #expect([4, 5, 6, nil].map { script.mayRead($0) } == [false, true, true, false])
        #expect([4, nil].map { script.mayRead($0, node: 1) } == [true, true])
    }

    @Test("Only a delete with a later version explains a miss", arguments: [(4, false), (6, true)])
    func miss(version: UInt64, isRight: Bool) {
        var script = Script()
        script.change(.delete, as: version, node: 1)
        script.change(.store([1]), as: 5)

        #expect([nil].map { script.mayRead($0) } == [isRight])
    }

    @Test("A delete ends the node's earlier write, even if it found nothing", arguments: [6, nil])
    func delete(version: UInt64?) {
        var script = Script()
        script.change(.store([1]), as: 5)
        script.change(.delete, as: version)

        #expect([5, 7, nil].map { script.mayRead($0) } == [false, true, true])
    }
}
