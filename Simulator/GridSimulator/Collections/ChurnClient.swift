import GridCollections
import GridDeterminism
import GridSimulatedCluster
import GridStore

/// The only client of one collection: it removes the oldest members and adds a new one, again and again.
final class ChurnClient {
    private enum Style: CaseIterable {
        /// A sorted set that is trimmed by rank.
        case capped
        /// A sorted set whose scores are times, and which is trimmed by score.
        case window
        /// A set whose members are removed by name.
        case named
    }

    private let style: Style
    private let churn: Churn
    private let key: CheckedKey
    private let watch: KeyWatch
    private let meter: RemovalMeter
    private var chance: RandomStream
    private var nextMember = 0
    /// The members that were sent and whose removal was not acknowledged, the oldest first.
    private var members: ArraySlice<(name: [UInt8], score: Int)> = []
    /// Whether every call was acknowledged, so that the collection has exactly these members.
    private var isKnown = true

    init(_ number: Int, key: Int, _ churn: Churn, _ watch: KeyWatch, in world: World) {
        style = Style.allCases[number % Style.allCases.count]
        self.churn = churn
        self.key = CheckedKey(key, style == .named ? .set : .sortedSet, watch, in: world)
        self.watch = watch
        meter = RemovalMeter(self.key, memberByteCount: churn.memberByteCount)
        chance = world.random.stream(.collections, 4, UInt64(number))
    }

    func start(in world: World) {
        rest(for: world.scenario.workload.beginning, in: world)
        meter.start(in: world)
        world.model.finalChecks.append(judge)
    }

    private func rest(for least: Duration = .zero, in world: World) {
        watch.workload.schedule(after: least, pausing: churn.pause, &chance, in: world, trim)
    }

    private func trim(in world: World) {
        let (operation, count) = removal(at: world.now)
        guard count > 0 else { return add(in: world) }
        meter.noteRemovals(count, at: world.now)
        key.perform(operation, in: world) { [self] result, world in
            compare(result, "a removal", with: count, in: world)
            if result != nil { members.removeFirst(count) }
            add(in: world)
        }
    }

    private func add(in world: World) {
        let name = CheckedKey.name(of: nextMember, byteCount: churn.memberByteCount)
        let score = style == .window ? Self.microseconds(world.now) : nextMember
        nextMember += 1
        members.append((name, score))
        var operation = CollectionOperation(.put, of: key.kind)
        key.append(name, score, to: &operation)
        key.perform(operation, in: world) { [self] result, world in
            compare(result, "an addition", with: 1, in: world)
            rest(in: world)
        }
    }

    /// What makes room for the next member, and how many it removes.
    private func removal(at now: Instant) -> (CollectionOperation, count: Int) {
        let surplus = max(0, members.count + 1 - churn.memberCount)
        let removes: CollectionOperation.Options = [.removes, .countsOnly]
        switch style {
        case .capped:
            return (
                CollectionOperation(.range, of: .sortedSet, removes, second: Int64(-churn.memberCount)),
                surplus
            )
        case .window:
            let start = Self.microseconds(now) - Self.microseconds(.zero + churn.pause * churn.memberCount)
            let score = Score(Double(start)).bytes
            let operation = CollectionOperation(.range, of: .sortedSet, removes, second: -1).appending(
                [CollectionOperation.Bound.lowest.rawValue],
                [CollectionOperation.Bound.exclusive.rawValue] + [UInt8](copying: score.span))
            return (operation, members.count { $0.score < start })
        case .named:
            let operation = members.prefix(surplus).reduce(CollectionOperation(.remove, of: .set)) {
                $0.appending($1.name)
            }
            return (operation, surplus)
        }
    }

    private func compare(_ result: CollectionResult?, _ call: String, with count: Int, in world: World) {
        guard let result, isKnown else { return isKnown = false }
        key.report(result.number == count ? nil : "\(call) counted \(result.number), not \(count)", in: world)
    }

    /// Checks that the owners end with the latest members, and that no removed one is back.
    private func judge(in world: World) {
        guard let elements = key.agreedElements(in: world), isKnown else { return }
        let isRight = elements.count == members.count && members.allSatisfy { elements[$0.name] != nil }
        let finding = "the owners hold \(elements.count) members, which are not the latest \(members.count)"
        key.report(isRight ? nil : finding, in: world)
    }

    private static func microseconds(_ instant: Instant) -> Int { Int(instant.nanoseconds / 1_000) }
}
