import GridCollections
import GridDeterminism
import GridIdentity
import GridNode
import GridReplication
import GridSimulatedCluster
import GridStore
import GridVersioning

/// The key of one collection: what clients do with it, and how their numbers are spelled in requests and replies.
struct CollectionKey {
    enum Size: CaseIterable {
        /// Stored flat, as a rule.
        case small
        /// Grows into pages and shrinks again.
        case large
        /// Holds ballast that no call touches, so that a ``CopyMeter`` can count its whole copies.
        case bulky
    }

    /// What befalls the key as a whole, besides a rare delete.
    enum Fate: CaseIterable {
        case stays
        case isEmptied
        case isReplaced
        case expires
    }

    /// The members of the ballast, and what they are padded with.
    static let ballast = 1_000..<1_400
    static let ballastPadding = [UInt8](repeating: 0xB7, count: 32)
    private static let digitCount = 8

    let bytes: [UInt8]
    let slot: KeySlot
    let kind: CollectionKind
    let size: Size
    let fate: Fate

    init(_ key: (bytes: [UInt8], slot: KeySlot), chance: RandomStream) {
        var chance = chance
        (bytes, slot) = key
        kind = CollectionKind.allCases[chance.next(below: 4)]
        size = [.small, .small, .large, .large, .large, .bulky][chance.next(below: 6)]
        fate = size == .bulky ? .stays : Fate.allCases[chance.next(below: 4)]
    }

    /// How many different members clients put into it.
    var memberCount: Int { size == .small ? 12 : 150 }

    // MARK: Requests

    func update(for action: CollectionAction, on kind: CollectionKind) -> EntryUpdate {
        switch action {
        case .delete(let isBlind):
            EntryUpdate(key: bytes, condition: isBlind ? .always : .ifPresent, value: .delete)
        case .store: EntryUpdate(key: bytes, value: .store(Array("text".utf8)))
        case .expire(let time):
            EntryUpdate(
                key: bytes, condition: .ifPresent, value: .keep, expiry: time.map { .at($0) } ?? .never)
        case .put, .add, .remove, .push, .pop, .trim, .list, .count:
            EntryUpdate(key: bytes, operation(for: action, on: kind))
        }
    }

    private func operation(for action: CollectionAction, on kind: CollectionKind) -> CollectionOperation {
        let values: CollectionOperation.Options = kind == .hash || kind == .sortedSet ? .withValues : []
        let isRanked = kind == .list || kind == .sortedSet
        func make(_ operation: CollectionOperation, _ members: [Int], value: Int? = nil)
            -> CollectionOperation
        {
            var operation = operation
            for member in members {
                let name = name(of: member)
                operation.append(name.span)
                guard let value, kind != .set else { continue }
                let digits = Array("\(value)".utf8)
                if kind == .hash {
                    operation.append(digits.span)
                } else {
                    operation.append(Score(Double(value)))
                }
            }
            return operation
        }
        switch action {
        case .put(let members, let value):
            return make(CollectionOperation(.put, of: kind), members, value: value)
        case .add(let member, let amount):
            return make(CollectionOperation(.add, of: kind), [member], value: amount)
        case .remove(let members): return make(CollectionOperation(.remove, of: kind), members)
        case .push(let members, let isAtHead):
            return make(CollectionOperation(.push, of: kind, isAtHead ? .reversed : []), members)
        case .pop(let count, let isFromEnd):
            let options = values.union(isFromEnd ? [.removes, .reversed] : .removes)
            return isRanked
                ? CollectionOperation(.range, of: kind, options, second: Int64(count - 1))
                : CollectionOperation(.draw, of: kind, options, first: Int64(count))
        case .trim(let kept): return CollectionOperation(.trim, of: kind, first: Int64(-kept), second: -1)
        case .list: return CollectionOperation(isRanked ? .range : .list, of: kind, values, second: -1)
        case .count: return CollectionOperation(.count, of: kind)
        case .delete, .store, .expire: preconditionFailure("\(action) is no operation on a collection")
        }
    }

    /// Names sort like their numbers.
    private func name(of member: Int) -> [UInt8] {
        let digits = Array("\(member)".utf8)
        let padding = [UInt8](repeating: UInt8(ascii: "."), count: size == .small ? 0 : 16)
        return [UInt8](repeating: UInt8(ascii: "0"), count: max(0, Self.digitCount - digits.count)) + digits
            + (Self.ballast.contains(member) ? Self.ballastPadding : padding)
    }

    // MARK: Replies

    func reply(from update: UpdateResult, to action: CollectionAction, on kind: CollectionKind)
        -> Contents.Reply
    {
        var reply = Contents.Reply(isApplied: update.isApplied)
        guard let result = update.collection else { return reply }
        reply.isWrongKind = result.status == .wrongKind
        guard result.status == .done else {
            // The model predicts no other refusal.
            if !reply.isWrongKind { reply.number = -Int(result.status.rawValue) }
            return reply
        }
        reply.hadElements = result.hadElements
        switch action {
        case .add(let member, _):
            reply.elements = result.copiedItems.map { .init(member: member, value: value(from: $0, kind)) }
        case .pop, .list: reply.elements = elements(in: result, kind)
        case .put, .remove, .push, .trim, .count, .delete, .store, .expire: reply.number = Int(result.number)
        }
        return reply
    }

    /// What a store holds, whether or not it has expired.
    func contents(at life: MemberLife) -> Contents {
        let held = life.replica.store.withStoredEntry(forKey: bytes.span, in: slot) {
            ($0, [UInt8](copying: $1))
        }
        guard let (metadata, stored) = held, !metadata.isTombstone else { return Contents() }
        guard let kind = metadata.collectionKind else {
            return Contents(form: .string, expiry: metadata.expiry)
        }
        var copy = CollectionCopy(kind, flat: stored)
        let result = copy?.carryOut(operation(for: .list, on: kind).bytes, limit: 1 << 30).result
        return Contents(
            form: .collection(kind), elements: result.map { elements(in: $0, kind) } ?? [],
            expiry: metadata.expiry)
    }

    /// What no client has spelled becomes −1.
    private func elements(in result: CollectionResult, _ kind: CollectionKind) -> [Contents.Element] {
        let (items, width) = (result.copiedItems, kind == .hash || kind == .sortedSet ? 2 : 1)
        let elements = stride(from: 0, through: items.count - width, by: width).map { index in
            let member = Int(String(decoding: items[index].prefix(Self.digitCount), as: UTF8.self)) ?? -1
            return Contents.Element(
                member: name(of: member) == items[index] ? member : -1,
                value: width == 2 ? value(from: items[index + 1], kind) : 0)
        }
        return kind == .hash || kind == .set ? elements.sorted { $0.member < $1.member } : elements
    }

    private func value(from item: [UInt8], _ kind: CollectionKind) -> Int {
        guard kind == .sortedSet else { return Int(String(decoding: item, as: UTF8.self)) ?? -1 }
        return Score(bytes: item.span).flatMap { Int(exactly: $0.number) } ?? -1
    }
}
