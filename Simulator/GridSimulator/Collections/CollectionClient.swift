import GridDeterminism
import GridReplication
import GridSimulatedCluster
import GridStore

/// A client that makes one call about a collection after the other, each at a member of its choice.
final class CollectionClient {
    private let number: Int
    private let history: CollectionHistory
    private var chance: RandomStream

    init(_ number: Int, _ history: CollectionHistory, in world: World) {
        self.number = number
        self.history = history
        chance = world.random.stream(.collections, 0, UInt64(number))
    }

    func start(in world: World) { rest(for: world.scenario.workload.beginning, in: world) }

    private func rest(for least: Duration = .zero, in world: World) {
        history.watch.workload.schedule(after: least, &chance, in: world) { [self] world in
            guard let life = chance.servingLife(in: world) else { return rest(in: world) }
            let index = chance.next(below: history.keys.count)
            let key = history.keys[index]
            let isStray = key.fate == .isReplaced && chance.next(below: 20) == 0
            let kind = isStray ? CollectionKind.allCases[chance.next(below: 4)] : key.kind
            let wall = world.members[life.member].wall(at: world.now)
            let action =
                key.size == .bulky && history.calls[index].isEmpty
                ? addition(of: Array(CollectionKey.ballast), to: kind)
                : wholeKeyAction(key, at: wall) ?? action(key, kind)
            call(action, on: kind, key: index, at: life, in: world)
        }
    }

    private func call(
        _ action: CollectionAction, on kind: CollectionKind, key: Int, at life: MemberLife, in world: World
    ) {
        // A blind write of concern `local` is not ordered.
        let concern: WriteConcern =
            action.isRead
            ? [.local, .local, .one][chance.next(below: 3)]
            : [action.isReplacement ? .one : .local, .one, .one, .one, .quorum, .all][chance.next(below: 6)]
        let index = history.begin(
            CollectionCall(action: action, kind: kind, concern: concern, span: CallSpan(at: life, in: world)),
            key: key, in: world)
        history.watch.perform(
            .update(history.keys[key].update(for: action, on: kind), concern: concern), at: life,
            plane: number,
            isEmbedded: chance.next(below: 3) == 0, in: world
        ) { [self] answer, world in
            let reply = history.end(index, key: key, with: answer, in: world)
            guard !life.isOver, !life.isLeaving, world.cluster.pauseEnd(of: life.member) == nil else {
                return rest(in: world)
            }
            if reply?.isWrongKind == true, kind == history.keys[key].kind, chance.next(below: 2) == 0 {
                call(.delete(isBlind: false), on: kind, key: key, at: life, in: world)
            } else if !action.isRead, chance.next(below: 4) == 0 {
                // At once, to see whether the node reads its own write.
                call(
                    history.keys[key].size == .bulky ? .count : .list, on: kind, key: key, at: life, in: world
                )
            } else {
                rest(in: world)
            }
        }
    }

    private func wholeKeyAction(_ key: CollectionKey, at wall: WallTime) -> CollectionAction? {
        let roll = chance.next(below: 200)
        guard key.size != .bulky, roll < 10 else { return nil }
        guard roll > 0 else { return .delete(isBlind: chance.next(below: 2) == 0) }
        switch key.fate {
        case .stays: return nil
        case .isEmptied: return .pop(CollectionAction.all, isFromEnd: false)
        case .isReplaced: return roll < 5 ? .store : .delete(isBlind: roll < 7)
        case .expires:
            return .expire(roll < 3 ? nil : wall + chance.duration(in: .milliseconds(1) ... .seconds(3)))
        }
    }

    private func action(_ key: CollectionKey, _ kind: CollectionKind) -> CollectionAction {
        let isBatch = key.size == .large && chance.next(below: 6) == 0
        let count = 1 + chance.next(below: isBatch ? 60 : 2)
        let first = chance.next(below: key.memberCount)
        let members = (first..<first + count).map { $0 % key.memberCount }
        switch (chance.next(below: 10), kind) {
        case (0, _): return .count
        case (1, _), (2, _): return key.size == .bulky ? .count : .list
        case (3, .list) where key.size != .bulky: return .trim(1 + chance.next(below: key.memberCount))
        case (4, .list): return .pop(count, isFromEnd: key.size == .bulky || chance.next(below: 2) == 0)
        case (_, .list):
            return .push(
                history.makeElements(count), isAtHead: key.size != .bulky && chance.next(below: 2) == 0)
        case (3, .sortedSet) where key.size != .bulky:
            return .pop(count, isFromEnd: chance.next(below: 2) == 0)
        case (3, _), (4, _): return .remove(members)
        case (5, .hash), (5, .sortedSet): return .add(first, amount: 1 + chance.next(below: 9))
        default: return addition(of: members, to: kind)
        }
    }

    private func addition(of members: [Int], to kind: CollectionKind) -> CollectionAction {
        kind == .list
            ? .push(members, isAtHead: false)
            : .put(members, value: kind == .set ? 0 : 1 + chance.next(below: 1_000_000_000))
    }
}
