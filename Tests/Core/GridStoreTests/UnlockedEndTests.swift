import GridDeterminism
import GridStore
import GridVersioning
import Testing

@Suite("What ends a value without the lock of its shard")
struct UnlockedEndTests {
    enum Look: CaseIterable { case read, peerRead, update, transaction, operation }

    private let key = bytes("key")
    private let store = makeStore()

    @Test(
        "A value that one has found expired is neither served nor renewed by another",
        arguments: Look.allCases)
    func staysExpired(look: Look) throws {
        let (before, after) = (start + .milliseconds(9), start + .milliseconds(10))
        try store.put([1], key, version(1), expiry: after)

        switch look {
        case .read: _ = store.get(key, at: after)
        case .peerRead: store.visitStoredEntry(forKey: key.span, in: slot(of: key), readAt: after) { _, _ in }
        case .update: try update(at: after) { _ in .none }
        case .transaction:
            _ = JointUpdate(of: store).make([PlannedUpdate(key: key)], at: after) { _, _, _ in .none }
        case .operation: try store.operate(.listing(.set), key, at: after)
        }
        try update(at: before) { $0 ? .changeExpiry(version: version(2), expiry: nil) : .none }

        #expect(store.get(key, at: before) == nil)
        #expect(store.statistics.expirationCount == 1)
        store.checkInvariants()
    }

    @Test(
        "An edit of a value whose tag is invalidated during the decision is invalidated with it",
        arguments: [false, true])
    func invalidatedMeanwhile(isTogether: Bool) throws {
        let (name, labelled) = (bytes("tag"), LabelledEntries(of: store))
        let tag = TagID(tag: name.span)
        let operand = EntryLabel(tags: [tag]).bytes + bytes("5")
        let fingerprint = store.fingerprint(of: key.span)
        try labelled.update(forKey: key.span, fingerprint, at: start, operand: operand.span, seesKept: false)
        { _, _ in
            .store(version: version(1), expiry: nil)
        }
        func increment() -> EntryChange {
            labelled.fences.raise(TagFences.Fence(tag: tag.rawValue, stamp: version(2).timestamp))
            return .number(6, version: version(3), expiry: nil)
        }

        if isTogether {
            _ = JointUpdate(of: store).make([PlannedUpdate(key: key)], at: start) { _, _, _ in increment() }
        } else {
            try update(at: start) { _ in increment() }
        }

        #expect(store.get(key) == nil)
    }

    private func update(at now: WallTime, _ decide: (_ isLive: Bool) -> EntryChange) throws {
        _ = try store.update(forKey: key.span, store.fingerprint(of: key.span), at: now, newValue: Span()) {
            decide($1 != nil)
        }
    }
}
