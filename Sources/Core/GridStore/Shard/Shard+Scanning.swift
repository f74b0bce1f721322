import GridDeterminism
import GridIdentity
import GridVersioning

/// Enumeration of what a shard holds.
extension Shard {
    /// How many buckets one call looks at, at most, besides the limit on entries: bounds the time under the lock.
    static var scannedBucketCount: Int { 1_024 }

    /// Collects the entries of a slot, bucket by bucket from `cursor` on, until there are `limit` or enough buckets
    /// were looked at; returns where to go on, or `nil` at the end.
    func scan(
        slotIndex: UInt16, from cursor: ScanCursor, limit: Int, into references: inout [EntryReference]
    ) -> ScanCursor? {
        guard index.homeCount > 0 else { return nil }
        var cursor = cursor
        for _ in 0..<Self.scannedBucketCount where references.count < limit {
            let (number, next) = directory.step(from: cursor)
            collectEntries(ofSlot: slotIndex, inBucket: number, into: &references)
            guard let next else { return nil }
            cursor = next
        }
        return cursor
    }

    /// Collects the live entries of a part of the slots in the bucket at `cursor`; returns where the next one begins.
    func collectEntries(
        of part: SlotPart, from cursor: ScanCursor, at now: WallTime, into references: inout [EntryReference]
    ) -> ScanCursor? {
        guard index.homeCount > 0 else { return nil }
        let (number, following) = directory.step(from: cursor)
        var next: HashBucket? = directory.homes.bucket(number)
        while let bucket = next {
            for lane in 0..<bucket.count {
                let reference = bucket.reference(at: lane)
                let entry = arena.entry(at: reference)
                if part.contains(KeySlot(index: entry.slotIndex)), entry.isLive(at: now), !isFlushed(entry) {
                    references.append(reference)
                }
            }
            next = directory.overflow(of: bucket)
        }
        return following
    }

    /// Removes the entries of a slot from the buckets that one call looks at; returns where to go on.
    mutating func remove(slotIndex: UInt16, from cursor: ScanCursor) -> ScanCursor? {
        var references: [EntryReference] = []
        let next = scan(slotIndex: slotIndex, from: cursor, limit: .max, into: &references)
        for reference in references { remove(reference) }
        return next
    }

    /// Removes every entry of these slots that was stamped before `bound`.
    mutating func removeAll(in slots: SlotSet, stampedBefore bound: WallTime) {
        for number in 0..<arena.pageCount {
            var placeIndex = 0
            while let reference = arena.nextEntry(inPage: number, from: &placeIndex) {
                let entry = arena.entry(at: reference)
                guard entry.version.timestamp.wall < bound, slots.contains(KeySlot(index: entry.slotIndex))
                else { continue }
                remove(reference)
            }
        }
        reclaimAll()
    }

    private func collectEntries(
        ofSlot slotIndex: UInt16, inBucket number: Int, into references: inout [EntryReference]
    ) {
        let slotBits = KeyFingerprint.slotBits(of: slotIndex)
        var next: HashBucket? = directory.homes.bucket(number)
        while let bucket = next {
            var lanes = bucket.lanes(matching: slotBits, mask: KeyFingerprint.slotMask)
            while let lane = lanes.next() {
                let reference = bucket.reference(at: lane)
                let entry = arena.entry(at: reference)
                if entry.slotIndex == slotIndex, !isFlushed(entry) { references.append(reference) }
            }
            next = directory.overflow(of: bucket)
        }
    }
}
