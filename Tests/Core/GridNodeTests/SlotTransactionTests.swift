import GridDeterminism
import GridIdentity
import GridReplication
import GridStore
import GridVersioning
import Testing

@testable import GridNode

@Suite("Transactions")
struct SlotTransactionTests {
    private func key(_ name: String, in tag: [UInt8]) -> [UInt8] { bytes("{") + tag + bytes("}" + name) }

    private func store(_ value: String, _ key: [UInt8]) -> SlotTransaction.Step {
        .update(EntryUpdate(key: key, value: .store(bytes(value))))
    }

    private func add(_ difference: Int64, to key: [UInt8]) -> SlotTransaction.Step {
        .update(EntryUpdate(key: key, value: .edit(.add(difference)), expiry: .keep))
    }

    /// What came of each step: a value, the outcome of an edit, or what else there is to say.
    private func texts(_ answer: CacheAnswer?) -> [String]? {
        guard case .decided(let answers?) = answer else { return nil }
        return answers.map { answer in
            switch answer {
            case .found(let entry): String(decoding: entry.value, as: UTF8.self)
            case .missing: "missing"
            case .updated(let result):
                result.edit.map { "\($0)" } ?? (result.isApplied ? "applied" : "skipped")
            case .failed: "failed"
            case .decided: "decided"
            }
        }
    }

