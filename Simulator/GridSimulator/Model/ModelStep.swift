import GridDeterminism
import GridReplication
import GridVersioning

/// A live entry of the sequential model.
struct ModelValue: Hashable {
    var bytes: [UInt8]
    var expiry: WallTime?
}

/// What a change does to one key of a single sequential cache.
///
/// It shares no code with the product's decision, so that a mistake there is not repeated here.
struct ModelStep {
    private(set) var isApplied = false
    private(set) var edit: ValueEdit.Outcome?
    /// The entry afterwards; `nil` for none.
    private(set) var next: ModelValue?
    /// Whether ``next`` takes its bytes from the entry before.
    private(set) var inheritsBytes = false
    private let previous: FoundEntry?

    /// Carries out `update` on `current`, which has `version`.
    init(_ update: EntryUpdate, on current: ModelValue?, version: Version?) {
        next = current
        if update.reportsPrevious, let current, let version {
            previous = FoundEntry(value: current.bytes, version: version, expiry: current.expiry)
        } else {
            previous = nil
        }
        let expiry = Self.expiry(after: update.expiry, of: current)
        guard Self.holds(update.condition, for: current, version: version, expiry: expiry) else { return }
        let bytes: [UInt8]?
        switch update.value {
        case .delete:
            (isApplied, next) = (true, nil)
            return
        case .store(let value): bytes = value
        case .keep: (bytes, inheritsBytes) = (current?.bytes, true)
        case .edit(let change):
            (bytes, edit) = Self.edit(current?.bytes, by: change)
            inheritsBytes = current != nil
        }
        guard let bytes else { return }
        (isApplied, next) = (true, ModelValue(bytes: bytes, expiry: expiry))
    }

    /// Whether a client that was told `result` could have been served by this step.
    func explains(_ result: UpdateResult) -> Bool {
        result.isApplied == isApplied && result.edit == edit && result.previous == previous
    }

    private static func expiry(after change: EntryUpdate.ExpiryChange, of current: ModelValue?) -> WallTime? {
        switch change {
        case .never: nil
        case .at(let time): time
        case .keep: current?.expiry
        case .keepOrBegin(let time): current == nil ? time : current?.expiry
        }
    }

    private static func holds(
        _ condition: EntryUpdate.Condition, for current: ModelValue?, version: Version?, expiry: WallTime?
    ) -> Bool {
        guard let current else { return condition == .always || condition == .ifAbsent }
        let (before, after) = (current.expiry ?? .maximum, expiry ?? .maximum)
        return switch condition {
        case .always, .ifPresent: true
        case .ifAbsent: false
        case .ifVersion(let wanted): wanted == version
        case .ifExpiry(.absent): current.expiry == nil
        case .ifExpiry(.present): current.expiry != nil
        case .ifExpiry(.earlier): before < after
        case .ifExpiry(.later): before > after
        case .ifExpiry(.presentAndLater): current.expiry != nil && before > after
        case .ifAtMost: preconditionFailure("no workload bounds a counter")
        }
    }

    private static func edit(_ bytes: [UInt8]?, by edit: ValueEdit) -> ([UInt8]?, ValueEdit.Outcome) {
        switch edit {
        case .add(let difference):
            guard let number = Int64(String(decoding: bytes ?? Array("0".utf8), as: UTF8.self)) else {
                return (nil, .notAnInteger)
            }
            return (Array("\(number + difference)".utf8), .number(number + difference))
        case .append(let tail):
            let whole = (bytes ?? []) + tail
            return (whole, .number(Int64(whole.count)))
        case .addDecimal, .overwrite, .editBits, .operate:
            preconditionFailure("no workload makes the edit \(edit)")
        }
    }
}
