package import GridVersioning

/// What became of the value of a key; the numbers are part of the protocol.
package enum ChangeKind: UInt8, Hashable, Sendable {
    case stored = 0
    case deleted = 1
    case expired = 2
    case invalidated = 3
    /// A marker without a key: changes of any key may be missing before this position.
    case gap = 4
}

/// One change in the log of the member that made it.
package struct ChangeRecord: Hashable, Sendable {
    /// When and where it was logged, which orders the changes of all members.
    package let position: Version
    package let kind: ChangeKind
    package let key: [UInt8]
    package let version: Version
    /// What was stored, if a watcher wants that.
    package let form: StoredForm?

    package init(at position: Version, _ kind: ChangeKind, key: [UInt8], version: Version, form: StoredForm?)
    {
        self.position = position
        self.kind = kind
        self.key = key
        self.version = version
        self.form = form
    }

    /// A gap that ends at `position`.
    package init(gapAt position: Version) {
        self.init(at: position, .gap, key: [], version: position, form: nil)
    }

    /// About how much memory it takes.
    package var byteCount: Int { 192 + key.count + (form?.bytes.count ?? 0) }
}

/// A question to every owner for the changes after a position.
package struct ChangeQuestion: Hashable, Sendable {
    /// An interest that the owners are to log changes for, whether it is new or renewed.
    package struct Registration: Hashable, Sendable {
        package let interest: ChangeInterest
        package let wantsValues: Bool

        package init(_ interest: ChangeInterest, wantsValues: Bool) {
            self.interest = interest
            self.wantsValues = wantsValues
        }
    }

    /// How many watchers one member may have, and so how many registrations a question.
    package static let maximumWatcherCount = 16_384

    /// The position after which changes are wanted; `nil` asks for no changes.
    package var after: Version?
    /// The bits of the interests whose changes are wanted.
    package var mask: UInt64
    /// Whether the asker wants a nudge when there are more.
    package var listens: Bool
    package var registrations: [Registration]

    package init(after: Version?, mask: UInt64, listens: Bool, registrations: [Registration]) {
        self.after = after
        self.mask = mask
        self.listens = listens
        self.registrations = registrations
    }
}

/// What one owner answers to a ``ChangeQuestion``, or all of them together.
package struct ChangePage: Hashable, Sendable {
    /// How many records one owner tells at most.
    package static let maximumRecordCount = 1_024

    /// In the order of their positions.
    package var records: [ChangeRecord] = []
    /// When the question was asked.
    package let askedAt: HybridTimestamp
    /// Up to where the records are complete; before ``present`` when there are more.
    package var end: Version
    /// For each registration since when its changes are logged; `nil` when an owner has no room for it.
    package var loggedSince: [HybridTimestamp?] = []
    /// The bits of the interests of which records after the asked position were dropped, and the latest of those positions.
    package var droppedMask: UInt64 = 0
    package var droppedUpTo = HybridTimestamp.zero
    /// Whether an owner did not answer.
    package var isPartial = false
    /// A fingerprint of the owners that were asked.
    package var owners: UInt64 = 0

    package init(askedAt: HybridTimestamp) {
        self.askedAt = askedAt
        end = Version(after: askedAt)
    }

    /// The position behind all that was logged when the question was asked.
    package var present: Version { Version(after: askedAt) }

    /// Adds the page of one more owner.
    package mutating func add(_ other: ChangePage) {
        end = min(end, other.end)
        records = (records + other.records).filter { $0.position <= end }.sorted { $0.position < $1.position }
        loggedSince =
            loggedSince.isEmpty
            ? other.loggedSince
            : zip(loggedSince, other.loggedSince).map { own, new in
                own.flatMap { own in new.map { max(own, $0) } }
            }
        droppedMask |= other.droppedMask
        droppedUpTo = max(droppedUpTo, other.droppedUpTo)
    }
}

extension Version {
    /// The greatest version of a stamp.
    package init(after stamp: HybridTimestamp) {
        self.init(timestamp: stamp, origin: OriginTag(rawValue: .max))
    }
}
