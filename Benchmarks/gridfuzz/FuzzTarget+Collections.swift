import GridCollections
import GridDeterminism
import GridIdentity
import GridStore
import GridVersioning

/// Two owners of one collection, which is new for each input.
struct CollectionShelf {
    private static let key = Array("key".utf8)
    private static let now = Founder.now.wall

    private let stores = (0..<2).map { _ in ShardedStore(Founder.storeConfiguration) }
    /// A small and a large collection of each kind.
    private var samples: [(kind: CollectionKind, flat: [UInt8])] = []

    init() {
        for store in stores { CollectionEntries(of: store).note(hasPeers: true) }
        for kind in CollectionKind.allCases {
            samples += [3, 30].map { (kind, Self.flatForm(of: kind, count: $0)) }
        }
    }

    /// Carries out an operation on a small and a large collection of its kind, and requires that the other owner can follow.
    func operate(_ operand: Span<UInt8>) {
        guard let head = OperationHead(operand) else { return }
        for (kind, flat) in samples where kind == head.kind {
            for store in stores { reset(store, to: flat, kind) }
            let before = elements(in: stores[0])
            // An operation may find no room.
            guard let report = try? carryOut(operand, as: Self.version(2), in: stores[0]) else { continue }
            guard report.version != nil else {
                precondition(elements(in: stores[0]) == before, "a change has no version")
                continue
            }
            precondition(!head.isRead, "a read has changed a collection")
            let (metadata, stored) = sent(by: stores[0], .changes(since: Self.version(1)))
            _ = merge(stored.span, metadata, into: stores[1])
            precondition(elements(in: stores[0]) == elements(in: stores[1]), "the owners differ")
            stores[0].checkInvariants()
        }
    }

    /// Merges bytes as a collection, and requires that what is then held can be changed and passed on.
    ///
    /// The first byte chooses what is held before, the version, and whether the rest are the effects in a patch that fits.
    func merge(_ bytes: Span<UInt8>) {
        guard !bytes.isEmpty else { return }
        let (choice, rest) = (Int(bytes[0]), [UInt8](copying: bytes.extracting(1...)))
        let ((kind, flat), version) = (samples[choice % 8], Self.version(choice & 8 == 0 ? 2 : 0))
        reset(stores[0], to: flat, kind)
        if choice & 16 != 0 { stores[0].removeAll() }
        let stored = choice & 32 == 0 ? rest : Self.patch(of: rest)
        let metadata =
            choice & 64 == 0
            ? EntryMetadata(version: version, encoding: .collection(kind))
            : .tombstone(version: version, emptying: kind)
        guard merge(stored.span, metadata, into: stores[0]) else { return }
        stores[0].checkInvariants()
        let removal = CollectionOperation(
            kind == .list || kind == .sortedSet ? .range : .draw, of: kind, .removes, first: 1, second: 1
        ).bytes
        guard (try? carryOut(removal.span, as: Self.version(3), in: stores[0])) != nil,
            !stores[0].isEmpty
        else { return }
        let (held, whole) = sent(by: stores[0], .whole)
        stores[1].removeAll()
        _ = merge(whole.span, held, into: stores[1])
        precondition(elements(in: stores[0]) == elements(in: stores[1]), "a copy differs")
    }

    // MARK: Stores

    private func reset(_ store: ShardedStore, to flat: [UInt8], _ kind: CollectionKind) {
        store.removeAll()
        let isMerged = merge(
            flat.span, EntryMetadata(version: Self.version(1), encoding: .collection(kind)), into: store)
        precondition(isMerged, "a sample is refused")
    }

    private func merge(_ stored: Span<UInt8>, _ metadata: EntryMetadata, into store: ShardedStore) -> Bool {
        let key = Self.key
        // Most bytes are refused.
        let outcome = try? store.merge(
            stored, forKey: key.span, in: KeySlot(of: key.span), metadata: metadata, at: Self.now)
        return outcome != nil
    }

    private func carryOut(_ operand: Span<UInt8>, as version: Version?, in store: ShardedStore)
        throws(StoreError) -> CollectionReport?
    {
        let key = Self.key
        return try CollectionEntries(of: store).operate(
            forKey: key.span, store.fingerprint(of: key.span), at: Self.now, operand: operand,
            countsAsRead: false
        ) { _, _, _ in CollectionChange(version: version, expiry: nil) }
    }

    private func sent(by store: ShardedStore, _ extent: CollectionExtent) -> (EntryMetadata, [UInt8]) {
        let key = Self.key
        var form = (EntryMetadata.tombstone(version: Self.version(9)), [UInt8]())
        store.visitStoredEntry(forKey: key.span, in: KeySlot(of: key.span), extent: extent) {
            form = ($0, [UInt8](copying: $1))
        }
        return form
    }

    /// What a client is told of all elements; those of a hash or a set in the order of their bytes.
    private func elements(in store: ShardedStore) -> [[UInt8]] {
        guard let kind = sent(by: store, .outline).0.collectionKind else { return [] }
        let isOrdered = kind == .list || kind == .sortedSet
        let listing = CollectionOperation(isOrdered ? .range : .list, of: kind, .withValues, second: -1).bytes
        // A read needs no room.
        let items = (try? carryOut(listing.span, as: nil, in: store))?.result.copiedItems ?? []
        return isOrdered ? items : items.sorted { $0.lexicographicallyPrecedes($1) }
    }

    // MARK: Samples

    private static func version(_ counter: UInt16) -> Version {
        Version(timestamp: HybridTimestamp(wall: now, counter: counter), origin: OriginTag(rawValue: 1))
    }

    /// Half of the members are one byte, so that they are easily guessed.
    private static func flatForm(of kind: CollectionKind, count: Int) -> [UInt8] {
        var addition = CollectionOperation(kind == .list ? .push : .put, of: kind)
        for number in 0..<count {
            addition = addition.appending(Array(repeating: UInt8(number), count: number % 2 == 0 ? 1 : 150))
            if kind == .hash { addition = addition.appending(Array("\(number)".utf8)) }
            if kind == .sortedSet { addition.append(Score(Double(number / 3))) }
        }
        var copy = CollectionCopy(kind)
        _ = copy.carryOut(addition.bytes, limit: 1 << 20)
        return copy.flatForm
    }

    /// A patch of one change, which follows the version of the samples.
    private static func patch(of effects: [UInt8]) -> [UInt8] {
        func bytes(_ number: UInt64, _ count: Int) -> [UInt8] {
            (0..<count).map { UInt8(truncatingIfNeeded: number >> (8 * $0)) }
        }
        let length = bytes(UInt64(effects.count + 32), 4)
        let versions = [version(1), version(2)].flatMap {
            bytes($0.timestamp.packed, 8) + bytes(UInt64($0.origin.rawValue), 4)
        }
        return [[1], length, versions, effects, length].flatMap(\.self)
    }
}
