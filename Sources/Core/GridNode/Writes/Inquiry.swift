import GridCollections
import GridDeterminism
import GridIdentity
import GridPlacement
import GridReplication
import GridStore
import GridVersioning
import GridWire

/// What a member that is about to decide asks a witness about one key.
struct Inquiry: Hashable, Sendable {
    let key: [UInt8]
    /// Whether the entry is wanted, if it is newer than `known`.
    var wantsEntry = false
    /// The version that the asker holds.
    var known: Version?
    /// Whether the asker has become the primary, and wants to know when it can stop asking.
    var wantsWatermark = false
    /// Whether the asker decides in place of a silent primary.
    var isOfStandIn = false
    /// Whether the asker reads or commits for a transaction that may have locked the key at the witness.
    var isOfLockHolder = false
    /// Whether the version will do in place of a large entry.
    var isBrief = false
    /// The transaction on whose behalf it asks.
    var lockHolder: UInt64?
    /// Whether that transaction has ended.
    var releasesLock = false
}

/// What a witness answers to an ``Inquiry``.
struct Testimony: Hashable, Sendable {
    /// Whom the witness takes for the primary of the slot.
    enum Primary: Hashable, Sendable {
        /// The asker, or nobody.
        case undisputed
        /// Itself; it decides without asking when that `isConfirmed`.
        case witness(isConfirmed: Bool)
        case other(NodeID)
    }

    /// Where the witness may hold entries of slots that it does not own, locks or vetoes.
    enum Leftovers: UInt8, Hashable, Sendable {
        case nowhere
        case elsewhere
        case inThisSlot
    }

    var primary = Primary.undisputed
    var holdsKey = false
    /// What it holds, if that is wanted and newer.
    var entry: StoredForm?
    /// The version of that, if the inquiry was brief and the entry is large.
    var withheld: Version?
    /// Those of its lineage, if the entry is old.
    var marks: [Lineage.Mark] = []
    /// Whether it would know of an entry.
    var isSettled = false
    /// Its veto if it lacks the key; see ``Vetoes``.
    var veto: UInt64 = 0
    /// Whether that covers the version that the asker holds, which is all that members of 0.2.0 say and understand.
    var vetoesKnown = false
    var leftovers = Leftovers.nowhere
    /// `nil` unless it was asked for.
    var watermark: Watermark?
}

