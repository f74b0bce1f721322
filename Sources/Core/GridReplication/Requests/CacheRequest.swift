private import GridCollections
package import GridDeterminism
package import GridStore
package import GridVersioning

/// What a caller asks of the cluster about one key, or about keys of one slot.
package enum CacheRequest: Hashable, Sendable {
    /// Read the value of `key`; nothing older than `floor` will do.
    case read(key: [UInt8], level: ReadLevel, floor: Version? = nil)
    /// Read the value of `key`; an answer must be proven not to miss any write that is older than `maximumStaleness`.
    case boundedRead(key: [UInt8], maximumStaleness: Duration)
    /// Read the value of `key` as a conditional change would see it, because one is going to depend on it.
    ///
    /// A read that `watches` gets no value. For an absent key it returns a removed entry, whose stamp serves as
    /// ``SlotTransaction/Requirement/absentSince``.
    case orderedRead(key: [UInt8], watches: Bool = false)
    /// Change the entry of a key.
    case update(EntryUpdate, concern: WriteConcern)
    /// Read and change keys of one slot together.
    case transaction(SlotTransaction, concern: WriteConcern)

    /// The key that the request is about; of a transaction the one of its first step.
    package var key: [UInt8] {
        switch self {
        case .read(let key, _, _), .boundedRead(let key, _), .orderedRead(let key, _): key
        case .update(let update, _): update.key
        case .transaction(let transaction, _): transaction.steps[0].key
        }
    }

    /// How many bytes of keys and values the request brings along.
    package var byteCount: Int {
        switch self {
        case .read, .boundedRead, .orderedRead: key.count
        case .update(let update, _): SlotTransaction.Step.update(update).byteCount
        case .transaction(let transaction, _): transaction.byteCount
        }
    }

    /// Whether the request uses key locks, and so must bypass the gate, because requests in flight may be waiting for those locks.
    package var usesLocks: Bool { locking != nil }

    package var locking: SlotTransaction.Locking? {
        if case .transaction(let transaction, _) = self { transaction.locking } else { nil }
    }

    /// Whether the request may change something.
    package var isUpdate: Bool {
        switch self {
        case .read, .boundedRead, .orderedRead: false
        case .update(let update, _): !update.isRead
        case .transaction(let transaction, _): transaction.isUpdate
        }
    }
}

