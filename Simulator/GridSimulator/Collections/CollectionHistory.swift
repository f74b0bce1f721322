import GridDeterminism
import GridIdentity
import GridNode
import GridReplication
import GridSimulatedCluster
import GridStore
import GridVersioning

/// All calls about collections; they are judged when the cluster has come to rest.
final class CollectionHistory {
    let watch: KeyWatch
    let keys: [CollectionKey]
    /// For each key, in the order in which they began.
    private(set) var calls: [[CollectionCall]]
    private let meter = CopyMeter()
    /// For each key, the elements with which each version of a list was first seen, and who has shown it since.
    private var lists: [[Version: (elements: [Contents.Element], members: [Int])]]
    private var nextElement = CollectionKey.ballast.upperBound

    init(_ workload: CollectionWorkload, _ watch: KeyWatch, in world: World) {
        self.watch = watch
        keys = (0..<workload.keyCount).map {
            CollectionKey(watch.keys[$0], chance: world.random.stream(.collections, 1, UInt64($0)))
        }
        calls = keys.map { _ in [] }
        lists = keys.map { _ in [:] }
        world.cluster.network.tap = { [meter, unowned world] in meter.see($0, in: world) }
    }

    /// Elements of a list that no other call has.
    func makeElements(_ count: Int) -> [Int] {
        nextElement += count
        return Array(nextElement - count..<nextElement)
    }

    /// Returns the index of the call among those of its key.
    func begin(_ call: CollectionCall, key: Int, in world: World) -> Int {
        watch.note("begins \(call.account)", about: key, in: world)
        calls[key].append(call)
        return calls[key].count - 1
    }

    func end(_ index: Int, key: Int, with answer: CacheAnswer?, in world: World) -> Contents.Reply? {
        var call = calls[key][index]
        call.span.end(in: world)
        call.evictedStamp = watch.evictedStamp(of: key, in: world)
        if case .updated(let result) = answer {
            call.reply = keys[key].reply(from: result, to: call.action, on: call.kind)
            call.version = result.version
        }
        calls[key][index] = call
        var account: String { "\(call.account): \(call.reply?.account ?? answer?.account ?? "lost")" }
        watch.note("ends \(account)", about: key, in: world)
        if call.span.isCalm {
            let finding = call.reply == nil ? "\(watch.title(of: key, in: world)): \(account)" : nil
            world.inspector.report(.service, finding, in: world)
        }
        if keys[key].size == .bulky {
            meter.note(call, isFilling: index == 0, in: world)
        }
        return call.reply
    }

    /// Checks that all copies of a list under one version are equal: lists are never mixed.
    func look(in world: World) {
        for (index, key) in keys.enumerated() where key.kind == .list {
            for life in world.members.compactMap(\.life) {
                guard let held = life.replica.store.metadata(forKey: key.bytes.span, in: key.slot),
                    held.collectionKind == .list,
                    lists[index][held.version]?.members.contains(life.member) != true
                else { continue }
                let elements = key.contents(at: life).elements
                let first = lists[index][held.version] ?? (elements, [])
                lists[index][held.version] = (first.elements, first.members + [life.member])
                let isSound = elements == first.elements && Set(elements).count == elements.count
                let finding =
                    isSound
                    ? nil
                    : "\(watch.title(of: index, in: world)): \(life.id.name) holds \(elements.account) as "
                        + "\(held.version), which was \(first.elements.account) or has an element twice"
                world.inspector.report(.collectionMerge, finding, in: world)
            }
        }
    }

    func judge(in world: World) {
        for key in keys.indices {
            let verdicts =
                CollectionOrder(calls[key]).verdicts + CollectionMerge(key, of: self, in: world).verdicts
            for verdict in verdicts {
                world.inspector.report(verdict, about: watch.title(of: key, in: world), in: world)
            }
        }
        world.inspector.report(.collectionTraffic, meter.finding(in: world.scenario), in: world)
    }
}

extension Verdict {
    /// The rule has held, unless there is a finding.
    init(_ rule: Violation.Rule, finding: String?) {
        self.init(rule, finding.map { .violated($0) } ?? .held)
    }
}
