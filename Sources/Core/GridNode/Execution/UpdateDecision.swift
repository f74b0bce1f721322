import GridCollections
package import GridDeterminism
package import GridReplication
package import GridStore
package import GridVersioning

/// Works out what an update does to the entry that this node holds, and collects its result.
package struct UpdateDecision {
    let rule: UpdateRule
    let wall: WallTime
    private let maximumValueByteCount: Int
    /// What the caller is told.
    package private(set) var result = UpdateResult()
    /// The version that was stored, also when the caller is told that nothing was deleted.
    private(set) var written: Version?
    /// The previous version, if the other owners need only the difference from it.
    private(set) var delta: PriorVersion?
    private(set) var effect = ChangeEffect.unseen
    private var isRemoval = false

    package init(_ rule: UpdateRule, at wall: WallTime, maximumValueByteCount: Int) {
        self.rule = rule
        self.wall = wall
        self.maximumValueByteCount = maximumValueByteCount
    }

    /// The new expiry if the update is a blind store that has not expired already, and otherwise `.none`.
    ///
    /// Such an update needs no look at the entry, only ``conclude(storing:)``.
    @inline(__always)
    var expiryOfBlindStore: WallTime?? {
        guard case .store = rule.action, case .none = rule.labelling, rule.isBlind else { return .none }
        guard case .at(let time) = rule.expiry else { return .some(nil) }
        return time > wall ? time : .none
    }

    mutating func conclude(storing version: Version) {
        (result.version, written, effect) = (version, version, .stored)
    }

    /// Returns the change that the update makes to the `held` entry and its `value`, with `operand` as the new value.
    ///
    /// `stamp` is called once, and only for a change.
    package mutating func decide(
        held: EntryMetadata?, value: Span<UInt8>?, operand: Span<UInt8>, stamp: () -> Version
    )
        -> EntryChange
    {
        if _slowPath(held?.isCollection == true), value != nil, rule.needsString { return leave(.wrongKind) }
        if rule.reportsPrevious, let held, let value {
            result.previous = FoundEntry(held, value, showsLabel: rule.labelling == .leasing)
        }
        let live = value == nil ? nil : held
        let expiry = newExpiry(replacing: live)
        let isPast = expiry.map { $0 <= wall } ?? false
        guard isConditionMet(by: live, newExpiry: expiry) else {
            guard case .ifPresent = rule.condition,
                rule.action == .delete || rule.action == .keep && rule.expiry.isDeletion(at: wall),
                !PlantedDefect.skippedTombstone.isPlanted
            else { return .none }
            // Leave a tombstone anyway: an unreachable member may hold the key, or a load of it may be under way. `EXPIRE` of a
            // missing key leaves one only if the client set a time in the past, not if its TTL ran out in transit.
            let version = stamp()
            (written, effect) = (version, .deletedNothing)
            return .delete(version: version)
        }
        let change = change(of: live, value, by: operand, to: expiry, stamp)
        guard let written else { return change }
        if case .delete = change {
            effect = live == nil && rule.condition != .always ? .deletedNothing : .deleted
        } else {
            effect = isPast ? .deleted : .stored
        }
        guard case .none = rule.labelling else {
            if effect != .stored, live?.isLive(at: wall) != true { effect = .unseen }
            return change
        }
        guard isPast else { return change }
        delta = nil
        if rule.action != .delete, !rule.expiry.isDeletion(at: wall) { effect = .expired }
        return .delete(version: written)
    }

    /// Returns the change for the collection operation that begins with `head`; call ``conclude(_:)`` once the store has made it.
    package mutating func decide(
        _ head: OperationHead?, held: EntryMetadata?, isLive: Bool, stamp: () -> Version
    ) -> CollectionChange? {
        let live = isLive ? held : nil
        let expiry = newExpiry(replacing: live)
        guard isConditionMet(by: live, newExpiry: expiry) else { return nil }
        guard let head else {
            result.edit = .collection(CollectionResult(.unknownOperation))
            return nil
        }
        var (kind, isReplaced): (UInt8, Bool) = (0, false)
        if case .collection(let held) = held?.encoding { kind = held.rawValue }
        if case .replace = head.code { isReplaced = true }
        if case .remove = head.code { isRemoval = true }
        let isContinued = !isReplaced && kind == head.kind.rawValue
        guard isContinued || isReplaced || live == nil else {
            result.edit = .collection(CollectionResult(.wrongKind, number: Int64(kind)))
            return nil
        }
        if case .operate(isRead: true) = rule.action { return CollectionChange(version: nil, expiry: expiry) }
        if let held, isContinued, isLive || held.isTombstone, !PlantedDefect.wholeCollection.isPlanted {
            delta = PriorVersion(held.version, isOfCollection: true)
        }
        return CollectionChange(version: stamp(), expiry: expiry)
    }

    /// Records the result of the collection operation.
    @inline(__always)
    package mutating func conclude(_ report: consuming CollectionReport) {
        (result.version, written) = (report.version, report.version)
        if report.result.hasElements {
            // Removing members that are absent leaves only removal records, which clients do not see.
            effect = isRemoval && report.result.number == 0 ? .unseen : .stored
        } else {
            effect = report.result.hadElements ? .deleted : .deletedNothing
        }
        result.edit = .collection(report.result)
    }

    private mutating func change(
        of live: EntryMetadata?, _ value: Span<UInt8>?, by operand: Span<UInt8>, to expiry: WallTime?,
        _ stamp: () -> Version
    ) -> EntryChange {
        let byteCount = live?.valueByteCount(storedByteCount: value?.count ?? 0) ?? 0
        switch rule.action {
        case .store:
            if case .ifAbsent = rule.condition, rule.labelling != .leasing {
                return .claim(version: apply(stamp), expiry: expiry)
            }
            // A lock that is renewed by `SET XX` or `GETSET` stays a lock.
            if live?.isClaimed == true, !rule.isBlind { return .swap(version: apply(stamp), expiry: expiry) }
            guard case .ifVersion = rule.condition else {
                return .store(version: apply(stamp), expiry: expiry)
            }
            return .swap(version: apply(stamp), expiry: expiry)
        case .keep:
            guard let live else { return .none }
            delta =
                live.isCollection
                ? PriorVersion(live.version, isOfCollection: true)
                : PriorVersion(live.version, byteCount: byteCount)
            return .changeExpiry(version: apply(stamp), expiry: expiry)
        case .delete:
            return .delete(version: apply(stamp))
        case .add(let difference):
            var number: Int64? = 0
            if let value { number = Int64(decimal: value) }
            guard let number else { return leave(.notAnInteger) }
            if case .ifAtMost(let bound) = rule.condition, number > bound { return .none }
            let (sum, overflows) = number.addingReportingOverflow(difference)
            guard !overflows else { return leave(.overflow) }
            result.edit = .number(sum)
            return .number(sum, version: apply(stamp), expiry: expiry)
        case .addDecimal(let difference):
            var sum: DecimalNumber? = difference.number
            if let value {
                guard let number = DecimalNumber(value) else { return leave(.notADecimal) }
                sum = number.adding(difference.number)
            }
            guard let sum else { return leave(.decimalOverflow) }
            result.edit = .decimal(sum)
            return .rewrite(Array(sum.description.utf8), version: apply(stamp), expiry: expiry)
        case .operate:
            preconditionFailure("an operation on a collection is decided like a change of a string")
        case .append:
            return splice(
                [ValuePiece([UInt8](copying: operand), at: byteCount)], of: live, byteCount: byteCount,
                expiry, stamp)
        case .overwrite(let offset):
            guard !operand.isEmpty else { return leave(.number(Int64(byteCount))) }
            guard offset <= .max - operand.count else { return leave(.tooLong(byteCount: .max)) }
            return splice(
                [ValuePiece([UInt8](copying: operand), at: offset)], of: live, byteCount: byteCount, expiry,
                stamp)
        case .editBits:
            return editBits(BitEdit(operand: operand), of: live, value, expiry, stamp)
        }
    }

    /// Whether the value stays within its limit.
    package func permits(_ edit: BitEdit) -> Bool { edit.writtenEnd <= maximumValueByteCount }

    @inline(never)
    private mutating func editBits(
        _ edit: BitEdit?, of live: EntryMetadata?, _ value: Span<UInt8>?, _ expiry: WallTime?,
        _ stamp: () -> Version
    ) -> EntryChange {
        guard let edit else { return leave(.collection(CollectionResult(.unknownOperation))) }
        guard permits(edit) else { return leave(.tooLong(byteCount: edit.writtenEnd)) }
        let (results, pieces) = if let value { edit.apply(to: value) } else { edit.apply(to: Span()) }
        defer { result.edit = .fields(results) }
        return pieces.isEmpty ? .none : splice(pieces, of: live, byteCount: value?.count ?? 0, expiry, stamp)
    }

    private mutating func splice(
        _ pieces: [ValuePiece], of live: EntryMetadata?, byteCount: Int, _ expiry: WallTime?,
        _ stamp: () -> Version
    ) -> EntryChange {
        let total = max(byteCount, pieces.end)
        guard total <= maximumValueByteCount else { return leave(.tooLong(byteCount: total)) }
        result.edit = .number(Int64(total))
        delta = live.flatMap { PriorVersion($0.version, byteCount: total) }
        return .splice(pieces, version: apply(stamp), expiry: expiry)
    }

    /// Ends an edit with `outcome`, and leaves the entry unchanged.
    private mutating func leave(_ outcome: ValueEdit.Outcome) -> EntryChange {
        result.edit = outcome
        return .none
    }

    @inline(__always)
    private func isConditionMet(by live: EntryMetadata?, newExpiry: WallTime?) -> Bool {
        switch rule.condition {
        // A bound is checked where the number is parsed.
        case .always, .ifAtMost: return true
        case .ifPresent: return live != nil
        case .ifAbsent: return live == nil
        case .ifVersion(let version): return live?.version == version
        case .ifExpiry(let condition):
            guard let live else { return false }
            // An entry without expiry counts as expiring later than any other.
            let (current, new) = (live.expiry ?? .maximum, newExpiry ?? .maximum)
            return switch condition {
            case .absent: live.expiry == nil
            case .present: live.expiry != nil
            case .earlier: current < new
            case .later: current > new
            case .presentAndLater: live.expiry != nil && current > new
            }
        }
    }

    private mutating func apply(_ stamp: () -> Version) -> Version {
        let version = stamp()
        result.version = version
        written = version
        return version
    }

    private func newExpiry(replacing live: EntryMetadata?) -> WallTime? {
        switch rule.expiry {
        case .never: nil
        case .at(let time): time
        case .keep: live?.expiry
        case .keepOrBegin(let time): live == nil ? time : live?.expiry
        }
    }
}
