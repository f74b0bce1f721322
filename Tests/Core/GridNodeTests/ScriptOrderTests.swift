import GridCollections
import GridDeterminism
import GridIdentity
import GridLink
import GridReplication
import GridStore
import Testing

@testable import GridNode

@Suite("Data planes: scripts")
struct ScriptOrderTests {
    /// Appends the script to the value of its first key, and answers with the result.
    private static let appending = ScriptRunner { script, input, _ in
        let held: FoundEntry? = if case .found(let entry) = input.entries[0] { entry } else { nil }
        let value = (held?.value ?? []) + [UInt8](copying: script)
        return ScriptRunner.Output(
            requiring: [.init(key: input.keys[0], version: held?.version)],
            changes: [.init(index: 0, update: EntryUpdate(key: input.keys[0], value: .store(value)))],
            result: value)
    }

    private let cluster = PlaneCluster()
    private let key: [UInt8]

    init() {
        key = cluster.key(ownedBy: [0, 1])
        cluster.warmUp()
        for replica in cluster.replicas { replica.clients.scriptRunner = Self.appending }
    }

    /// Begins the script as a pipeline does, or as an order of its own.
    private func begin(isBatched: Bool, at number: Int, in cluster: PlaneCluster? = nil) -> BegunOperation {
        let (cluster, key, script) = (cluster ?? self.cluster, key, bytes("x"))
        let action = KeyRequest.Action.script(isReadOnly: false, .one)
        guard isBatched else {
            return cluster.begin(CacheRequest(action, key: key, operand: script), at: number)
        }
        let (id, request) = (
            OperationID(rawValue: 1 << 40),
            KeyRequest(action, cluster.replicas[number].fingerprint(of: key.span))
        )
        cluster.wire.run(number) {
            $0.begin(request, key: key.span, operand: script.span, named: id, at: $1, into: &$2)
        }
        return .pending(id)
    }

    private func result(isBatched: Bool, at number: Int, in cluster: PlaneCluster? = nil) -> String? {
        let (operation, cluster) = (
            begin(isBatched: isBatched, at: number, in: cluster), cluster ?? self.cluster
        )
        cluster.wire.advance(by: .milliseconds(100))
        return result(of: cluster.answer(to: operation, at: number))
    }

    private func result(of answer: CacheAnswer?) -> String? {
        if case .decided(let steps) = answer {
            steps == nil ? "declined" : cluster.text(steps?.last)
        } else {
            cluster.text(answer)
        }
    }

    @Test(
        "The primary runs a script, and an entry node that owns the key holds the result when it is told",
        arguments: [false, true])
    func ownWrite(isBatched: Bool) {
        cluster.wire.stations[0].onEffects = nil
        cluster.replicas[1].clients.scriptRunner = nil

        #expect(result(of: cluster.answer(to: begin(isBatched: isBatched, at: 1), at: 1)) == "x")
        #expect([0, 1].map { cluster.held(key, at: $0) } == ["x", "x"])
    }

    @Test("A script sees what its primary has evicted and another owner has not", arguments: [false, true])
    func evicted(isBatched: Bool) {
        for owner in 0..<2 { cluster.plant("old", key, at: owner, age: .seconds(5)) }
        cluster.evict(key, at: 0)

        #expect(result(isBatched: isBatched, at: 2) == "oldx")
    }

    @Test(
        "A primary without an interpreter declines", arguments: [false, true])
    func declined(isBatched: Bool) {
        let cluster = PlaneCluster()

        #expect(result(isBatched: isBatched, at: 2, in: cluster) == "declined")
        #expect(cluster.held(key, at: 0) == nil)
    }

    @Test(
        "A script takes effect once, however long its primary is silent", arguments: [30, 100, 400, 2_000],
        [false, true])
    func silence(milliseconds: Int, isBatched: Bool) {
        cluster.wire.stations[0].isDeaf = true
        let operation = begin(isBatched: isBatched, at: 2)

        cluster.wire.advance(by: .milliseconds(milliseconds))
        cluster.wire.undeafen(0)
        cluster.wire.advance(by: .seconds(2))

        #expect(result(of: cluster.answer(to: operation, at: 2)) == "x")
        #expect([0, 1].map { cluster.held(key, at: $0) } == ["x", "x"])
    }

    @Test("A script whose answer is lost does not run again", arguments: [false, true])
    func lostAnswer(isBatched: Bool) {
        cluster.wire.stations[2].isDeaf = true
        let operation = begin(isBatched: isBatched, at: 2)
        cluster.wire.cut(0)
        cluster.wire.undeafen(2)

        cluster.wire.advance(by: .seconds(1))

        let timeout = OperationFailure.timedOut(answered: 0, required: 1, silent: [identity(0).node])
        #expect(cluster.answer(to: operation, at: 2) == .failed(timeout))
        #expect(cluster.held(key, at: 0) == "x")
    }
}
