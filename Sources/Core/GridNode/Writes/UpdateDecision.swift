import GridCollections
package import GridDeterminism
package import GridReplication
package import GridStore
package import GridVersioning

/// Decides an ``EntryUpdate`` against the entry that a replica holds.
package struct UpdateDecision {
    private let update: EntryUpdate
    private let wall: WallTime
    private let maximumValueByteCount: Int
    /// What the update stores, if it says so itself.
    package let newValue: [UInt8]
    /// What the caller is told.
    package private(set) var result = UpdateResult()
    /// The version that was stored, also when the caller is told that nothing was deleted.
    private(set) var written: Version?

    package init(update: EntryUpdate, at wall: WallTime, maximumValueByteCount: Int) {
        self.update = update
        self.wall = wall
        self.maximumValueByteCount = maximumValueByteCount
        newValue = if case .store(let value) = update.value { value } else { [] }
    }

    /// Looks at what is held and says what becomes of it; `stamp` is called once, and only for a change.
    package mutating func decide(held: EntryMetadata?, value: Span<UInt8>?, stamp: () -> Version)
        -> EntryChange
    {
        if update.reportsPrevious, let held, let value {
            result.previous = FoundEntry(
                value: [UInt8](copying: value), version: held.version, expiry: held.expiry)
        }
        let live = value == nil ? nil : held
        let expiry = newExpiry(replacing: live)
        guard isConditionMet(by: live, newExpiry: expiry) else {
            guard update.condition == .ifPresent, update.value == .delete,
                !PlantedDefect.skippedTombstone.isPlanted
            else { return .none }
            // A member that is out of reach may hold the key.
            let version = stamp()
            written = version
            return .delete(version: version)
        }
        let hasPassed = expiry.map { $0 <= wall } ?? false
        switch update.value {
        case .store:
            let version = apply(stamp)
            return hasPassed ? .delete(version: version) : .store(version: version, expiry: expiry)
        case .keep:
            guard live != nil else { return .none }
            let version = apply(stamp)
            return hasPassed ? .delete(version: version) : .changeExpiry(version: version, expiry: expiry)
        case .delete:
            return .delete(version: apply(stamp))
        case .edit(let edit):
            let (edited, outcome) = edit.apply(to: value, maximumByteCount: maximumValueByteCount)
            result.edit = outcome
            guard let edited else { return .none }
            let version = apply(stamp)
            return hasPassed
                ? .delete(version: version) : .rewrite(edited, version: version, expiry: expiry)
        }
    }

    private func isConditionMet(by live: EntryMetadata?, newExpiry: WallTime?) -> Bool {
        switch update.condition {
        case .always: return true
        case .ifPresent: return live != nil
        case .ifAbsent: return live == nil
        case .ifVersion(let version): return live?.version == version
        case .ifExpiry(let condition):
            guard let live else { return false }
            // No expiry is later than any.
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
        switch update.expiry {
        case .never: nil
        case .at(let time): time
        case .keep: live?.expiry
        case .keepOrBegin(let time): live == nil ? time : live?.expiry
        }
    }
}