    @Test(
        "Whichever member is asked, the steps are taken in their order, and each sees those before",
        arguments: 0..<3)
    func steps(asked: Int) {
        let cluster = PlaneCluster()
        let tag = cluster.key(ownedBy: [1, 0])
        let (a, b) = (key("a", in: tag), key("b", in: tag))
        let transaction = SlotTransaction(steps: [
            .read(key: a), store("5", a), add(2, to: a), .read(key: a), store("x", b), add(1, to: b),
            .update(EntryUpdate(key: a, condition: .ifAbsent, value: .delete)),
        ])

        let answer = cluster.ask(.transaction(transaction, concern: .one), at: asked)

        #expect(
            texts(answer) == ["missing", "applied", "number(7)", "7", "applied", "notAnInteger", "skipped"])
        #expect([a, b].map { cluster.held($0, at: 1) } == ["7", "x"])
        cluster.wire.advance(by: .seconds(1))
        #expect([a, b].map { cluster.held($0, at: 0) } == ["7", "x"])
        #expect(cluster.leftovers == [0, 0, 0])
    }

    @Test("When a requirement does not hold, nothing is done")
    func requirements() throws {
        let cluster = PlaneCluster()
        let tag = cluster.key(ownedBy: [1, 0])
        let (a, b) = (key("a", in: tag), key("b", in: tag))
        _ = cluster.write("1", a, at: 1)
        let version = try #require(
            cluster.replicas[1].store.metadata(forKey: a.span, in: KeySlot(of: a.span))?.version)
        func isDone(_ requirements: [SlotTransaction.Requirement]) -> Bool {
            let transaction = SlotTransaction(requiring: requirements, steps: [store("2", b)])
            return texts(cluster.ask(.transaction(transaction, concern: .one), at: 2)) != nil
        }

        #expect(!isDone([.init(key: a, version: nil)]))
        #expect(!isDone([.init(key: a, version: version), .init(key: b, version: version)]))
        #expect(cluster.held(b, at: 1) == nil)
        #expect(isDone([.init(key: a, version: version), .init(key: b, version: nil)]))
        #expect(!isDone([.init(key: b, version: nil)]))
    }

    @Test("With the concern `all` it is answered when every owner holds every change", arguments: 0..<3)
    func confirmation(asked: Int) {
        let cluster = PlaneCluster()
        let tag = cluster.key(ownedBy: [1, 0])
        let keys = ["a", "b", "c"].map { key($0, in: tag) }

        let answer = cluster.ask(
            .transaction(SlotTransaction(steps: keys.map { store("v", $0) }), concern: .all), at: asked)

        #expect(texts(answer) == ["applied", "applied", "applied"])
        for key in keys { #expect([0, 1].map { cluster.held(key, at: $0) } == ["v", "v"]) }
        #expect(cluster.leftovers == [0, 0, 0])
    }

    @Test("An owner that is not settled asks the others about every key first")
    func unsettledOwner() {
        let cluster = PlaneCluster(isSynced: false)
        let tag = cluster.key(ownedBy: [1, 0])
        let (a, b) = (key("a", in: tag), key("b", in: tag))
        cluster.plant("1", a, at: 0)
        cluster.plant("2", b, at: 0)

        let transaction = SlotTransaction(steps: [add(10, to: a), add(10, to: b), .read(key: a)])

        #expect(
            texts(cluster.ask(.transaction(transaction, concern: .one), at: 2)) == [
                "number(11)", "number(12)", "11",
            ])
        cluster.wire.advance(by: .seconds(5))
        #expect(cluster.leftovers == [0, 0, 0])
    }

    @Test("A value that is too long fails alone")
    func tooLong() {
        let cluster = PlaneCluster()
        let tag = cluster.key(ownedBy: [1, 0])
        let (a, b) = (key("a", in: tag), key("b", in: tag))
        let long = EntryUpdate(key: a, value: .store([UInt8](repeating: 0, count: 17 << 20)))

        let answer = cluster.ask(
            .transaction(SlotTransaction(steps: [.update(long), store("v", b)]), concern: .one), at: 1)

        #expect(texts(answer) == ["failed", "applied"])
    }

    @Test("Keys of several slots are changed together by the first owner of all, if it is asked itself")
    func severalSlots() {
        let cluster = PlaneCluster()
        let (a, b) = (cluster.key(ownedBy: [1, 0], "a"), cluster.key(ownedBy: [1, 2], "b"))
        let transaction = SlotTransaction(
            requiring: [.init(key: b, version: nil)], steps: [store("5", a), add(2, to: b), .read(key: a)])

        #expect(transaction.slots == [a, b].map { KeySlot(of: $0.span) }.sorted())
        for other in [0, 2] {
            #expect(
                cluster.ask(.transaction(transaction, concern: .all), at: other) == .failed(.notReady))
        }
        #expect(cluster.held(a, at: 1) == nil)
        #expect(
            texts(cluster.ask(.transaction(transaction, concern: .all), at: 1)) == [
                "applied", "number(2)", "5",
            ])
        #expect([0, 1].map { cluster.held(a, at: $0) } == ["5", "5"])
        #expect([1, 2].map { cluster.held(b, at: $0) } == ["2", "2"])
        #expect(texts(cluster.ask(.transaction(transaction, concern: .all), at: 1)) == nil)
        #expect(cluster.leftovers == [0, 0, 0])
    }

    @Test("Nobody changes keys together that have different first owners", arguments: 0..<3)
    func severalOwners(asked: Int) {
        let cluster = PlaneCluster()
        let keys = [cluster.key(ownedBy: [1, 0]), cluster.key(ownedBy: [0, 1])]

        let answer = cluster.ask(
            .transaction(SlotTransaction(steps: keys.map { store("v", $0) }), concern: .one), at: asked)

        #expect(answer == .failed(.notReady))
        for key in keys { #expect((0..<3).allSatisfy { cluster.held(key, at: $0) == nil }) }
    }

    @Test("An owner that is not settled asks the owners of each slot about its keys")
    func unsettledSlots() {
        let cluster = PlaneCluster(isSynced: false)
        let (a, b) = (cluster.key(ownedBy: [1, 0], "a"), cluster.key(ownedBy: [1, 2], "b"))
        cluster.plant("1", a, at: 0)
        cluster.plant("2", b, at: 2)

        let transaction = SlotTransaction(steps: [add(10, to: a), add(10, to: b)])

        #expect(
            texts(cluster.ask(.transaction(transaction, concern: .one), at: 1)) == [
                "number(11)", "number(12)",
            ])
    }

    @Test("Only an answer that has to fit into a message is limited to about one value")
    func longAnswers() throws {
        let cluster = PlaneCluster()
        let key = cluster.key(ownedBy: [1, 0])
        _ = cluster.write(String(repeating: "x", count: 1 << 20), key, at: 1)

        let steps = [SlotTransaction.Step](repeating: .read(key: key), count: 20)
        let transaction = SlotTransaction(steps: steps)
        let answer = cluster.ask(.transaction(transaction, concern: .one), at: 1)
        let limited = try? TransactionExecutor(
            replica: cluster.replicas[1], executionGuard: .unordered, wall: cluster.wire.moment(of: 1).wall,
            maximumAnswerByteCount: 16 << 20
        ).execute(transaction).get()

        #expect(texts(answer)?.count { $0 == "failed" } == 0)
        #expect(texts(.decided(limited?.answers))?.count { $0 == "failed" } == 4)
    }
}
