import GridCollections
import GridDeterminism
import GridIdentity
import GridNode
import GridReplication
import GridSimulatedCluster
import GridStore
import GridVersioning

/// The key of a large or churning collection, whose calls are judged as they end: their history would be too long to keep.
final class CheckedKey {
    let kind: CollectionKind
    private let index: Int
    private let watch: KeyWatch
    /// Chooses where calls are made.
    private var chance: RandomStream
    /// Whether all calls were made on a healthy cluster, before its first fault.
    private var isBeforeFaults = true

    /// `index`: among the keys of `watch`.
    init(_ index: Int, _ kind: CollectionKind, _ watch: KeyWatch, in world: World) {
        self.index = index
        self.kind = kind
        self.watch = watch
        chance = world.random.stream(.collections, 5, UInt64(index))
    }

    // MARK: Calls

    static func name(of member: Int, byteCount: Int) -> [UInt8] {
        let digits = Array("\(member)".utf8)
        return digits + repeatElement(UInt8(ascii: "."), count: max(0, byteCount - digits.count))
    }

    /// Appends a member, and its value or score unless this is a set.
    func append(_ member: [UInt8], _ value: Int, to operation: inout CollectionOperation) {
        operation.append(member.span)
        let digits = Array("\(value)".utf8)
        if kind == .hash { operation.append(digits.span) }
        if kind == .sortedSet { operation.append(Score(Double(value))) }
    }

    /// The value or score that a reply spells.
    func number(_ item: [UInt8]) -> Int? {
        guard kind == .sortedSet else { return Int(String(decoding: item, as: UTF8.self)) }
        return Score(bytes: item.span).flatMap { Int(exactly: $0.number) }
    }

    /// Makes a change at any member; `completion` gets `nil` unless it was acknowledged.
    ///
    /// It may not fail on a healthy cluster, during joins and leaves included, and is never refused for its size.
    func perform(
        _ operation: CollectionOperation, in world: World,
        _ completion: @escaping (CollectionResult?, World) -> Void
    ) {
        guard let life = chance.servingLife(in: world) else { return completion(nil, world) }
        let request = CacheRequest.update(EntryUpdate(key: watch.keys[index].bytes, operation), concern: .one)
        let call = ClientCall.request(request, keys: [world.scenario.workload.firstCollectionKey + index])
        var span = CallSpan(at: life, in: world)
        watch.perform(
            request, at: life, plane: chance.next(below: life.planes.count),
            isEmbedded: chance.next(below: 3) == 0, in: world
        ) { [self] answer, world in
            span.end(in: world)
            isBeforeFaults = isBeforeFaults && span.isBeforeFaults
            watch.note("a change \(span.account) ends: \(answer?.account ?? "lost")", about: index, in: world)
            if let answer {
                world.model.checkService(of: call, at: life, since: span.beganAt, .answer(answer), in: world)
            }
            guard case .updated(let update) = answer, let result = update.collection else {
                return completion(nil, world)
            }
            let refusal = "a change \(span.account) was refused: \(result.status)"
            report(.removalRecords, result.status == .done ? nil : refusal, in: world)
            completion(result.status == .done ? result : nil, world)
        }
    }

    // MARK: Copies

    /// What each owner holds, in the flat form.
    func copies(in world: World) -> [(owner: MemberLife, flat: [UInt8])] {
        let (bytes, slot) = watch.keys[index]
        return watch.owners(of: index, in: world).map { life in
            let flat = life.replica.store.withStoredEntry(forKey: bytes.span, in: slot) {
                [UInt8](copying: $1)
            }
            return (life, flat ?? [])
        }
    }

    /// The members in a flat form, with their values or scores.
    func elements(in flat: [UInt8]) -> [[UInt8]: [UInt8]] {
        let listing = CollectionOperation(
            kind == .sortedSet ? .range : .list, of: kind, kind == .set ? [] : .withValues, second: -1)
        var copy = CollectionCopy(kind, flat: flat)
        let (items, width) = (
            copy?.carryOut(listing.bytes, limit: 1 << 30).result.copiedItems ?? [], kind == .set ? 1 : 2
        )
        return stride(from: 0, through: items.count - width, by: width).reduce(into: [:]) {
            $0[items[$1]] = width == 2 ? items[$1 + 1] : []
        }
    }

    /// Checks that all owners hold the same elements, and returns them if they do.
    func agreedElements(in world: World) -> [[UInt8]: [UInt8]]? {
        let held = copies(in: world).map { (name: $0.owner.id.name, elements: elements(in: $0.flat)) }
        let isAgreed = held.allSatisfy { $0.elements == held[0].elements }
        let counts = held.map { "\($0.name) holds \($0.elements.count)" }.joined(separator: ", ")
        report(.convergence, isAgreed ? nil : "the owners have different elements: \(counts)", in: world)
        return isAgreed ? held.first?.elements : nil
    }

    // MARK: Findings

    /// Counts a comparison with the model of the key, which holds until the first fault or eviction.
    func report(_ finding: String?, in world: World) {
        guard isBeforeFaults, !world.model.windows.hasHadFault else { return }
        guard finding == nil || watch.evictedStamp(of: index, in: world) == nil else {
            return world.inspector.excuse(.collectionChanges, in: world)
        }
        report(.collectionChanges, finding, in: world)
    }

    func report(_ rule: Violation.Rule, _ finding: String?, in world: World) {
        world.inspector.report(
            Verdict(rule, finding: finding), about: watch.title(of: index, in: world), in: world)
    }
}
