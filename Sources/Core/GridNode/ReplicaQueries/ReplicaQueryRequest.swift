import GridCollections
import GridDeterminism
import GridIdentity
import GridPlacement
import GridReplication
import GridStore
import GridVersioning
import GridWire

/// What a member asks another about one key before it executes a request; see ``ReplicaQuery``.
///
/// On the wire it is the key as bytes and a byte of `ReplicaQueryFlags`. The version ``known`` and the
/// ``lockHolder`` in 64 bits follow in this order, each if its flag is set.
struct ReplicaQueryRequest: Hashable, Sendable {
    let key: [UInt8]
    /// Whether the entry is wanted, if it is newer than `known`.
    var wantsEntry = false
    /// The version that the asker holds.
    var known: Version?
    /// Whether the asker is a new primary, and wants a watermark in order to confirm the slot.
    var wantsWatermark = false
    /// Whether the asker stands in for a silent primary.
    var isOfStandIn = false
    /// Whether the respondent is to send only the version of a large entry.
    var isBrief = false
    /// The transaction on whose behalf the member asks.
    var lockHolder: UInt64?
    /// Whether that transaction has ended, so that the respondent is to release its lock.
    var releasesLock = false

    var slot: KeySlot { KeySlot(of: key.span) }
}

/// The answer to a ``ReplicaQueryRequest``.
///
/// On the wire it is a byte of `ReplicaQueryFlags`, and then these fields:
///
///     with `namesOther`    the node that is the primary
///     with `hasWatermark`  the watermark, and the `Leftovers` in one byte
///     with `hasEntry`      the entry without its key, and marks
///
/// Without `hasEntry`, it may end with the ``withheld`` version and marks if `holdsKey` is set, or with the
/// ``veto`` in 64 bits if that is not set. An entry is large if it has more than 64 KiB.
struct ReplicaQueryResponse: Hashable, Sendable {
    /// Which member the respondent considers the primary of the slot.
    enum Primary: Hashable, Sendable {
        /// The asker, or nobody.
        case undisputed
        /// The respondent itself; if it `isConfirmed`, it executes changes without a replica query.
        case respondent(isConfirmed: Bool)
        case other(NodeID)
    }

    /// Where the respondent may hold key locks, vetoes, or entries of slots that it does not own.
    enum Leftovers: UInt8, Hashable, Sendable {
        case nowhere
        case elsewhere
        case inThisSlot
        /// It has a lock on this very key, and claims the slot for that reason alone; 0.5.0 reads this as ``inThisSlot``.
        case lockOnKey
    }

    var primary = Primary.undisputed
    var holdsKey = false
    /// The respondent's entry, if the asker wants it and holds an older one or none.
    var entry: StoredForm?
    /// The version of that entry in its place, if the request `isBrief` and the entry is large.
    var withheld: Version?
    /// The marks of the respondent's partition history, if the entry is old.
    var marks: [PartitionHistory.Mark] = []
    /// Whether the respondent has received the whole slot.
    var isSynced = false
    /// The respondent's veto if it lacks the key; see ``Vetoes``.
    var veto: UInt64 = 0
    var leftovers = Leftovers.nowhere
    /// `nil` unless it was asked for.
    var watermark: Watermark?
}

