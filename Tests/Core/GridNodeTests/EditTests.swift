import GridDeterminism
import GridIdentity
import GridReplication
import GridStore
import Testing

@testable import GridNode

@Suite("Edits and conditions")
struct EditTests {
    let replica = makeReplica(0)
    let start = WallTime(milliseconds: 1_000_000_000_000)
    let key = bytes("key")

    init() {
        replica.publish(makeOwnership(local: 0, count: 1))
        replica.slots.settle(SlotSet([KeySlot(of: key.span)]))
    }

    private func decide(_ update: EntryUpdate, at wall: WallTime? = nil) throws -> UpdateResult {
        try replica.decide(update, at: wall ?? start)
    }

    private func edit(
        _ edit: ValueEdit, expiry: EntryUpdate.ExpiryChange = .keep, at wall: WallTime? = nil
    ) throws -> ValueEdit.Outcome? {
        try decide(EntryUpdate(key: key, value: .edit(edit), expiry: expiry), at: wall).edit
    }

    private func set(_ value: String, expiry: WallTime? = nil) throws {
        let change = expiry.map { EntryUpdate.ExpiryChange.at($0) } ?? .never
        _ = try replica.accept(EntryUpdate(key: key, value: .store(bytes(value)), expiry: change), at: start)
    }

    private var value: String? {
        guard case .found(let entry) = replica.localAnswer(forKey: key.span, at: start) else { return nil }
        return String(decoding: entry.value, as: UTF8.self)
    }

    private var held: EntryMetadata? { replica.store.metadata(forKey: key.span, in: KeySlot(of: key.span)) }
    private var expiry: WallTime? { held?.expiry }

    @Test("An integer is added to what the value spells, and to 0 without one")
    func add() throws {
        #expect(try edit(.add(5)) == .number(5))
        #expect(try edit(.add(-7)) == .number(-2))
        #expect(value == "-2")
    }

    @Test("What is no integer, or would exceed 64 bits, stays as it is and gets no new version")
    func refusedAddition() throws {
        try set("9223372036854775807")
        #expect(try decide(EntryUpdate(key: key, value: .edit(.add(1)))) == UpdateResult(edit: .overflow))
        #expect(value == "9223372036854775807")
        try set("seven")
        #expect(try decide(EntryUpdate(key: key, value: .edit(.add(1)))) == UpdateResult(edit: .notAnInteger))
        #expect(value == "seven")
    }

    @Test("A value that is edited keeps its expiry; a new one gets the one that is meant for it")
    func expiryOfEdits() throws {
        #expect(try edit(.add(1), expiry: .keepOrBegin(at: start + .seconds(5))) == .number(1))
        #expect(expiry == start + .seconds(5))
        #expect(try edit(.add(1), expiry: .keepOrBegin(at: start + .seconds(9))) == .number(2))
        #expect(expiry == start + .seconds(5))
        #expect(try edit(.add(1), at: start + .seconds(5)) == .number(1))
        #expect(expiry == nil)
    }

    @Test("Bytes are appended, or put over a part of the value, with zeros in a gap")
    func bytesOfEdits() throws {
        #expect(try edit(.append(bytes("ab"))) == .number(2))
        #expect(try edit(.append(bytes("cd"))) == .number(4))
        #expect(try edit(.overwrite(bytes("xy"), offset: 1)) == .number(4))
        #expect(value == "axyd")
        #expect(try edit(.overwrite(bytes("!"), offset: 5)) == .number(6))
        #expect(value == "axyd\0!")
    }

    @Test("An edit that would make a value longer than the limit changes nothing and takes no memory")
    func tooLong() throws {
        try set("a")
        let offset = Int(UInt32.max)
        #expect(try edit(.overwrite(bytes("b"), offset: offset)) == .tooLong(byteCount: offset + 1))
        #expect(try edit(.overwrite(bytes("b"), offset: .max)) == .tooLong(byteCount: .max))
        #expect(value == "a")
    }

    @Test("A version that is not there any more changes nothing")
    func ifVersion() throws {
        try set("first")
        let first = try #require(held?.version)
        let update = EntryUpdate(key: key, condition: .ifVersion(first), value: .store(bytes("second")))

        #expect(try decide(update).isApplied)
        #expect(try !decide(update).isApplied)
        #expect(value == "second")
        let deletion = EntryUpdate(key: key, condition: .ifVersion(first), value: .delete)
        #expect(try !decide(deletion).isApplied)
        #expect(value == "second")
    }

    @Test(
        "An expiry is changed when the present one is as the condition says; none is later than any",
        arguments: [
            (EntryUpdate.ExpiryCondition.absent, [true, false, false]),
            (.present, [false, true, true]),
            (.earlier, [false, true, false]),
            (.later, [true, false, true]),
            (.presentAndLater, [false, false, true]),
        ])
    func expiryConditions(condition: EntryUpdate.ExpiryCondition, expected: [Bool]) throws {
        let new = start + .seconds(10)
        let update = EntryUpdate(key: key, condition: .ifExpiry(condition), value: .keep, expiry: .at(new))

        #expect(try !decide(update).isApplied)
        for (present, isApplied) in zip([nil, start + .seconds(5), start + .seconds(15)], expected) {
            try set("v", expiry: present)
            #expect(try decide(update).isApplied == isApplied, "\(condition) and \(present as Any)")
        }
    }
}