/// One change to the entry of one key: when to make it, and what becomes of the value and of the expiry.
///
/// The primary of the key's slot decides and stamps it, atomically against its own copy. Only a change that does not look at the
/// current entry (``isBlind``) and has the concern `local` is stamped by the node that accepts it.
package struct EntryUpdate: Hashable, Sendable {
    /// Which current state the change requires.
    package enum Condition: Hashable, Sendable {
        case always
        /// A live entry exists.
        case ifPresent
        /// No live entry exists.
        case ifAbsent
        /// The live entry has this version: nobody has changed it since it was read.
        case ifVersion(Version)
        /// A live entry exists whose expiry is like this.
        case ifExpiry(ExpiryCondition)
        /// The integer that ``ValueEdit/add(_:)`` adds to is no greater than this; other changes ignore it.
        case ifAtMost(Int64)
    }

    /// How the expiry of the current entry must be, compared with the one that the change gives it.
    package enum ExpiryCondition: UInt8, Hashable, Sendable, CaseIterable {
        /// The entry does not expire.
        case absent
        /// The entry expires.
        case present
        /// The entry expires, and earlier than after the change.
        case earlier
        /// The entry expires later than after the change, or not at all.
        case later
        /// The entry expires, and later than after the change.
        case presentAndLater
    }

    /// What becomes of the value.
    package enum ValueChange: Hashable, Sendable {
        case store([UInt8])
        /// Keep the current value. Without a live entry nothing happens.
        case keep
        /// Delete the entry.
        case delete
        /// Make the value from the current one.
        case edit(ValueEdit)
    }

    /// What becomes of the expiry.
    package enum ExpiryChange: Hashable, Sendable {
        /// The entry does not expire.
        case never
        /// The entry expires at this time. A time that has passed deletes the entry.
        case at(WallTime)
        /// The entry keeps the expiry it has; a new entry does not expire.
        case keep
        /// The entry keeps the expiry it has, or has none; a new entry expires at this time.
        case keepOrBegin(at: WallTime)
    }

    package var key: [UInt8]
    package var condition: Condition
    package var value: ValueChange
    package var expiry: ExpiryChange
    /// Whether the caller wants to know what was there before.
    package var reportsPrevious: Bool
    package var labelling = UpdateRule.Labelling.none
    /// See ``UpdateRule/sparesLock``.
    package var sparesLock = false

    package init(
        key: [UInt8], condition: Condition = .always, value: ValueChange, expiry: ExpiryChange = .never,
        reportsPrevious: Bool = false
    ) {
        self.key = key
        self.condition = condition
        self.value = value
        self.expiry = expiry
        self.reportsPrevious = reportsPrevious
    }

    /// Stores `value` with a label, whatever the expiry.
    package init(
        key: [UInt8], condition: Condition = .always, value: [UInt8], behind label: EntryLabel,
        expiry: ExpiryChange
    ) {
        self.init(key: key, condition: condition, value: .store(label.bytes + value), expiry: expiry)
        labelling = .given
    }

    /// Whether the change can be made without looking at the current entry.
    package var isBlind: Bool { rule.isBlind }

    /// Whether it only reads a collection.
    package var isRead: Bool { if case .edit(.operate(_, isRead: true)) = value { true } else { false } }

    package init(
        key: [UInt8], condition: Condition = .always, _ operation: CollectionOperation,
        expiry: ExpiryChange = .keep
    ) {
        self.init(
            key: key, condition: condition,
            value: .edit(.operate(operation.bytes, isRead: operation.isRead)),
            expiry: expiry)
    }

    /// Stores the value and the expiry of `entry`, with its tags.
    package init(key: [UInt8], condition: Condition, storing entry: FoundEntry) {
        let expiry = entry.expiry.map { ExpiryChange.at($0) } ?? .never
        if let kind = entry.kind {
            self.init(
                key: key, condition: condition,
                CollectionOperation(.replace, of: kind).appending(entry.value), expiry: expiry)
            return
        }
        guard var label = entry.parsedLabel else {
            self.init(key: key, condition: condition, value: .store(entry.value), expiry: expiry)
            return
        }
        label.mark = nil
        self.init(key: key, condition: condition, value: entry.value, behind: label, expiry: expiry)
    }
}

/// The cluster's answer to a ``CacheRequest``.
package enum CacheAnswer: Hashable, Sendable {
    /// A read found a live entry.
    case found(FoundEntry)
    /// A read established that no live entry exists at the owners that were asked.
    case missing
    /// An update was decided.
    case updated(UpdateResult)
    /// A transaction was decided: what came of each step, or `nil` when a requirement did not hold and nothing was done.
    ///
    /// A step may have failed while the others were carried out.
    case decided([CacheAnswer]?)
    /// The request was not carried out, or its outcome is unknown.
    case failed(OperationFailure)
}