extension Testimony {
    /// Answers an inquiry of `asker`.
    static func answering(_ inquiry: Inquiry, of asker: NodeID?, by replica: Replica, at now: Moment)
        -> Testimony
    {
        let (slot, ownership) = (KeySlot(of: inquiry.key.span), replica.ownership)
        let (locks, wall, vetoes) = (replica.locks, now.wall, Vetoes(replica: replica))
        var testimony = Testimony(isSettled: replica.isSettled(slot))
        // All of this before the store: see ``Primacy``.
        if ownership.isPrimary(of: slot) {
            if !replica.primacy.hasResigned {
                testimony.primary = .witness(isConfirmed: replica.primacy.confirmed.contains(slot))
            }
            if inquiry.isOfStandIn { replica.primacy.doubt(slot, at: replica.clock.stamp(at: wall)) }
        } else if let index = ownership.ordering.primary(of: slot),
            ownership.table.members[Int(index)].id != asker
        {
            testimony.primary = .other(ownership.table.members[Int(index)].id)
        }
        // An owner that has not heard of the asker could become the primary without asking it.
        if !ownership.isPrimary(of: slot), ownership.owns(slot), asker.flatMap(ownership.table.index) == nil {
            testimony.primary = .witness(isConfirmed: false)
        }
        if inquiry.releasesLock, let holder = inquiry.lockHolder, !ownership.isPrimary(of: slot) {
            locks.release([inquiry.key], of: holder, at: now.instant)
        }
        // A lock from the time when this node was the primary holds up everybody but its holder, which 0.2.0 does not name.
        if !inquiry.isOfLockHolder, testimony.primary != .witness(isConfirmed: true),
            locks.blocks(inquiry.key.span, against: inquiry.lockHolder ?? 0, at: now.instant)
        {
            testimony.primary = .witness(isConfirmed: false)
        }
        if inquiry.wantsWatermark {
            testimony.watermark =
                asker.flatMap(ownership.outbox).map {
                    Watermarks(replica: replica).watermark(for: $0, at: wall)
                } ?? Watermark.none
            if replica.slots.state(of: slot) == .draining || locks.mayHoldAny(in: slot, at: now.instant)
                || vetoes.hasVeto(in: slot)
            {
                testimony.leftovers = .inThisSlot
            } else if replica.slots.isDrainingAny || !locks.isEmpty || vetoes.mayHaveAny {
                testimony.leftovers = .elsewhere
            }
        }
        let marks = replica.kinship.marks
        let held = replica.store.metadata(forKey: inquiry.key.span, in: slot)
        let isNews =
            inquiry.wantsEntry && held.flatMap { held in inquiry.known.map { $0 < held.version } } ?? true
        let extent: CollectionExtent =
            !isNews
            ? .outline
            : inquiry.isBrief
                ? .brief(since: inquiry.known) : inquiry.known.map { .changes(since: $0) } ?? .whole
        replica.store.visitStoredEntry(forKey: inquiry.key.span, in: slot, extent: extent) {
            metadata, stored in
            testimony.holdsKey = true
            guard inquiry.wantsEntry, inquiry.known.map({ $0 < metadata.version }) ?? true else { return }
            if inquiry.isBrief,
                stored.count > CollectionExtent.briefByteCount || metadata.isCollection && stored.isEmpty
            {
                testimony.withheld = metadata.version
            } else {
                testimony.entry = StoredForm(metadata: metadata, copying: stored)
            }
            if replica.kinship.isOld(metadata.version, at: wall) { testimony.marks = marks }
        }
        // Those who have heard that it is gone send it no more changes.
        if testimony.holdsKey, replica.primacy.hasResigned {
            testimony.primary = .witness(isConfirmed: false)
        }
        if !testimony.holdsKey, inquiry.wantsEntry {
            testimony.veto = vetoes.veto(
                ofKey: inquiry.key, in: slot, asksOwnersOnly: !inquiry.wantsWatermark)
            testimony.vetoesKnown = inquiry.known.map { $0.timestamp.packed <= testimony.veto } ?? false
        }
        return testimony
    }
}

/// The numbers are part of the protocol.
private enum InquiryFlags {
    static let wantsEntry: UInt8 = 1
    static let hasKnown: UInt8 = 2
    static let wantsWatermark: UInt8 = 4
    static let isOfStandIn: UInt8 = 8
    static let isOfLockHolder: UInt8 = 16
    static let isBrief: UInt8 = 32
    static let hasLockHolder: UInt8 = 64
    static let releasesLock: UInt8 = 128

    static let holdsKey: UInt8 = 1
    static let hasEntry: UInt8 = 2
    static let isSettled: UInt8 = 4
    static let hasWatermark: UInt8 = 8
    static let claimsSlot: UInt8 = 16
    static let isConfirmed: UInt8 = 32
    static let namesOther: UInt8 = 64
    static let vetoesKnown: UInt8 = 128

    static func byte(_ flags: (UInt8, Bool)...) -> UInt8 { flags.reduce(0) { $1.1 ? $0 | $1.0 : $0 } }
}

