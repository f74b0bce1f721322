private import GridCollections
package import GridDeterminism
package import GridIdentity

/// Changes of several entries, with no other write in between.
extension ShardedStore {
    /// How many shards one caller may lock at a time: each takes room on the stack.
    private static let maximumLockCount = 1_024

    /// Whether entries of so many slots can be changed together.
    package func canLock(slotCount: Int) -> Bool { min(slotCount, shardCount) <= Self.maximumLockCount }

    /// A change of one entry among several.
    package struct PlannedUpdate: Sendable {
        package let key: [UInt8]
        package let slot: KeySlot
        /// What is stored when the decision is ``EntryChange/store(version:expiry:)``.
        package let newValue: [UInt8]
        /// Whether the decision depends on the value that is held.
        package let readsValue: Bool

        package init(key: [UInt8], newValue: [UInt8] = [], readsValue: Bool = true) {
            self.key = key
            slot = KeySlot(of: key.span)
            self.newValue = newValue
            self.readsValue = readsValue
        }
    }

    /// Changes entries one after the other, with no other write in between.
    ///
    /// `decide` is asked for each update in turn, by its index, and sees what those before have changed. Who reads meanwhile
    /// may see some of the changes made.
    ///
    /// - Returns: why updates could not be made; `nil` for those that could.
    /// - Precondition: ``canLock(slotCount:)`` says so for the slots of the keys.
    package func updateTogether(
        _ updates: [PlannedUpdate], at now: WallTime,
        decide: (_ index: Int, _ held: EntryMetadata?, _ liveValue: Span<UInt8>?) -> EntryChange
    ) -> [StoreError?] {
        // Others do not wait for the compression.
        let prepared = updates.map { update in
            let fingerprint = settings.fingerprint(of: update.key.span, in: update.slot)
            return compressor.withStoredForm(of: update.newValue.span) { stored, encoding in
                (fingerprint, encoding == .raw ? update.newValue : [UInt8](copying: stored), encoding)
            }
        }
        var failures: [StoreError?] = Array(repeating: nil, count: updates.count)
        withLocks(on: updates.map(\.slot)) { lockedShards in
            for (index, update) in updates.enumerated() {
                let (fingerprint, stored, encoding) = prepared[index]
                do throws(StoreError) {
                    try check(key: update.key.span, valueByteCount: update.newValue.count)
                    try lockedShards.withShard(
                        number: settings.shardNumber(ofSlot: update.slot.index)
                    ) { (shard) throws(StoreError) in
                        let change = Self.change(
                            of: shard.held(update.key.span, fingerprint), readsValue: update.readsValue,
                            at: now
                        ) { decide(index, $0, $1) }
                        _ = try shard.make(
                            change, ofKey: update.key.span, fingerprint, stored.span, encoding, at: now)
                        // What is read or written together does not make room for itself.
                        if updates.count > 1 || keySpaces.isLimited(spaceOf: update.key.span) {
                            shard.entry(update.key.span, fingerprint)?.noteUse()
                        }
                    }
                } catch {
                    failures[index] = error
                }
            }
        }
        for update in updates { trimKeySpace(of: update.key.span, at: now) }
        return failures
    }

    /// Calls `body` while the shards of these slots are locked.
    private func withLocks(on slots: [KeySlot], _ body: (borrowing LockedShards) -> Void) {
        var isNeeded = [Bool](repeating: false, count: shards.count)
        for slot in slots { isNeeded[settings.shardNumber(ofSlot: slot.index)] = true }
        var lockedShards = LockedShards(count: shards.count)
        lock(shards.indices.filter { isNeeded[$0] }[...], &lockedShards, then: body)
    }

    /// Locks the shards with these numbers one within the other.
    ///
    /// Everybody who needs several locks takes them in this order, the ascending one, so nobody waits in a circle.
    private func lock(
        _ numbers: ArraySlice<Int>, _ lockedShards: inout LockedShards,
        then body: (borrowing LockedShards) -> Void
    ) {
        guard let number = numbers.first else { return body(lockedShards) }
        shards[number].withLock { shard in
            lockedShards.add(&shard, number: number)
            lock(numbers.dropFirst(), &lockedShards, then: body)
        }
    }
}

/// The shards that a thread has locked; used within the locks only.
@safe private struct LockedShards: ~Copyable {
    // Memory safety: by the number of the shard, where the mutex keeps one that is locked; zero for the others. The locks last
    // longer than any use of this, and meanwhile nobody else comes by the shards.
    private var addresses: [UInt]

    init(count: Int) { addresses = Array(repeating: 0, count: count) }

    mutating func add(_ shard: inout Shard, number: Int) {
        addresses[number] = unsafe withUnsafeMutablePointer(to: &shard) { UInt(bitPattern: $0) }
    }

    /// - Precondition: the shard with this number is locked.
    func withShard<Failure: Error>(
        number: Int, _ body: (inout Shard) throws(Failure) -> Void
    ) throws(Failure) {
        guard let shard = unsafe UnsafeMutablePointer<Shard>(bitPattern: addresses[number]) else {
            preconditionFailure("shard \(number) is changed without being locked")
        }
        try unsafe body(&shard.pointee)
    }
}
