import GridCollections
import GridDeterminism
import GridIdentity
import GridStore
import GridVersioning

/// A store, and a model of what clients must find in it.
final class ModelOwner {
    let store: ShardedStore
    private var model: [[UInt8]: ModelEntry] = [:]
    private let evicted = Evictions()

    private final class Evictions: Sendable {
        let keys = Locked<Set<[UInt8]>>([])
    }

    init(_ configuration: StoreConfiguration) {
        store = ShardedStore(configuration)
        CollectionEntries(of: store).note(hasPeers: true)
        store.observeEntries { [evicted] event, key, _ in
            let key = [UInt8](copying: key)
            if event == .evicted { evicted.keys.withLock { _ = $0.insert(key) } }
        }
    }

    // MARK: The model

    /// What the key must hold; one that has been evicted is dropped from the model.
    func expected(_ key: [UInt8], at now: WallTime) -> ModelEntry? {
        // Making room for a new entry may evict the one that it replaces.
        if evicted.keys.withLock({ $0.remove(key) }) != nil, metadata(of: key) == nil { model[key] = nil }
        model[key] = model[key]?.remainder(at: now)
        return model[key]
    }

    func expect(_ entry: ModelEntry?, under key: [UInt8]) { model[key] = entry }

    /// Takes what the store holds as correct, after a change that the model cannot predict.
    func adopt(_ key: [UInt8], at now: WallTime) { model[key] = found(key, at: now) }

    func check(_ key: [UInt8], at now: WallTime) {
        Self.require(found(key, at: now), toBe: expected(key, at: now))
    }

    private static func require(_ found: ModelEntry?, toBe expected: ModelEntry?) {
        // A precondition would lose its message in an optimised build.
        guard found != expected else { return }
        fatalError("found \(found?.summary ?? "nothing") instead of \(expected?.summary ?? "nothing")")
    }

    // MARK: The store

    func metadata(of key: [UInt8]) -> EntryMetadata? {
        store.metadata(forKey: key.span, in: KeySlot(of: key.span))
    }

    /// What a client reads.
    func found(_ key: [UInt8], at now: WallTime) -> ModelEntry? {
        var found: ModelEntry?
        _ = store.visitEntry(forKey: key.span, store.fingerprint(of: key.span), at: now) { bytes, outline in
            found = ModelEntry(outline.kind)
            found?.string = [UInt8](copying: bytes)
            found?.expiry = outline.expiry
        }
        guard let kind = found?.kind else { return found }
        // A reply has the limit of a collection, which a merge may exceed.
        var copy = sent(key, .whole).flatMap { CollectionCopy(kind, flat: $0.bytes, at: now) }
        let listing = CollectionOperation.listing(of: kind, .withExpiries).bytes
        guard let result = copy?.carryOut(listing, limit: 1 << 30).result else {
            preconditionFailure("a collection cannot be read back")
        }
        var entry = ModelEntry(kind, listed: result)
        let count = operate(CollectionOperation(.count, of: kind), key, as: nil, at: now)?.number
        precondition(count == Int64(entry.count), "\(entry.count) elements are counted as \(count ?? -1)")
        entry.expiry = found?.expiry
        return entry
    }

    /// Carries out an operation as a primary does; `nil` if the key has another type, or there is no room.
    func operate(_ operation: CollectionOperation, _ key: [UInt8], as version: Version?, at now: WallTime)
        -> CollectionResult?
    {
        let report = try? CollectionEntries(of: store).operate(
            forKey: key.span, store.fingerprint(of: key.span), at: now, operand: operation.span,
            countsAsRead: false
        ) { head, held, isLive in
            guard !isLive || held?.collectionKind == head?.kind || head?.code == .replace else { return nil }
            return CollectionChange(version: version, expiry: isLive ? held?.expiry : nil)
        }
        return report?.result
    }

    /// Makes the change that `decide` returns; returns `false` if there is no room.
    func update(_ key: [UInt8], to value: [UInt8], at now: WallTime, _ decide: ShardedStore.EntryDecision)
        -> Bool
    {
        do {
            _ = try store.update(
                forKey: key.span, store.fingerprint(of: key.span), at: now, newValue: value.span,
                decide: decide)
            return true
        } catch {
            return false
        }
    }

    func sent(_ key: [UInt8], _ extent: CollectionExtent) -> (metadata: EntryMetadata, bytes: [UInt8])? {
        var form: (EntryMetadata, [UInt8])?
        store.visitStoredEntry(forKey: key.span, in: KeySlot(of: key.span), extent: extent) {
            form = ($0, [UInt8](copying: $1))
        }
        return form
    }

    /// Merges the entry of another owner, as a patch if that fits; requires that copies of one version agree.
    func receive(_ key: [UInt8], from source: ModelOwner, at now: WallTime) {
        for extent in [
            metadata(of: key).map { CollectionExtent.changes(since: $0.version) } ?? .whole, .whole,
        ] {
            guard let (metadata, bytes) = source.sent(key, extent) else { return }
            // An owner may have no room.
            let outcome = try? store.merge(
                bytes.span, forKey: key.span, in: KeySlot(of: key.span), metadata: metadata, at: now)
            if outcome != .lacksBase { break }
        }
        adopt(key, at: now)
        guard let version = metadata(of: key)?.version, version == source.metadata(of: key)?.version else {
            return
        }
        Self.require(model[key], toBe: source.expected(key, at: now))
    }
}