extension ReplicaQueryResponse {
    /// Makes this node's response to a request of `asker`.
    static func answering(
        _ queryRequest: ReplicaQueryRequest, of asker: NodeID?, by replica: Replica, at now: Moment
    )
        -> ReplicaQueryResponse
    {
        let (slot, ownership) = (KeySlot(of: queryRequest.key.span), replica.ownership)
        let (locks, wall, vetoes) = (replica.locks, now.wall, Vetoes(replica: replica))
        var queryResponse = ReplicaQueryResponse(isSynced: replica.isSynced(slot))
        // The claim to the slot is read before the store; ``PrimaryState`` explains why.
        if ownership.isPrimary(of: slot) {
            if !replica.primaryState.hasResigned {
                queryResponse.primary = .respondent(
                    isConfirmed: replica.primaryState.confirmed.contains(slot))
            }
            if queryRequest.isOfStandIn {
                replica.primaryState.doubt(slot, at: replica.clock.stamp(at: wall))
            }
        } else if let index = ownership.ordering.primary(of: slot),
            ownership.table.members[Int(index)].id != asker
        {
            queryResponse.primary = .other(ownership.table.members[Int(index)].id)
        }
        // An owner that has not heard of the asker could become the primary without asking it.
        if !ownership.isPrimary(of: slot), ownership.owns(slot), asker.flatMap(ownership.table.index) == nil {
            queryResponse.primary = .respondent(isConfirmed: false)
        }
        if queryRequest.releasesLock, let holder = queryRequest.lockHolder, !ownership.isPrimary(of: slot) {
            locks.release([queryRequest.key], of: holder, at: now.instant)
        }
        // A lock from this node's time as primary stops all but its holder.
        var hasOnlyLock = false
        if queryResponse.primary != .respondent(isConfirmed: true),
            locks.blocks(queryRequest.key.span, against: queryRequest.lockHolder ?? 0, at: now.instant)
        {
            hasOnlyLock = queryResponse.primary == .undisputed
            queryResponse.primary = .respondent(isConfirmed: false)
        }
        if queryRequest.wantsWatermark {
            queryResponse.watermark =
                asker.flatMap(ownership.outbox).map {
                    Watermarks(replica: replica).watermark(for: $0, at: wall)
                } ?? Watermark.none
            let leftovers = SlotLeftovers(replica: replica)
            queryResponse.leftovers =
                leftovers.exist(in: slot, at: now.instant)
                ? .inThisSlot : leftovers.mayExist ? .elsewhere : .nowhere
            if hasOnlyLock { queryResponse.leftovers = .lockOnKey }
        }
        let marks = replica.historyCheck.marks
        let held = replica.store.metadata(forKey: queryRequest.key.span, in: slot)
        let isNew =
            queryRequest.wantsEntry
            && held.flatMap { held in queryRequest.known.map { $0 < held.version } } ?? true
        let extent: CollectionExtent =
            !isNew
            ? .outline
            : queryRequest.isBrief
                ? .brief(since: queryRequest.known) : queryRequest.known.map { .changes(since: $0) } ?? .whole
        replica.store.visitStoredEntry(forKey: queryRequest.key.span, in: slot, extent: extent) {
            metadata, stored in
            queryResponse.holdsKey = true
            guard queryRequest.wantsEntry, queryRequest.known.map({ $0 < metadata.version }) ?? true else {
                return
            }
            if queryRequest.isBrief,
                stored.count > CollectionExtent.briefByteCount || metadata.isCollection && stored.isEmpty
            {
                queryResponse.withheld = metadata.version
            } else {
                queryResponse.entry = StoredForm(metadata: metadata, copying: stored)
            }
            if replica.historyCheck.isOld(metadata.version, at: wall) { queryResponse.marks = marks }
        }
        // Members that know of this node's departure send it no more changes, so its copy would become outdated.
        if queryResponse.holdsKey, replica.primaryState.hasResigned {
            queryResponse.primary = .respondent(isConfirmed: false)
        }
        if !queryResponse.holdsKey, queryRequest.wantsEntry {
            queryResponse.veto = vetoes.veto(
                ofKey: queryRequest.key, in: slot, asksOwnersOnly: !queryRequest.wantsWatermark)
        }
        return queryResponse
    }
}

/// The numbers are part of the protocol.
private enum ReplicaQueryFlags {
    static let wantsEntry: UInt8 = 1
    static let hasKnown: UInt8 = 2
    static let wantsWatermark: UInt8 = 4
    static let isOfStandIn: UInt8 = 8
    // 0.5.0 sets 16 beside a lock holder.
    static let isBrief: UInt8 = 32
    static let hasLockHolder: UInt8 = 64
    static let releasesLock: UInt8 = 128

    static let holdsKey: UInt8 = 1
    static let hasEntry: UInt8 = 2
    static let isSynced: UInt8 = 4
    static let hasWatermark: UInt8 = 8
    static let claimsSlot: UInt8 = 16
    static let isConfirmed: UInt8 = 32
    static let namesOther: UInt8 = 64

    static func byte(_ flags: (UInt8, Bool)...) -> UInt8 { flags.reduce(0) { $1.1 ? $0 | $1.0 : $0 } }
}

