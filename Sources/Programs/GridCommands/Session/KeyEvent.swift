import GridDeterminism
import GridReplication
import GridStore

/// One event on a key, as a keyspace notification reports it.
package struct KeyEvent: Sendable {
    let word: String
    /// The letter of `notify-keyspace-events` that selects it.
    let kind: KeyEventSelection
    /// The name under which the cluster keeps the key.
    let name: [UInt8]

    /// The events of an update that was applied at `wall`, for a command that may have `names` of its own.
    static func all(
        of update: EntryUpdate, _ result: UpdateResult, at wall: WallTime, as names: KeyEventNames?
    ) -> [KeyEvent] {
        words(of: update, result, at: wall, as: names).map { KeyEvent(word: $0, kind: $1, name: update.key) }
    }

    private static func words(
        of update: EntryUpdate, _ result: UpdateResult, at wall: WallTime, as names: KeyEventNames?
    ) -> [(String, KeyEventSelection)] {
        guard !update.claimsLease, update.value != .delete || update.condition != .ifAbsent else { return [] }
        if update.expiry.isDeletion(at: wall) { return [("del", .generic)] }
        let isEmptied = result.collection?.hasElements == false
        if let names {
            return [
                update.value == .delete || isEmptied ? (names.deleted, .generic) : (names.stored, names.kind)
            ]
        }
        let expiry: [(String, KeyEventSelection)] =
            if case .at = update.expiry { [("expire", .generic)] } else { [] }
        switch update.value {
        case .store: return update.keepsWriteStamp ? expiry : [("set", .string)] + expiry
        case .delete: return [("del", .generic)]
        case .keep:
            let hadExpiry = update.condition == .ifExpiry(.present) || result.previous?.expiry != nil
            return update.expiry == .never && hadExpiry ? [("persist", .generic)] : expiry
        case .edit(.operate(let operand, _)):
            guard let head = OperationHead(operand.span),
                let word = head.eventWord(of: operand, telling: result.collection?.number ?? 0)
            else { return [] }
            if head.code == .putExpiring, head.first > 0, !head.options.contains(.removes) {
                return [(word, .hash), ("hexpire", .hash)]
            }
            return isEmptied ? [(word, head.eventKind), ("del", .generic)] : [(word, head.eventKind)]
        case .edit(let edit): return [(edit.eventWord, .string)] + expiry
        }
    }
}

extension ValueEdit {
    fileprivate var eventWord: String {
        switch self {
        case .add: "incrby"
        case .addDecimal: "incrbyfloat"
        case .append: "append"
        case .overwrite: "setrange"
        case .editBits: "setbit"
        case .operate: "set"
        }
    }
}
