import GridCollections
import GridDeterminism
import GridIdentity
import GridPlacement
package import GridReplication
import GridStore

/// Answers this node's part of a cluster query, about itself and the keys that it holds.
struct MemberReport {
    /// A listing pauses after this many buckets, so that the thread can do other work.
    private static let bucketLimit = 2_048
    /// The limit on the total length of the keys in one answer, which the last bucket may exceed.
    private static let maximumPageByteCount = 1 << 20

    let replica: Replica

    func answer(_ question: MemberQuestion, at wall: WallTime) -> MemberAnswer {
        if case .setting(let setting) = question { replica.settings.adopt(setting) }
        return switch question {
        case .setting: .adopted
        case .clientReport(let report): replica.clients.take(report) != nil ? .adopted : .serves(nil)
        case .list(let list): .listed(page(for: list, at: wall))
        case .count: .counted(replica.store.usage(of: .zero).entryCount)
        case .draw(let draw): .drawn(KeyListing(of: replica.store).anyKey(draw, at: wall))
        case .clientAddress: .serves(replica.clients.address)
        case .syncStatus: .owns(syncStatus)
        case .load: .load(replica.load)
        case .snapshots(let bytes): .snapshots(replica.snapshots.answer(bytes))
        }
    }

    /// How many keys of database 0 are in `slots`; unsupported unless this node owns them all.
    func count(in slots: SlotSet) -> ClusterQueryResults {
        guard slots.subtracting(replica.ownership.localSlots).isEmpty else {
            var findings = ClusterQueryResults()
            findings.isUnsupported = true
            return findings
        }
        let store = replica.store
        return ClusterQueryResults(
            keyCount: slots.count == KeySlot.count
                ? store.usage(of: .zero).entryCount : KeyCensus(of: store).entryCount(in: slots))
    }

    fileprivate var syncStatus: SyncStatus {
        var syncStatus = SyncStatus(
            placement: replica.ownership.table.fingerprint, ownedSlotCount: replica.slots.ownedCount,
            syncedSlotCount: replica.slots.syncedCount, wasSynced: replica.slots.wasSynced,
            isLeaving: replica.isLeaving || !replica.acceptsRequests,
            expectsChange: replica.isPlacementDue)
        syncStatus.isAddressWrong = replica.program.isAddressWrong
        syncStatus.lacksCopies = replica.slots.incompleteCount > 0
        syncStatus.hasOverflow = replica.ownership.outboxes.contains {
            $0?.missingSlots(includingHandoffs: false).isEmpty == false
        }
        // If one member goes, the others own more slots, unless each owns all already.
        let (table, store) = (replica.ownership.table, replica.store)
        let count = table.members.count
        syncStatus.lacksRoom =
            count > table.ownerCount
            && Admission(of: store).pinnedByteCount * count > store.memoryLimitInBytes / 16 * 15 * (count - 1)
        return syncStatus
    }

    private func page(for question: KeyListQuestion, at wall: WallTime) -> KeyPage {
        let (ownership, store) = (replica.ownership, replica.store)
        let isInPlace = ownership.table.fingerprint == question.placement
        // Owners evict independently, so the others may serve keys that the first one lacks.
        let isEvicting = store.hasEvicted
        let hasEverything =
            replica.slots.syncedCount == replica.slots.ownedCount
            && (ownership.table.ownerCount == 1 || !isEvicting)
        var page = KeyPage(isComplete: isInPlace && ownership.localIndex != nil && hasEverything)
        let listsEverything = question.isThorough || !page.isComplete
        // A former owner's keys may be outdated. List them only if the new owners may have been listed before they received them.
        let listsLeftovers = !isInPlace || ownership.outboxes.contains { $0?.missing.slotCount ?? 0 > 0 }
        var byteCount = 0
        page.nextPlace = KeyListing(of: store).visitKeys(
            in: question.part, from: question.place, bucketLimit: Self.bucketLimit, at: wall
        ) { key, slot in
            guard listsEverything || ownership.table.primary(of: slot) == ownership.localIndex,
                listsLeftovers || ownership.owns(slot)
                    || ownership.hasPassedOn(slot, whileEvicting: isEvicting)
            else {
                return true
            }
            page.examinedCount += 1
            if question.pattern?.matches(key) ?? true {
                page.keys.append([UInt8](copying: key))
                byteCount += key.count
            }
            return page.examinedCount < question.limit && byteCount < Self.maximumPageByteCount
        }
        return page
    }
}

extension Replica {
    /// - Complexity: O(shards + members).
    package var load: MemberLoad {
        let held = store.statistics
        var load = MemberLoad(health: MemberHealth(syncStatus: MemberReport(replica: self).syncStatus))
        load.entryCount = UInt64(clamping: held.liveEntryCount)
        load.memoryByteCount = UInt64(clamping: held.accountedByteCount)
        load.memoryLimitInBytes = UInt64(clamping: store.memoryLimitInBytes)
        load.hitCount = held.hitCount + nearCache.hitCount
        load.missCount = held.missCount
        load.acceptedWriteCount = statistics.acceptedWriteCount
        load.evictionCount = held.evictionCount
        load.roundTrips = ownership.proximity.zones.compactMap { report in
            report.roundTrip.map { MemberLoad.RoundTrip(zone: report.zone, duration: $0) }
        }
        load.health.hotKeys = store.hotKeys(limit: MemberHealth.maximumHotKeyCount).map {
            MemberHealth.HotKey(named: $0.key, sampledCount: $0.sampledCount)
        }
        load.health.program = program.health
        return load
    }
}