/// A live entry as a reader sees it: the value is not compressed.
package struct FoundEntry: Hashable, Sendable {
    package var value: [UInt8]
    package var version: Version
    /// When the entry expires, or `nil` if it does not.
    package var expiry: WallTime?
    /// Whether it was deleted or has expired, and only its version is remembered; a plain read is never told of such an entry.
    package var isRemoved: Bool
    /// The type of a collection, whose value is its flat form, or empty if it is large or was not asked for; `nil` for a string.
    package var kind: CollectionKind?
    /// The length of the whole value, if ``value`` is only the part that was asked for.
    package var wholeByteCount: Int?
    /// The bytes of its ``EntryLabel``, for a loader, a near copy, and a change that builds on the entry.
    package var label: [UInt8]?

    package init(
        value: [UInt8], version: Version, expiry: WallTime?, isRemoved: Bool = false,
        kind: CollectionKind? = nil, label: [UInt8]? = nil
    ) {
        (self.kind, self.label) = (kind, label)
        self.value = value
        self.version = version
        self.expiry = expiry
        self.isRemoved = isRemoved
    }

    /// Copies a part of a value, or all of it.
    package init(_ part: Span<UInt8>, of outline: EntryOutline) {
        self.init(value: [UInt8](copying: part), version: outline.version, expiry: outline.expiry)
        kind = outline.kind
        if part.count < outline.byteCount { wholeByteCount = outline.byteCount }
    }

    /// Copies an entry; with `showsLabel` the bytes begin with its label, if it has one.
    package init(_ held: EntryMetadata, _ bytes: Span<UInt8>, showsLabel: Bool) {
        let start = showsLabel && held.isLabelled ? EntryLabel.byteCount(beginning: bytes) ?? 0 : 0
        self.init(
            value: [UInt8](copying: bytes.extracting(droppingFirst: start)), version: held.version,
            expiry: held.expiry)
        kind = held.collectionKind
        if start > 0 { label = [UInt8](copying: bytes.extracting(first: start)) }
    }

    /// Copies these parts of a string, one after the other; a request for more than the whole value gets that instead.
    package init(_ held: EntryMetadata, _ value: Span<UInt8>, parts: [ValuePart]) {
        self.init(value: [], version: held.version, expiry: held.expiry)
        let byteCount = held.valueByteCount(storedByteCount: value.count)
        guard SlotTransaction.Extent.parts(parts).byteCount(of: byteCount) < byteCount else {
            self.value = [UInt8](copying: value)
            return
        }
        wholeByteCount = byteCount
        for part in parts { self.value.append(copying: value.extracting(part.range(inByteCount: byteCount))) }
    }

    package var parsedLabel: EntryLabel? { label.flatMap { EntryLabel(beginning: $0.span) } }
}

/// How an ``EntryUpdate`` was decided.
package struct UpdateResult: Hashable, Sendable {
    /// Holds the previous entry on the heap; few results have one, and inline it would double the size of every answer.
    private indirect enum Box: Hashable, Sendable {
        case entry(FoundEntry)
    }

    /// Whether the condition held and the change was made.
    package var isApplied: Bool { version != nil }
    /// The version that the change was given; `nil` when it was not made.
    package var version: Version?
    /// The live entry before the change, when the update asked for it and there was one.
    package var previous: FoundEntry? {
        get { if case .entry(let entry) = boxed { entry } else { nil } }
        set { boxed = newValue.map(Box.entry) }
    }
    private var boxed: Box?
    /// What came of an edit, when the update is one and its condition held.
    package var edit: ValueEdit.Outcome?

    /// Whether it tells no more than the version, as that of a plain write does.
    var isBare: Bool {
        @inline(__always) get { if case nil = boxed, case nil = edit { true } else { false } }
    }

    /// What came of an operation on a collection, or that the key holds one where a string was expected.
    package var collection: CollectionResult? {
        if case .collection(let result) = edit { result } else { nil }
    }

    /// Nothing was done.
    package init() {}

    package init(
        version: Version? = nil, previous: FoundEntry? = nil, edit: ValueEdit.Outcome? = nil
    ) {
        self.version = version
        self.edit = edit
        self.previous = previous
    }
}

extension CacheAnswer {
    /// The size with which the request is to begin again, if it was postponed.
    package var postponedSize: RequestSize? {
        if case .failed(.postponed(let size)) = self { size } else { nil }
    }

    /// How many bytes of values the answer contains.
    package var valueByteCount: Int {
        switch self {
        case .found(let entry): entry.value.count
        case .updated(let result):
            result.isBare ? 0 : result.previous?.value.count ?? result.collection?.items.count ?? 0
        case .decided(let answers): answers?.reduce(0) { $0 + $1.valueByteCount } ?? 0
        case .missing, .failed: 0
        }
    }
}
