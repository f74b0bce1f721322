import GridDeterminism
import GridIdentity
import GridVersioning

/// What a shard does for the limits of key spaces.
extension Shard {
    /// Adds a value to the account of its key space, or takes it away.
    @inline(__always)
    mutating func adjustKeySpace(of entry: Entry, at reference: EntryReference, by sign: Int) {
        let space = entry.keySpace
        guard isAccountedFor(entry) else { return }
        keySpaces.add(entryCount: sign, byteCount: sign * arena.placeByteCount(of: reference), to: space)
        arena.pages[arena.pageNumber(of: reference)].keySpaces |= 1 << space.number
    }

    @inline(__always)
    private func isAccountedFor(_ entry: Entry) -> Bool {
        (accountsForSpaceZero || entry.keySpace != .zero) && !entry.isTombstone
    }

    /// Gives key space 0 an account, unless it has one, and adds up what is held.
    mutating func openAccountOfSpaceZero() {
        guard !exchange(&accountsForSpaceZero, with: true) else { return }
        countsEveryEntry = true
        for number in 0..<arena.pageCount {
            var placeIndex = 0
            while let reference = arena.nextEntry(inPage: number, from: &placeIndex) {
                let entry = arena.entry(at: reference)
                if entry.keySpace == .zero { adjustKeySpace(of: entry, at: reference, by: 1) }
            }
        }
    }

    /// Takes all values from the accounts of their key spaces, because they are about to go.
    mutating func leaveKeySpaces() {
        for number in 0..<arena.pageCount where arena.pages[number].keySpaces != 0 {
            var placeIndex = 0
            while let reference = arena.nextEntry(inPage: number, from: &placeIndex) {
                adjustKeySpace(of: arena.entry(at: reference), at: reference, by: -1)
            }
        }
    }

    /// How many bytes each key space has here, by its number, counted anew; checks that the pages know of them.
    func countKeySpaces(into byteCounts: inout [Int]) {
        for number in 0..<arena.pageCount {
            var placeIndex = 0
            while let reference = arena.nextEntry(inPage: number, from: &placeIndex) {
                let entry = arena.entry(at: reference)
                guard isAccountedFor(entry) else { continue }
                precondition(
                    arena.pages[number].keySpaces >> entry.keySpace.number & 1 == 1,
                    "page \(number) does not know a key space")
                byteCounts[Int(entry.keySpace.number)] += arena.placeByteCount(of: reference)
            }
        }
    }

    /// Merges an entry, unless its key space could not hold it even if it held nothing else.
    mutating func admit(
        _ stored: Span<UInt8>, _ metadata: EntryMetadata, forKey key: Span<UInt8>,
        _ fingerprint: KeyFingerprint, at now: WallTime
    ) throws(StoreError) -> MergeOutcome {
        let limit = keySpaces.maximumValueByteCount(forKey: key)
        let byteCount = max(stored.count, metadata.encoding.claimedByteCount)
        guard byteCount <= limit else {
            noteRefusal(of: metadata.version, slotIndex: fingerprint.slotIndex)
            throw .valueTooLarge(byteCount: byteCount, maximumByteCount: limit)
        }
        return try merge(stored, metadata, forKey: key, fingerprint, at: now)
    }

    /// Evicts values of a key space from the next page that has some, as long as it takes too much.
    ///
    /// When it `isGentle`, those that were used only lose their marks.
    ///
    /// - Returns: `false` at the end of the shard.
    mutating func trimPage(
        of space: KeySpace, from position: inout ArenaPosition, sparing key: Span<UInt8>, isGentle: Bool,
        at now: WallTime
    ) -> Bool {
        let (bit, pages) = (
            UInt16(1) << space.number, min(position.pageNumber, arena.pageCount)..<arena.pageCount
        )
        guard let number = pages.first(where: { arena.pages[$0].keySpaces & bit != 0 }) else { return false }
        if number != position.pageNumber { position = ArenaPosition(pageNumber: number) }
        defer { reclaimIfDue() }
        var mayKeepSome = position.placeIndex > 0
        while let reference = arena.nextEntry(inPage: number, from: &position.placeIndex) {
            let entry = arena.entry(at: reference)
            guard entry.keySpace == space, !entry.isTombstone else { continue }
            mayKeepSome = true
            guard !entry.hasKey(key) else { continue }
            if isGentle, entry.marks.contains(.used), !entry.isExpired(at: now) {
                entry.remove(.used)
                continue
            }
            if entry.isExpired(at: now) { counters.expirationCount += 1 } else { counters.evictionCount += 1 }
            drop(reference, at: now)
            guard keySpaces.isOverLimit(space) else { return true }
        }
        if !mayKeepSome { arena.pages[number].keySpaces &= ~bit }
        position = ArenaPosition(pageNumber: number + 1)
        return true
    }
}
