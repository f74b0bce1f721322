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
    private static let appending = ScriptRunner { input, _ in
        let held: FoundEntry? = if case .found(let entry) = input.entries[0] { entry } else { nil }
        let value = (held?.value ?? []) + input.script
        return ScriptRunner.Output(
            requiring: [.init(key: input.keys[0], version: held?.version)],
            changes: [(0, EntryUpdate(key: input.keys[0], value: .store(value)))], result: value)
    }

    private let cluster = PlaneCluster()
    private let key: [UInt8]

    init() {
        key = cluster.key(ownedBy: [0, 1])
        cluster.warmUp()
        for replica in cluster.replicas { replica.clients.scriptRunner = Self.appending }
    }

    private var request: CacheRequest {
        .transaction(SlotTransaction(running: bytes("x"), on: [key], isReadOnly: false), concern: .one)
    }

    private func result(of answer: CacheAnswer?) -> String? {
        if case .decided(let steps) = answer {
            steps == nil ? "declined" : cluster.text(steps?.last)
        } else {
            cluster.text(answer)
        }
    }

    @Test("The primary runs a script, and an entry node that owns the key holds the result when it is told")
    func ownWrite() {
        cluster.wire.stations[0].onEffects = nil
        cluster.replicas[1].clients.scriptRunner = nil

        #expect(result(of: cluster.ask(request, at: 1)) == "x")
        #expect([0, 1].map { cluster.held(key, at: $0) } == ["x", "x"])
    }

    @Test("A script sees what its primary has evicted and another owner has not")
    func evicted() {
        for owner in 0..<2 { cluster.plant("old", key, at: owner, age: .seconds(5)) }
        cluster.evict(key, at: 0)

        #expect(result(of: cluster.wait(for: request, at: 2)?.answer) == "oldx")
    }

    @Test(
        "A primary without an interpreter declines, and so does one of an older release",
        arguments: [false, true])
    func declined(isOlder: Bool) {
        let cluster = PlaneCluster(legacy: isOlder ? [0] : [])

        #expect(result(of: cluster.wait(for: request, at: 2)?.answer) == "declined")
        #expect(cluster.held(key, at: 0) == nil)
    }

    @Test("A script takes effect once, however long its primary is silent", arguments: [30, 100, 400, 2_000])
    func silence(milliseconds: Int) {
        cluster.wire.stations[0].isDeaf = true
        let operation = cluster.begin(request, at: 2)

        cluster.wire.advance(by: .milliseconds(milliseconds))
        cluster.wire.undeafen(0)
        cluster.wire.advance(by: .seconds(2))

        #expect(result(of: cluster.answer(to: operation, at: 2)) == "x")
        #expect([0, 1].map { cluster.held(key, at: $0) } == ["x", "x"])
    }

    @Test("A script whose answer is lost does not run again")
    func lostAnswer() {
        cluster.wire.stations[2].isDeaf = true
        let operation = cluster.begin(request, at: 2)
        cluster.wire.cut(0)
        cluster.wire.undeafen(2)

        cluster.wire.advance(by: .seconds(1))

        let timeout = OperationFailure.timedOut(answered: 0, required: 1, silent: [identity(0).node])
        #expect(cluster.answer(to: operation, at: 2) == .failed(timeout))
        #expect(cluster.held(key, at: 0) == "x")
    }
}
