import GridDeterminism
import GridStore
import GridVersioning
import Testing

@Suite("Patches of large collections")
struct CollectionPatchTests {
    private let key = bytes("key")
    private let primary = makeStore(shardCount: 1)
    private let other = makeStore(shardCount: 1)

    init() {
        for store in [primary, other] { CollectionEntries(of: store).note(hasPeers: true) }
    }

    /// Gives both stores a collection of 200 elements.
    private func fill(_ kind: CollectionKind) throws {
        try primary.operate(.adding(members(0..<200), to: kind), key, version(1))
        let whole = try #require(primary.sent(key))
        try other.merge(whole.stored, key, whole.metadata)
    }

    private func changes(since base: Version) throws -> SeenEntry {
        try #require(primary.sent(key, .changes(since: base)))
    }

    @Test("What is sent for random changes keeps a second store equal", arguments: CollectionKind.allCases)
    func random(kind: CollectionKind) throws {
        var (model, patchCount) = (CollectionModel(kind, seed: 3), 0)

        for number in 1...200 as ClosedRange<UInt64> {
            model.isGrowing = number <= 140
            let operation = model.nextStep().operation
            try primary.operate(operation, key, version(number))
            guard number.isMultiple(of: 2), let latest = primary.metadata(key)?.version,
                case let base = other.metadata(key)?.version, base != latest
            else { continue }
            let sent = try changes(since: base ?? version(0))
            if CollectionExtent.isPatch(sent.stored.span) { patchCount += 1 }

            try #require(try other.merge(sent.stored, key, sent.metadata) == .applied, "step \(number)")
            try #require(other.metadata(key) == primary.metadata(key), "step \(number)")
            guard number.isMultiple(of: 10) else { continue }
            try #require(try other.elements(key, of: kind) == primary.elements(key, of: kind))
        }

        #expect(patchCount > 20)
        other.checkInvariants()
    }

    @Test(
        "A collection that is made after a flush takes in nothing from before it, at an owner that has not heard of the flush",
        arguments: [CollectionKind.hash, .set, .sortedSet])
    func afterFlush(kind: CollectionKind) throws {
        try fill(kind)
        _ = primary.raise(FlushFences(flushing: nil, upTo: version(2).timestamp))
        try primary.operate(.adding(members([500]), to: kind), key, version(3))
        let sent = try #require(primary.sent(key))

        try other.merge(sent.stored, key, sent.metadata)

        #expect(try other.elements(key, of: kind).count == 1)
    }

    @Test("A patch has the size of its change, and applies once", arguments: CollectionKind.allCases)
    func small(kind: CollectionKind) throws {
        try fill(kind)
        try primary.operate(.adding(members([500]), to: kind), key, version(2), expiry: start + .seconds(9))
        let patch = try changes(since: version(1))

        #expect(patch.stored.count < 100)
        #expect(try other.merge(patch.stored, key, patch.metadata) == .applied)
        #expect(try other.merge(patch.stored, key, patch.metadata) == .alreadyHeld)
        #expect(try other.elements(key, of: kind) == primary.elements(key, of: kind))
        #expect(other.metadata(key)?.expiry == start + .seconds(9))
    }

    @Test(
        "A store that has missed a change, or holds nothing, lacks the base",
        arguments: CollectionKind.allCases)
    func gap(kind: CollectionKind) throws {
        try fill(kind)
        for number in 2...8 {
            try primary.operate(.adding(members([500 + number]), to: kind), key, version(UInt64(number)))
        }
        let (patch, before) = (try changes(since: version(7)), other.sent(key))

        #expect(try other.merge(patch.stored, key, patch.metadata) == .lacksBase)
        #expect(other.sent(key) == before)
        #expect(try makeStore().merge(patch.stored, key, patch.metadata) == .lacksBase)
    }

    @Test("Whoever is further behind than the journal reaches gets the whole collection")
    func beyondJournal() throws {
        try fill(.set)
        for number in 2...60 {
            try primary.operate(.adding(members([500 + number]), to: .set), key, version(UInt64(number)))
        }

        #expect(try changes(since: version(1)) == primary.sent(key))
    }

    @Test("A store passes on the patches that it has applied", arguments: CollectionKind.allCases)
    func passedOn(kind: CollectionKind) throws {
        try fill(kind)
        try primary.operate(.adding(members([500]), to: kind), key, version(2))
        let patch = try changes(since: version(1))

        try other.merge(patch.stored, key, patch.metadata)

        #expect(other.sent(key, .changes(since: version(1))) == patch)
    }

    @Test(
        "An older patch of a copy that has diverged asks for the whole, and one of an earlier version does not"
    )
    func diverged() throws {
        try fill(.set)
        try other.operate(.adding(members([501]), to: .set), key, version(3, origin: 2))
        let earlier = try #require(other.sent(key, .changes(since: version(1))))
        try other.operate(.adding(members([502]), to: .set), key, version(4, origin: 2))
        try primary.operate(.adding(members([500]), to: .set), key, version(2))
        let patch = try changes(since: version(1))

        #expect(try other.merge(patch.stored, key, patch.metadata) == .lacksBase)
        #expect(try other.merge(earlier.stored, key, earlier.metadata) == .superseded)
    }

    @Test("A patch that is cut short never leaves a part of its changes behind")
    func truncated() throws {
        try fill(.set)
        for number in 2...3 {
            try primary.operate(.adding(members([500 + number]), to: .set), key, version(UInt64(number)))
        }
        let patch = try changes(since: version(1))

        #expect(throws: StoreError.self) { try other.merge(patch.stored.dropLast(), key, patch.metadata) }

        #expect(other.metadata(key) == nil)
        other.checkInvariants()
    }
}
