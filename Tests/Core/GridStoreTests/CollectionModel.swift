import GridDeterminism
import GridStore

/// A collection in plain Swift, which makes up operations and says what must come of them.
struct CollectionModel {
    /// An operation with the number and the items of its result; `nil` for what is not compared.
    struct Step {
        var operation: CollectionOperation
        var number: Int?
        var items: [[UInt8]]?
    }

    let kind: CollectionKind
    /// Whether elements come rather than go.
    var isGrowing = true
    private var random: SeededRandom
    private var values: [[UInt8]: [UInt8]] = [:]
    private var list: [[UInt8]] = []

    init(_ kind: CollectionKind, seed: UInt64) {
        self.kind = kind
        random = SeededRandom(seed: seed)
    }

    var count: Int { values.count + list.count }

    var elements: [[UInt8]: [UInt8]] { kind == .list ? table(list, of: kind) : values }

    mutating func nextStep() -> Step {
        let choice = random.next(below: 10)
        if choice < 5 { return isGrowing == (choice < 4) ? addition() : removal() }
        switch kind {
        case .hash, .set: return stepByMember()
        case .sortedSet: return choice < 7 ? stepByMember() : stepByScore()
        case .list: return stepByIndex()
        }
    }

    /// Hears which members an operation has removed at random; returns whether they were all there.
    mutating func remove(drawn: [[UInt8]]) -> Bool {
        drawn.allSatisfy { values.removeValue(forKey: $0) != nil }
    }

    // MARK: Ingredients

    /// One of 160: the empty one, a few that are longer than a page, and short ones.
    private mutating func member() -> [UInt8] {
        let number = random.next(below: 160)
        guard number > 0 else { return [] }
        return bytes("\(number)") + [UInt8](repeating: 0xFF, count: number % 53 == 0 ? 1_500 : number % 60)
    }

    private mutating func value() -> [UInt8] {
        switch kind {
        case .hash: noise(byteCount: [0, 3, 3, 20, 20, 130][random.next(below: 6)], seed: random.next())
        case .sortedSet: Self.score(Double(random.next(below: 24) - 12) / 2)
        case .set, .list: []
        }
    }

    private static func score(_ number: Double) -> [UInt8] {
        let bytes = Score(number).bytes
        return bytes.indices.map { bytes[$0] }
    }

    private var ranking: [[UInt8]] {
        values.map { $1 + $0 }.sorted { $0.lexicographicallyPrecedes($1) }.map { Array($0.dropFirst(8)) }
    }

    // MARK: Steps

    private mutating func addition() -> Step {
        let added = (0...random.next(below: 8)).map { _ in member() }
        guard kind != .list else {
            let isFront = random.next(below: 2) == 0
            list = isFront ? added.reversed() + list : list + added
            let push = CollectionOperation(.push, of: kind, isFront ? .reversed : [])
            return Step(operation: push.appending(contentsOf: added), number: count)
        }
        let options: CollectionOperation.Options = [[], [], [], .ifAbsent, .ifPresent][random.next(below: 5)]
        var operation = CollectionOperation(.put, of: kind, options)
        let before = count
        for member in added {
            let value = value()
            operation = operation.appending(contentsOf: kind == .set ? [member] : [member, value])
            if !options.contains(values[member] == nil ? .ifPresent : .ifAbsent) { values[member] = value }
        }
        return Step(operation: operation, number: count - before)
    }

    private mutating func removal() -> Step {
        let (wanted, isReversed) = (1 + random.next(below: isGrowing ? 3 : 12), random.next(below: 2) == 0)
        if kind == .list || kind == .sortedSet && random.next(below: 2) == 0 {
            let order = kind == .list ? list : ranking
            let popped = Array((isReversed ? order.reversed() : order).prefix(wanted))
            list = isReversed ? list.dropLast(wanted) : Array(list.dropFirst(wanted))
            for member in popped { values[member] = nil }
            let pop = CollectionOperation(
                .range, of: kind, isReversed ? [.removes, .reversed] : .removes, second: Int64(wanted - 1))
            return Step(operation: pop, number: popped.count, items: popped)
        }
        if kind == .set, isReversed {
            return Step(
                operation: CollectionOperation(
                    .draw, of: kind, .removes, first: Int64(wanted), second: Int64(random.next(below: 99))))
        }
        let present = values.keys.sorted { $0.lexicographicallyPrecedes($1) }.prefix(wanted)
        let (named, before) = (present + [member(), member()], count)
        for member in named { values[member] = nil }
        return Step(operation: .removing(Array(named), from: kind), number: before - count)
    }

    private mutating func stepByMember() -> Step {
        guard random.next(below: 4) > 0 else {
            return Step(operation: CollectionOperation(.count, of: kind), number: count)
        }
        let asked = [member(), member(), member()]
        return Step(
            operation: CollectionOperation(.get, of: kind).appending(contentsOf: asked),
            items: asked.compactMap { values[$0] })
    }

    private mutating func stepByScore() -> Step {
        let (member, score) = (member(), value())
        switch random.next(below: 3) {
        case 0:
            return Step(
                operation: CollectionOperation(.rank, of: kind).appending(member),
                number: ranking.firstIndex(of: member) ?? -1)
        case 1:
            let sum = [values[member], score].compactMap(\.self).map { Score(bytes: $0.span)?.number ?? 0 }
            values[member] = Self.score(sum.reduce(0, +))
            return Step(
                operation: CollectionOperation(.add, of: kind).appending(member, score),
                items: values[member].map { [$0] })
        default:
            let upper = value()
            let between = ranking.filter {
                let own = values[$0] ?? []
                return score.lexicographicallyPrecedes(own) && !upper.lexicographicallyPrecedes(own)
            }
            let (exclusive, inclusive) = (
                CollectionOperation.Bound.exclusive.rawValue, CollectionOperation.Bound.inclusive.rawValue
            )
            return Step(
                operation: CollectionOperation(.range, of: kind, first: 1, second: 20)
                    .appending([exclusive] + score, [inclusive] + upper),
                items: Array(between.dropFirst().prefix(20)))
        }
    }

    private mutating func stepByIndex() -> Step {
        guard !list.isEmpty else { return Step(operation: CollectionOperation(.count, of: kind), number: 0) }
        let (index, element) = (random.next(below: count), member())
        let held = list[index]
        switch random.next(below: 5) {
        case 0:
            list[index] = element
            return Step(
                operation: CollectionOperation(.assign, of: kind, first: Int64(index - count)).appending(
                    element))
        case 1:
            list.insert(element, at: (list.firstIndex(of: held) ?? 0) + 1)
            return Step(
                operation: CollectionOperation(.insertBeside, of: kind).appending(held, element),
                number: count)
        case 2:
            list.remove(at: list.lastIndex(of: held) ?? 0)
            return Step(
                operation: CollectionOperation(.removeEqual, of: kind, first: -1).appending(held), number: 1)
        case 3:
            return Step(
                operation: CollectionOperation(.locate, of: kind, first: 1).appending(held, bytes("0")),
                items: list.indices.filter { list[$0] == held }.map { bytes("\($0)") })
        default:
            return Step(
                operation: CollectionOperation(
                    .range, of: kind, first: Int64(index), second: Int64(index + 9)),
                items: Array(list[index...].prefix(10)))
        }
    }
}
