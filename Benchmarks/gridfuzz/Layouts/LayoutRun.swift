import GridDeterminism
import GridIdentity
import GridReplication
import GridStore
import GridVersioning

/// Takes collections, bitmaps and strings at two owners across the sizes at which their layout or their allocation changes.
///
/// The input chooses the stores, and then one step after the other. Each step is compared with a model.
struct LayoutRun {
    private enum Step: CaseIterable {
        case editHash, editCollection, tryEdit, copy, draw, editTogether
        case store, splice, editBits, expireKey, delete
        case wait, readAhead, sweep, forgetRemovals, fill, changeLimit, send
    }

    /// The memory limit and the largest value: pages of 4, 16 and 64 KiB, and values that get a mapping of their own.
    private static let sizes = [
        (256 << 10, 64 << 10), (256 << 10, 64 << 10), (1 << 20, 256 << 10), (8 << 20, 1 << 20),
        (32 << 20, 16 << 20),
    ]
    private static let keys = ["a", "b", "c"].map { Array($0.utf8) }

    private var choices: FuzzChoices
    private let owners: [ModelOwner]
    private let thresholds: [Int]
    private var now = WallTime(milliseconds: 1_700_000_000_000)
    private var stamp = HybridTimestamp.zero
    /// How many more bytes the steps may handle, which keeps a run short.
    private var budget: Int
    private var fillerCount = 0

    init(_ input: [UInt8]) {
        choices = FuzzChoices(input)
        let (memory, largest) = choices.one(of: Self.sizes)
        var configuration = StoreConfiguration(
            shardCount: 1, memoryLimitInBytes: memory, maximumValueByteCount: largest,
            tombstoneGracePeriod: .seconds(60), hashSeed: 7)
        configuration.evictionPolicy = choices.one(of: [.standard, .standard, .volatileLRU, .noEviction])
        owners = [ModelOwner(configuration), ModelOwner(configuration)]
        // Lengths of two and three bytes; the flat and the paged form; the largest size class; an edit in place; an entry that is
        // freed before it is replaced; a mapping of its own; the limit.
        thresholds = [
            0, 128, 16 << 10, 512, 1_024, 1_024, 4 << 10, 64 << 10, memory / 32, 8 << 20, largest / 2,
            largest,
        ]
        .filter { $0 <= largest }
        budget = max(2 * memory, 2 << 20)
    }

    mutating func run() {
        for _ in 0..<200 where !choices.isAtEnd && budget > 0 {
            let (step, key) = (choices.one(of: Step.allCases), choices.one(of: Self.keys))
            let owner = owners[choices.number(below: 4) == 3 ? 1 : 0]
            // Copies of one version agree only from its time on: a merge ignores the fields that had expired by then.
            now = max(now, HybridTimestamp(packed: stamp.packed + 256).wall)
            take(step, on: key, at: owner)
            owner.check(key, at: now)
            budget -= (owner.expected(key, at: now)?.count ?? 0) * 64
        }
        for owner in owners {
            for key in Self.keys { owner.check(key, at: now) }
            owner.store.checkInvariants()
        }
    }

