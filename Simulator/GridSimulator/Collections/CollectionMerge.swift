import GridDeterminism
import GridIdentity
import GridNode
import GridSimulatedCluster
import GridStore
import GridVersioning

/// Judges what the owners hold of one collection in the end: for each member, the change with the latest stamp has won.
///
/// The merge is excused if a store has evicted in the slot, or if the side of a partition that made a change may have expired
/// afterwards. A change need not win if a crash can have lost it, or if a change without a reply may be later. An owner that
/// holds nothing and has evicted in the slot is not compared with the others.
struct CollectionMerge {
    /// What a call does to one member.
    private enum Effect: Equatable {
        case none
        /// The value is `nil` if the client was not told.
        case puts(Int?)
        case removes
        case mayRemove
    }

    private(set) var verdicts: [Verdict] = []
    private let key: CollectionKey
    private let hasHadFault: Bool
    private let calls: [CollectionCall]
    /// The acknowledged changes that no crash can have taken, the latest first.
    private let durable: [(call: CollectionCall, stamp: HybridTimestamp)]

    init(_ index: Int, of history: CollectionHistory, in world: World) {
        let (watch, key, horizon) = (history.watch, history.keys[index], world.inspector.horizon(world))
        self.key = key
        hasHadFault = world.model.windows.hasHadFault
        calls = history.calls[index].filter { $0.version != nil || $0.isInDoubt }
        durable = calls.compactMap { call in
            call.version.flatMap {
                watch.isDurable($0, of: index, madeIn: call.span, in: world) ? (call, $0.timestamp) : nil
            }
        }.sorted { $0.stamp > $1.stamp }
        let owners = watch.owners(of: index, in: world)
        let copies = owners.map(key.contents).map { $0.expiry ?? .maximum > horizon ? $0 : Contents() }
        guard let contents = copies.first else { return }
        guard copies.allSatisfy({ $0 == contents }) else {
            let holdings = zip(owners, copies).map { "\($0.id.name) holds \($1.account)" }
            verdicts = [Verdict(.convergence, finding: holdings.joined(separator: ", "))]
            return
        }
        verdicts = [Verdict(.convergence, finding: nil)]
        guard watch.evictedStamp(of: index, in: world) == nil else {
            verdicts.append(Verdict(.collectionMerge, .excused))
            return
        }
        if contents.form != .absent {
            judgeVersion(owners[0].replica.store.metadata(forKey: key.bytes.span, in: key.slot)?.version)
        }
        guard key.kind != .list else { return }
        let held = contents.form == .collection(key.kind) ? contents : Contents()
        let members =
            Array(0..<key.memberCount) + (key.size == .bulky ? Array(CollectionKey.ballast.prefix(8)) : [])
        for member in members {
            verdicts.append(held[member].map { judge(member, holding: $0) } ?? judge(missing: member))
        }
        let stray = held.elements.first {
            !(0..<key.memberCount ~= $0.member || CollectionKey.ballast ~= $0.member)
        }
        verdicts.append(Verdict(.collectionMerge, finding: stray.map { "nobody has put \($0)" }))
    }

    /// The last write wins; with the equality of all copies of one version, a list is thus that of one side.
    private mutating func judgeVersion(_ version: Version?) {
        guard let version, let latest = durable.first else { return }
        let finding = "the owners hold \(version), which is older than \(latest.call.account)"
        verdicts.append(Verdict(.collectionMerge, finding: version.timestamp < latest.stamp ? finding : nil))
    }

    /// The value must be of a call that no durable change of the member follows.
    private func judge(_ member: Int, holding value: Int) -> Verdict {
        let latest = durable.first { ![.none, .mayRemove].contains(effect(of: $0.call, on: member)) }
        let isExplained = calls.contains { call in
            call.mayFollow(latest?.stamp ?? .zero)
                && [.puts(value), .puts(nil)].contains(effect(of: call, on: member))
        }
        // A side of a partition that expires leaves neither its elements nor its removals, and the other side's stay.
        if !isExplained, hasHadFault, let latest, mayExpire(after: latest.call) {
            return Verdict(.collectionMerge, .excused)
        }
        let finding = "member \(member) is there with \(value) after \(latest?.call.account ?? "no call")"
        return Verdict(.collectionMerge, finding: isExplained ? nil : finding)
    }

    /// Something that takes the member must follow its latest durable addition.
    private func judge(missing member: Int) -> Verdict {
        let added = durable.first { if case .puts = effect(of: $0.call, on: member) { true } else { false } }
        guard let (addition, stamp) = added else { return Verdict(.collectionMerge, finding: nil) }
        let isTaken = calls.contains { call in
            call.mayFollow(stamp) && [.removes, .mayRemove].contains(effect(of: call, on: member))
        }
        guard !isTaken, !mayExpire(after: addition) else { return Verdict(.collectionMerge, finding: nil) }
        return Verdict(.collectionMerge, finding: "member \(member) is missing after \(addition.account)")
    }

    private func mayExpire(after change: CollectionCall) -> Bool {
        calls.contains {
            if case .expire(let time?) = $0.action { time >= change.span.earliestWall } else { false }
        }
    }

    private func effect(of call: CollectionCall, on member: Int) -> Effect {
        if call.action.isReplacement { return call.version == nil ? .mayRemove : .removes }
        guard call.kind == key.kind else { return .mayRemove }
        switch call.action {
        case .put(let members, let value): return members.contains(member) ? .puts(value) : .none
        case .add(let added, _): return added == member ? .puts(call.reply?.elements.first?.value) : .none
        case .remove(let members):
            return !members.contains(member) ? .none : call.version != nil ? .removes : .mayRemove
        case .pop:
            guard let reply = call.reply else { return .mayRemove }
            return reply.elements.contains { $0.member == member } ? .removes : .none
        case .push, .trim, .list, .count, .delete, .store, .expire: return .none
        }
    }
}
