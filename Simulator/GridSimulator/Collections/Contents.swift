import GridDeterminism
import GridStore

/// What a key holds in the model of collections; it shares no logic with the store.
struct Contents: Hashable {
    enum Form: Hashable {
        case absent
        case string
        case collection(CollectionKind)
    }

    /// A member with its value or score; both are 0 in sets and lists.
    struct Element: Hashable {
        var member: Int
        var value = 0
    }

    /// What a client is told, as far as the model predicts it.
    struct Reply: Hashable {
        var isApplied = false
        var isWrongKind = false
        var hadElements = false
        var number = 0
        var elements: [Element] = []
    }

    var form = Form.absent
    /// A list in its order, a sorted set by score and member, the others by member.
    var elements: [Element] = []
    var expiry: WallTime?

    /// Carries out an action that is meant for a collection of `kind`.
    mutating func perform(_ action: CollectionAction, on kind: CollectionKind) -> Reply {
        switch action {
        case .delete(let isBlind):
            return Reply(isApplied: exchange(&self, with: Contents()).form != .absent || isBlind)
        case .store:
            self = Contents(form: .string)
            return Reply(isApplied: true)
        case .expire(let time):
            if form != .absent { expiry = time }
            return Reply(isApplied: form != .absent)
        case .put, .add, .remove, .push, .pop, .trim, .list, .count:
            guard form == .absent || form == .collection(kind) else { return Reply(isWrongKind: true) }
            var reply = operate(action, on: kind)
            reply.hadElements = form != .absent
            if elements.isEmpty { self = Contents() } else { form = .collection(kind) }
            return reply
        }
    }

    private mutating func operate(_ action: CollectionAction, on kind: CollectionKind) -> Reply {
        let count = elements.count
        switch action {
        case .put(let members, let value):
            for member in members { put(Element(member: member, value: value), kind) }
            return Reply(isApplied: true, number: elements.count - count)
        case .add(let member, let amount):
            let sum = Element(member: member, value: amount + (self[member] ?? 0))
            put(sum, kind)
            return Reply(isApplied: true, elements: [sum])
        case .remove(let members):
            elements.removeAll { members.contains($0.member) }
            // A removal is recorded whether or not the member is there.
            return Reply(isApplied: true, number: count - elements.count)
        case .push(let members, let isAtHead):
            for member in members {
                elements.insert(Element(member: member), at: isAtHead ? 0 : elements.count)
            }
            return Reply(isApplied: true, number: elements.count)
        case .pop(let wanted, let isFromEnd):
            let taken = isFromEnd ? Array(elements.suffix(wanted).reversed()) : Array(elements.prefix(wanted))
            elements = Array(isFromEnd ? elements.dropLast(wanted) : elements.dropFirst(wanted))
            return Reply(isApplied: count > 0, elements: taken)
        case .trim(let kept):
            elements = Array(elements.suffix(kept))
            return Reply(isApplied: count > kept, number: count - elements.count)
        case .list: return Reply(elements: elements)
        case .count: return Reply(number: count)
        case .delete, .store, .expire: preconditionFailure("\(action) is no operation on a collection")
        }
    }

    /// The value of a member.
    subscript(member: Int) -> Int? { elements.first { $0.member == member }?.value }

    private mutating func put(_ element: Element, _ kind: CollectionKind) {
        if let index = elements.firstIndex(where: { $0.member == element.member }) {
            elements.remove(at: index)
        }
        let index = elements.lastIndex {
            kind == .sortedSet
                ? ($0.value, $0.member) < (element.value, element.member) : $0.member < element.member
        }
        elements.insert(element, at: index.map { $0 + 1 } ?? 0)
    }

    var account: String {
        switch form {
        case .absent: "nothing"
        case .string: "a string"
        case .collection(let kind): "a \(kind.typeName) \(elements.account)"
        }
    }
}

extension Contents.Reply {
    var account: String {
        guard !isWrongKind else { return "wrong kind" }
        return "\(isApplied ? "applied" : "unchanged"), \(hadElements ? "had" : "no") elements, "
            + "number \(number), \(elements.account)"
    }
}

extension [Contents.Element] {
    var account: String {
        let shown = prefix(8).map { $0.value == 0 ? "\($0.member)" : "\($0.member)=\($0.value)" }
        return "[\(shown.joined(separator: " "))\(count > 8 ? " … \(count) in all" : "")]"
    }
}