    private mutating func take(_ step: Step, on key: [UInt8], at owner: ModelOwner) {
        let (store, held) = (owner.store, owner.expected(key, at: now))
        switch step {
        case .editHash: edit(.hash, key, owner)
        case .editCollection: edit(held?.kind ?? choices.one(of: CollectionKind.allCases), key, owner)
        case .tryEdit: tryEdit(held?.kind ?? .hash, key, owner)
        case .copy: copy(key, to: choices.one(of: Self.keys), owner)
        case .draw: draw(from: held, key, owner)
        case .editTogether: editTogether(key, choices.one(of: Self.keys), owner)
        case .store, .splice, .editBits: editString(step, held, key, owner)
        case .expireKey, .delete: end(held, isDeleted: step == .delete, key, owner)
        case .wait: now = now + .milliseconds(choices.one(of: [1, 999, 1_000, 5_000, 61_000]))
        case .readAhead:
            // A read by a wrong clock changes no hash, unless its key expires.
            if held?.kind == .hash, held?.expiry == nil { _ = owner.found(key, at: now + .seconds(7_200)) }
        case .sweep:
            let entryCount = choices.one(of: [1, 512])
            for _ in 0..<choices.one(of: [1, 3, 100]) { _ = store.sweep(budget: entryCount, at: now) }
        case .forgetRemovals: CollectionEntries(of: store).forgetRemovals(upTo: stamp, in: .all)
        case .fill: fill(owner)
        case .changeLimit:
            _ = store.setMemoryLimit(
                store.configuration.memoryLimitInBytes / 4 * choices.one(of: [3, 4, 8]), at: now)
        case .send: owners[owner === owners[0] ? 1 : 0].receive(key, from: owner, at: now)
        }
    }

    /// A merge moves a version one step ahead, which the next one has to exceed.
    private mutating func nextVersion(of owner: ModelOwner) -> Version {
        stamp = HybridTimestamp(
            packed: max(stamp.packed + 256, HybridTimestamp(wall: now, counter: 0).packed))
        return Version(timestamp: stamp, origin: OriginTag(rawValue: owner === owners[0] ? 1 : 2))
    }

    // MARK: Collections

    private mutating func nextEdit(_ kind: CollectionKind) -> CollectionEdit {
        let edit = CollectionEdit(kind, &choices, thresholds: thresholds, at: now)
        budget -= edit.byteCount
        return edit
    }

    private mutating func edit(_ kind: CollectionKind, _ key: [UInt8], _ owner: ModelOwner) {
        var (edit, entry) = (nextEdit(kind), owner.expected(key, at: now) ?? ModelEntry(kind))
        guard owner.operate(edit.operation, key, as: nextVersion(of: owner), at: now)?.status == .done else {
            return
        }
        edit.apply(to: &entry)
        owner.expect(entry, under: key)
    }

    private mutating func tryEdit(_ kind: CollectionKind, _ key: [UInt8], _ owner: ModelOwner) {
        let trial = CollectionOperation(.trial, of: kind).appending([], nextEdit(kind).operation.bytes)
        _ = owner.operate(trial, key, as: nil, at: now)
    }

    private mutating func copy(_ source: [UInt8], to target: [UInt8], _ owner: ModelOwner) {
        guard var entry = owner.expected(source, at: now), let kind = entry.kind,
            let flat = owner.sent(source, .whole)?.bytes
        else { return }
        budget -= flat.count
        entry.expiry = owner.expected(target, at: now)?.expiry
        let replacement = CollectionOperation(.replace, of: kind).appending(flat)
        if owner.operate(replacement, target, as: nextVersion(of: owner), at: now)?.status == .done {
            owner.expect(entry, under: target)
        }
    }

    private mutating func draw(from held: ModelEntry?, _ key: [UInt8], _ owner: ModelOwner) {
        guard let held, let kind = held.kind, kind != .list else { return }
        let wanted = choices.one(of: [1, 2, -3, 100])
        let draw = CollectionOperation(.draw, of: kind, first: Int64(wanted), second: Int64(choices.byte()))
        guard let result = owner.operate(draw, key, as: nil, at: now), result.status == .done else { return }
        let drawn = result.copiedItems
        precondition(
            drawn.count == (wanted < 0 ? -wanted : min(wanted, held.count)), "\(drawn.count) were drawn")
        precondition(drawn.allSatisfy { held.members[$0] != nil }, "an absent member was drawn")
    }