extension WireWriter {
    mutating func write(_ queryRequest: ReplicaQueryRequest) {
        writeCountedBytes(queryRequest.key.span)
        write(
            ReplicaQueryFlags.byte(
                (ReplicaQueryFlags.wantsEntry, queryRequest.wantsEntry),
                (ReplicaQueryFlags.hasKnown, queryRequest.known != nil),
                (ReplicaQueryFlags.wantsWatermark, queryRequest.wantsWatermark),
                (ReplicaQueryFlags.isOfStandIn, queryRequest.isOfStandIn),
                (ReplicaQueryFlags.isBrief, queryRequest.isBrief),
                (ReplicaQueryFlags.hasLockHolder, queryRequest.lockHolder != nil),
                (ReplicaQueryFlags.releasesLock, queryRequest.releasesLock)
            ))
        if let known = queryRequest.known { write(known) }
        if let holder = queryRequest.lockHolder { write(holder) }
    }

    mutating func write(_ queryResponse: ReplicaQueryResponse) {
        let primary: UInt8 =
            switch queryResponse.primary {
            case .undisputed: 0
            case .respondent(let isConfirmed):
                ReplicaQueryFlags.claimsSlot | (isConfirmed ? ReplicaQueryFlags.isConfirmed : 0)
            case .other: ReplicaQueryFlags.namesOther
            }
        write(
            primary
                | ReplicaQueryFlags.byte(
                    (ReplicaQueryFlags.holdsKey, queryResponse.holdsKey),
                    (ReplicaQueryFlags.hasEntry, queryResponse.entry != nil),
                    (ReplicaQueryFlags.isSynced, queryResponse.isSynced),
                    (ReplicaQueryFlags.hasWatermark, queryResponse.watermark != nil)))
        if case .other(let member) = queryResponse.primary { write(member) }
        if let watermark = queryResponse.watermark {
            write(watermark)
            write(queryResponse.leftovers.rawValue)
        }
        if let entry = queryResponse.entry {
            writeStoredForm(metadata: entry.metadata, stored: entry.bytes.span)
            write(marks: queryResponse.marks)
        } else if let version = queryResponse.withheld {
            write(version)
            write(marks: queryResponse.marks)
        } else if queryResponse.veto != 0 {
            write(queryResponse.veto)
        }
    }
}

extension WireReader {
    @_lifetime(self: copy self)
    mutating func readReplicaQueryRequest() throws(WireError) -> ReplicaQueryRequest {
        let key = try readKey()
        let flags = try readUInt8()
        return ReplicaQueryRequest(
            key: key, wantsEntry: flags & ReplicaQueryFlags.wantsEntry != 0,
            known: flags & ReplicaQueryFlags.hasKnown != 0 ? try readVersion() : nil,
            wantsWatermark: flags & ReplicaQueryFlags.wantsWatermark != 0,
            isOfStandIn: flags & ReplicaQueryFlags.isOfStandIn != 0,
            isBrief: flags & ReplicaQueryFlags.isBrief != 0,
            lockHolder: flags & ReplicaQueryFlags.hasLockHolder != 0 ? try readUInt64() : nil,
            releasesLock: flags & ReplicaQueryFlags.releasesLock != 0)
    }

    @_lifetime(self: copy self)
    mutating func readReplicaQueryResponse() throws(WireError) -> ReplicaQueryResponse {
        let flags = try readUInt8()
        var queryResponse = ReplicaQueryResponse(
            holdsKey: flags & ReplicaQueryFlags.holdsKey != 0,
            isSynced: flags & ReplicaQueryFlags.isSynced != 0)
        if flags & ReplicaQueryFlags.claimsSlot != 0 {
            queryResponse.primary = .respondent(isConfirmed: flags & ReplicaQueryFlags.isConfirmed != 0)
        }
        if flags & ReplicaQueryFlags.namesOther != 0 { queryResponse.primary = .other(try readNodeID()) }
        if flags & ReplicaQueryFlags.hasWatermark != 0 {
            queryResponse.watermark = try readWatermark()
            queryResponse.leftovers = ReplicaQueryResponse.Leftovers(rawValue: try readUInt8()) ?? .inThisSlot
        }
        if flags & ReplicaQueryFlags.hasEntry != 0 {
            queryResponse.entry = try readStoredForm()
            queryResponse.marks = try readMarks()
        } else if remainingByteCount > 0, !queryResponse.holdsKey {
            queryResponse.veto = try readUInt64()
        } else if remainingByteCount > 0 {
            queryResponse.withheld = try readVersion()
            queryResponse.marks = try readMarks()
        }
        return queryResponse
    }
}
