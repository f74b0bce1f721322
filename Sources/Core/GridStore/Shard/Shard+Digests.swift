import GridDeterminism
import GridIdentity
import GridVersioning

/// How a shard keeps the digests of its slots.
extension Shard {
    /// Begins to keep digests, and adds up what is held.
    ///
    /// Nobody knows any more what was evicted before, so all of it may have been.
    mutating func beginDigests(at now: WallTime) {
        countsEveryEntry = true
        let hasEvicted = counters.evictionCount + counters.evictedTombstoneCount > 0
        digests.begin(evictedStamp: hasEvicted ? HybridTimestamp(wall: now, counter: .max).packed : 0)
        for number in 0..<arena.pageCount {
            var placeIndex = 0
            while let reference = arena.nextEntry(inPage: number, from: &placeIndex) {
                adjustDigest(of: arena.entry(at: reference), by: 1)
            }
        }
    }

    /// Adds an entry to the digest of its slot, or subtracts it.
    mutating func adjustDigest(of entry: Entry, by sign: Int) {
        let hash = entry.keyVersion.hash
        digests.add(sign > 0 ? hash : 0 &- hash, slotIndex: entry.slotIndex, DigestPeriod(of: entry))
    }

    /// Remembers that an entry went before its time.
    mutating func noteEviction(of entry: Entry, at now: WallTime) {
        if !entry.isLive(at: now), isPastGrace(entry.version, at: now) { return }
        directory.noteEviction()
        digests.noteEviction(of: entry.timestamp, slotIndex: entry.slotIndex)
    }

    /// Remembers that there was no room for an entry: it counts as evicted, or peers would send it for ever.
    mutating func noteRefusal(of version: Version, slotIndex: UInt16) {
        directory.noteEviction()
        digests.noteEviction(of: version.timestamp.packed, slotIndex: slotIndex)
    }

    /// Whether `key` is not held, and may have been evicted in this version or a later one.
    @inline(__always)
    func mayHaveEvicted(_ key: Span<UInt8>, _ fingerprint: KeyFingerprint, since version: Version) -> Bool {
        directory.hasEvicted
            && version.timestamp.packed <= digests.evictedStamp(slotIndex: fingerprint.slotIndex)
            && find(key, fingerprint) == nil
    }

    /// Whether the entry is to be named in a comparison as of `cutoff`: no node may have forgotten it before.
    func isRemembered(_ entry: Entry, at cutoff: WallTime) -> Bool {
        entry.isLive(at: cutoff) || !isPastGrace(entry.version, at: cutoff)
            || PlantedDefect.digestOfExpired.isPlanted
    }

    /// Checks that the sums are those of the entries, and that those of values are apart from those of tombstones.
    func checkDigests() {
        guard digests.isKept else { return }
        guard index.count > 0 else {
            precondition(digests.isZero, "there are digests of nothing")
            return
        }
        var expected = [UInt64](repeating: 0, count: KeySlot.count)
        var expectedOfValues = expected
        let later = WallTime(milliseconds: 1)
        for number in 0..<arena.pageCount {
            var placeIndex = 0
            while let reference = arena.nextEntry(inPage: number, from: &placeIndex) {
                let entry = arena.entry(at: reference)
                expected[Int(entry.slotIndex)] &+= entry.keyVersion.hash
                guard DigestPeriod(of: entry).begins(after: later) || PlantedDefect.digestOfExpired.isPlanted
                else { continue }
                expectedOfValues[Int(entry.slotIndex)] &+= entry.keyVersion.hash
            }
        }
        precondition(
            sums(asOf: WallTime(milliseconds: 0)) == expected, "the digests are not those of the entries")
        precondition(sums(asOf: later) == expectedOfValues, "the digests are not those of the values")
    }

    private func sums(asOf cutoff: WallTime) -> [UInt64] {
        var sums = [UInt64](repeating: 0, count: KeySlot.count)
        digests.addSums(asOf: cutoff, to: &sums)
        return sums
    }
}

extension Entry {
    @inline(__always)
    var keyVersion: KeyVersion {
        // The key is read before anything moves.
        KeyVersion(
            timestamp: timestamp, keyHash: KeyVersion.keyHash(of: unsafe keyBytes.span),
            origin: UInt16(truncatingIfNeeded: origin >> 16))
    }
}

extension DigestPeriod {
    @inline(__always)
    init(of entry: Entry) {
        guard !entry.isTombstone else {
            self = .over
            return
        }
        self.init(wall: entry.timestamp >> 16, expiry: entry.expires ? entry.expiryMilliseconds : nil)
    }
}
