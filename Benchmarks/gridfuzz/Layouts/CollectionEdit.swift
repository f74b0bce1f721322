import GridDeterminism
import GridStore

/// A change of a run of numbered members, as an operation for the store and as a change of the model.
struct CollectionEdit {
    private enum Action: CaseIterable {
        case add, addExpiring, remove, expire
    }

    let kind: CollectionKind
    private let action: Action
    private let names: [[UInt8]]
    private let value: [UInt8]
    private let expiry: UInt64?

    /// The elements that it adds have a total size near one of the `thresholds`.
    init(_ kind: CollectionKind, _ choices: inout FuzzChoices, thresholds: [Int], at now: WallTime) {
        let action = choices.one(of: kind == .hash ? Action.allCases : [.add, .remove])
        let count = choices.one(of: [1, 1, 2, 3, 8, 20, 64, 257, 1_000])
        let first = choices.number(below: 16) * max(1, count / 4)
        let (byteCount, digit) = (choices.byteCount(near: thresholds) / count, choices.byte())
        let padding = [UInt8](repeating: 0x2E, count: kind == .hash ? 0 : byteCount)
        (self.kind, self.action) = (kind, action)
        names = (first..<first + count).map { Array(String($0).utf8) + padding }
        let score = Score(Double(digit % 4)).bytes
        value =
            switch kind {
            // Eviction looks for integers, and zeros that are left behind read as a damaged record.
            case .hash: [UInt8](repeating: digit < 128 ? 0 : 0x30 + digit % 10, count: byteCount)
            case .sortedSet: score.indices.map { score[$0] }
            case .set, .list: []
            }
        let lifetime = choices.one(of: [1, 1_000, 5_000, 3_600_000, 0] as [UInt64])
        expiry = lifetime == 0 || action == .add ? nil : now.milliseconds + lifetime
    }

    var byteCount: Int { names.count * (names[0].count + value.count + 64) }

    var operation: CollectionOperation {
        let time = Int64(expiry ?? 0)
        var operation =
            switch action {
            case .add: CollectionOperation(kind == .list ? .push : .put, of: kind)
            case .addExpiring: CollectionOperation(.putExpiring, of: kind, first: time)
            case .expire: CollectionOperation(.expire, of: kind, first: time)
            case .remove where kind == .list:
                CollectionOperation(.trim, of: kind, first: Int64(names.count), second: -1)
            case .remove: CollectionOperation(.remove, of: kind)
            }
        let hasValues = (action == .add || action == .addExpiring) && (kind == .hash || kind == .sortedSet)
        for name in names {
            operation.append(name.span)
            if hasValues { operation.append(value.span) }
        }
        return operation
    }

    func apply(to entry: inout ModelEntry) {
        guard kind != .list else {
            entry.elements =
                action == .add ? entry.elements + names : Array(entry.elements.dropFirst(names.count))
            return
        }
        for name in names {
            switch action {
            case .add, .addExpiring: entry.members[name] = ModelEntry.Field(value: value, expiry: expiry)
            case .expire: entry.members[name]?.expiry = expiry
            case .remove: entry.members[name] = nil
            }
        }
    }
}