extension WireWriter {
    mutating func write(_ inquiry: Inquiry) {
        writeCountedBytes(inquiry.key.span)
        write(
            InquiryFlags.byte(
                (InquiryFlags.wantsEntry, inquiry.wantsEntry), (InquiryFlags.hasKnown, inquiry.known != nil),
                (InquiryFlags.wantsWatermark, inquiry.wantsWatermark),
                (InquiryFlags.isOfStandIn, inquiry.isOfStandIn),
                (InquiryFlags.isOfLockHolder, inquiry.isOfLockHolder),
                (InquiryFlags.isBrief, inquiry.isBrief),
                (InquiryFlags.hasLockHolder, inquiry.lockHolder != nil),
                (InquiryFlags.releasesLock, inquiry.releasesLock)
            ))
        if let known = inquiry.known { write(known) }
        if let holder = inquiry.lockHolder { write(holder) }
    }

    mutating func write(_ testimony: Testimony) {
        let primary: UInt8 =
            switch testimony.primary {
            case .undisputed: 0
            case .witness(let isConfirmed):
                InquiryFlags.claimsSlot | (isConfirmed ? InquiryFlags.isConfirmed : 0)
            case .other: InquiryFlags.namesOther
            }
        write(
            primary
                | InquiryFlags.byte(
                    (InquiryFlags.holdsKey, testimony.holdsKey),
                    (InquiryFlags.hasEntry, testimony.entry != nil),
                    (InquiryFlags.isSettled, testimony.isSettled),
                    (InquiryFlags.vetoesKnown, testimony.vetoesKnown),
                    (InquiryFlags.hasWatermark, testimony.watermark != nil)))
        if case .other(let member) = testimony.primary { write(member) }
        if let watermark = testimony.watermark {
            write(watermark)
            write(testimony.leftovers.rawValue)
        }
        if let entry = testimony.entry {
            writeStoredForm(metadata: entry.metadata, stored: entry.bytes.span)
            write(marks: testimony.marks)
        } else if let version = testimony.withheld {
            write(version)
            write(marks: testimony.marks)
        } else if testimony.veto != 0 {
            write(testimony.veto)
        }
    }
}

extension WireReader {
    @_lifetime(self: copy self)
    mutating func readInquiry() throws(WireError) -> Inquiry {
        let key = try readKey()
        let flags = try readUInt8()
        return Inquiry(
            key: key, wantsEntry: flags & InquiryFlags.wantsEntry != 0,
            known: flags & InquiryFlags.hasKnown != 0 ? try readVersion() : nil,
            wantsWatermark: flags & InquiryFlags.wantsWatermark != 0,
            isOfStandIn: flags & InquiryFlags.isOfStandIn != 0,
            isOfLockHolder: flags & InquiryFlags.isOfLockHolder != 0,
            isBrief: flags & InquiryFlags.isBrief != 0,
            lockHolder: flags & InquiryFlags.hasLockHolder != 0 ? try readUInt64() : nil,
            releasesLock: flags & InquiryFlags.releasesLock != 0)
    }

    @_lifetime(self: copy self)
    mutating func readTestimony() throws(WireError) -> Testimony {
        let flags = try readUInt8()
        var testimony = Testimony(
            holdsKey: flags & InquiryFlags.holdsKey != 0, isSettled: flags & InquiryFlags.isSettled != 0,
            vetoesKnown: flags & InquiryFlags.vetoesKnown != 0)
        if flags & InquiryFlags.claimsSlot != 0 {
            testimony.primary = .witness(isConfirmed: flags & InquiryFlags.isConfirmed != 0)
        }
        if flags & InquiryFlags.namesOther != 0 { testimony.primary = .other(try readNodeID()) }
        if flags & InquiryFlags.hasWatermark != 0 {
            testimony.watermark = try readWatermark()
            testimony.leftovers = Testimony.Leftovers(rawValue: try readUInt8()) ?? .inThisSlot
        }
        if flags & InquiryFlags.hasEntry != 0 {
            testimony.entry = try readStoredForm()
            testimony.marks = try readMarks()
        } else if remainingByteCount > 0, !testimony.holdsKey {
            testimony.veto = try readUInt64()
        } else if remainingByteCount > 0 {
            testimony.withheld = try readVersion()
            testimony.marks = try readMarks()
        }
        return testimony
    }
}