    /// Edits one hash and reads another key under one lock, which restores the second if the first evicts it.
    private mutating func editTogether(_ key: [UInt8], _ other: [UInt8], _ owner: ModelOwner) {
        let (edit, version) = (nextEdit(.hash), nextVersion(of: owner))
        var (entry, isDone) = (owner.expected(key, at: now) ?? ModelEntry(.hash), false)
        let updates = [
            PlannedUpdate(key: key, newValue: edit.operation.bytes, labelUse: .operates),
            PlannedUpdate(key: other),
        ]
        // Admission is the caller's duty here, so a store that cannot evict would exceed its limit.
        guard entry.kind == .hash, owner.store.evictionScope == .allKeys else { return }
        _ = JointUpdate(of: owner.store).make(
            updates, at: now, hearing: { isDone = $0.result.status == .done }
        ) {
            index, _, _ in
            index == 0 ? .operate(CollectionChange(version: version, expiry: entry.expiry)) : .none
        }
        edit.apply(to: &entry)
        if isDone { owner.expect(entry, under: key) }
    }

    // MARK: Strings and keys

    private mutating func editString(_ step: Step, _ held: ModelEntry?, _ key: [UInt8], _ owner: ModelOwner) {
        guard step == .store || held?.kind == nil else { return }
        var entry = step == .store ? ModelEntry(nil) : held ?? ModelEntry(nil)
        let (size, version) = (choices.byteCount(near: thresholds), nextVersion(of: owner))
        budget -= size + entry.string.count
        var pieces = [ValuePiece(noise(byteCount: size), at: choices.one(of: [entry.string.count, 0, size]))]
        if step == .editBits, var field = BitField(width: 8, isSigned: false, at: UInt32(size * 8 + 3)) {
            (field.operation, field.amount) = (.add, 1)
            let string = entry.string
            pieces = BitEdit([field]).apply(to: string.span).pieces
        }
        pieces.splice(into: &entry.string)
        let isStored = owner.update(key, to: step == .store ? entry.string : [], at: now) { _, _ in
            step == .store
                ? .store(version: version, expiry: nil)
                : .splice(pieces, version: version, expiry: entry.expiry)
        }
        if isStored { owner.expect(entry, under: key) }
    }

    private mutating func end(_ held: ModelEntry?, isDeleted: Bool, _ key: [UInt8], _ owner: ModelOwner) {
        var entry = isDeleted ? nil : held
        entry?.expiry = choices.one(of: [now + .seconds(1), now + .seconds(100), nil])
        let version = nextVersion(of: owner)
        let isStored = owner.update(key, to: [], at: now) { _, value in
            precondition((value != nil) == (held != nil), "a write does not see what a read sees")
            return isDeleted
                ? .delete(version: version) : .changeExpiry(version: version, expiry: entry?.expiry)
        }
        if isStored { owner.expect(entry, under: key) }
    }

    /// Writes other keys, so that the store has to evict and to move entries; it spares hashes unless there are many.
    private mutating func fill(_ owner: ModelOwner) {
        let value = noise(byteCount: choices.byteCount(near: thresholds))
        let (count, areHashes) = (choices.one(of: [1, 16, 300]), choices.one(of: [false, true]))
        let addition = CollectionOperation(.put, of: .hash).appending([0], value)
        for _ in 0..<count where budget > 0 {
            let (key, version) = (Array("filler \(fillerCount)".utf8), nextVersion(of: owner))
            (fillerCount, budget) = (fillerCount + 1, budget - value.count - 64)
            if areHashes {
                _ = owner.operate(addition, key, as: version, at: now)
            } else {
                _ = owner.update(key, to: value, at: now) { _, _ in .store(version: version, expiry: nil) }
            }
        }
    }

    /// Bytes that repeat after a period, which decides whether they can be compressed.
    private mutating func noise(byteCount: Int) -> [UInt8] {
        var random = SeededRandom(seed: UInt64(choices.byte()))
        let period = min(byteCount, choices.one(of: [66_000, 66_000, 8]))
        var bytes = (0..<period).map { _ in UInt8(truncatingIfNeeded: random.next()) }
        while bytes.count < byteCount { bytes += bytes.prefix(byteCount - bytes.count) }
        return bytes
    }
}
