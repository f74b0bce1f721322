import GridDeterminism
import GridIdentity
import GridReplication
import GridVersioning
import Testing

@testable import GridSimulatedCluster
@testable import GridSimulator

/// Feeds the model of one key with requests, a millisecond apart, and collects what it says.
private struct Script {
    private var model = KeyModel(lag: .seconds(1))
    private var point = KeyEvent.Point(tick: 0, time: .zero)
    private(set) var verdicts: [Verdict] = []
    /// The evidence that goes with the following requests.
    var evictedThrough: UInt64?
    var held: UInt64?

    init() { model.resume(from: .initial(nil, version: nil, at: point)) }

    var violated: [Violation.Rule] {
        verdicts.compactMap { if case .violated = $0.outcome { $0.rule } else { nil } }
    }

    static func version(_ number: UInt64) -> Version {
        Version(timestamp: HybridTimestamp(packed: number), origin: OriginTag(rawValue: 1))
    }

    mutating func wait(_ duration: Duration) { point.time = point.time + duration }

    mutating func begin(isChange: Bool = true) -> KeyEvent.Point {
        model.begin(isChange: isChange)
        return advance()
    }

    mutating func end(
        _ action: KeyEvent.Action, from begin: KeyEvent.Point, node: Int = 0, isChange: Bool = true
    ) {
        let end = advance()
        let event = KeyEvent(
            action: action, node: node, begin: begin, end: end, earliestWall: Self.wall(at: begin),
            latestWall: Self.wall(at: end), evictedThrough: evictedThrough.map { Self.version($0).timestamp },
            heldVersion: held.map(Self.version))
        verdicts += model.end(event, begunAt: begin, isChange: isChange, at: end.time)
    }

    mutating func perform(_ action: KeyEvent.Action, node: Int = 0) {
        let isChange = if case .read = action { false } else if case .listing = action { false } else { true }
        let start = begin(isChange: isChange)
        end(action, from: start, node: node, isChange: isChange)
    }

    mutating func loseChange() {
        _ = begin()
        model.endUnordered(at: advance().time)
    }

    private mutating func advance() -> KeyEvent.Point {
        point = KeyEvent.Point(tick: point.tick + 1, time: point.time + .milliseconds(1))
        return point
    }

    private static func wall(at point: KeyEvent.Point) -> WallTime {
        WallTime(milliseconds: point.time.nanoseconds / 1_000_000)
    }
}

extension KeyEvent.Action {
    fileprivate static func set(_ text: String, as number: UInt64, until: UInt64? = nil) -> Self {
        let expiry: EntryUpdate.ExpiryChange = until.map { .at(WallTime(milliseconds: $0)) } ?? .never
        return .change(
            EntryUpdate(key: [1], value: .store(Array(text.utf8)), expiry: expiry),
            UpdateResult(version: Script.version(number)))
    }

    fileprivate static func increment(to sum: Int64, as number: UInt64) -> Self {
        .change(
            EntryUpdate(key: [1], value: .edit(.add(1)), expiry: .keep),
            UpdateResult(version: Script.version(number), edit: .number(sum)))
    }

    /// `nil` for a deletion that finds nothing.
    fileprivate static func delete(as number: UInt64?) -> Self {
        .change(
            EntryUpdate(key: [1], condition: .ifPresent, value: .delete),
            UpdateResult(version: number.map(Script.version)))
    }

    fileprivate static func found(
        _ text: String, _ number: UInt64, _ freshness: KeyEvent.Freshness = .lagging
    ) -> Self {
        .read(FoundEntry(value: Array(text.utf8), version: Script.version(number), expiry: nil), freshness)
    }

    fileprivate static var missing: Self { .read(nil, .lagging) }
}

@Suite("The sequential model of a key")
struct KeyModelTests {
    private func violations(_ actions: KeyEvent.Action...) -> [Violation.Rule] {
        var script = Script()
        for (node, action) in actions.enumerated() { script.perform(action, node: node) }
        return script.violated
    }

    @Test("A change that begins after another was acknowledged must have the greater version")
    func order() {
        #expect(violations(.set("a", as: 5), .set("b", as: 6)) == [])
        #expect(violations(.set("a", as: 5), .set("b", as: 4)) == [.order])
    }

    @Test(
        "Concurrent changes take either order, but those in a row keep theirs",
        arguments: [(7, true), (5, false)])
    func concurrency(second: UInt64, isRight: Bool) {
        var script = Script()
        let slow = script.begin()
        script.perform(.set("a", as: 6))
        script.perform(.set("b", as: second))
        script.end(.set("c", as: 1), from: slow)

        #expect(script.violated == (isRight ? [] : [.order]))
    }

    @Test("An increment is neither lost nor applied twice")
    func counters() {
        #expect(violations(.increment(to: 1, as: 1), .increment(to: 2, as: 2), .found("2", 2)) == [])
        #expect(violations(.increment(to: 1, as: 1), .increment(to: 1, as: 2)) == [.conditional])
        #expect(violations(.increment(to: 1, as: 1), .increment(to: 3, as: 2)) == [.conditional])
    }

    @Test("A deletion finds what was acknowledged before it")
    func deletion() {
        #expect(violations(.set("a", as: 1), .delete(as: 2), .delete(as: nil)) == [])
        #expect(violations(.set("a", as: 1), .delete(as: nil)) == [.conditional])
    }

    @Test("A read may lag through another node, but not through the writer's or from the primary")
    func lag() {
        var script = Script()
        script.perform(.set("a", as: 1))
        script.perform(.set("b", as: 2))
        script.perform(.found("a", 1), node: 1)
        script.perform(.missing, node: 1)
        #expect(script.violated == [])

        script.perform(.found("a", 1))
        script.perform(.missing)
        script.perform(.found("a", 1, .primary), node: 1)
        #expect(script.violated == [.ownWrites, .ownWrites, .primaryRead])
    }

    @Test("After the replication delay an eviction explains a miss, and nothing explains an older value")
    func eviction() {
        var script = Script()
        script.perform(.set("a", as: 1))
        script.perform(.set("b", as: 2))
        script.wait(.seconds(1))
        script.evictedThrough = 1
        script.perform(.missing, node: 1)
        #expect(script.violated == [.presence])

        script.evictedThrough = 2
        script.perform(.missing, node: 1)
        script.perform(.found("a", 1), node: 1)
        #expect(script.violated == [.presence, .olderValue])
    }

    @Test(
        "What one owner evicted and another holds may be missed by a read, but not by a listing or a change")
    func existence() {
        var script = Script()
        script.perform(.set("7", as: 1))
        (script.evictedThrough, script.held) = (1, 1)
        script.perform(.missing)
        #expect(script.verdicts.last == Verdict(.presence, .excused))

        script.perform(.listing(isListed: false))
        script.perform(.increment(to: 1, as: 2))
        #expect(script.violated == [.existence, .existence])
    }

    @Test("A counter that every owner has evicted begins anew")
    func evictedCounter() {
        var script = Script()
        script.perform(.set("7", as: 1))
        script.evictedThrough = 1
        script.perform(.increment(to: 1, as: 2))

        #expect(script.violated == [])
    }

    @Test("A read returns the bytes of an acknowledged version")
    func content() {
        #expect(violations(.set("a", as: 1), .found("b", 1)) == [.content])
        #expect(violations(.set("a", as: 1), .found("a", 2)) == [.content])
    }

    @Test("An entry ends with its expiry, and not before")
    func expiry() {
        #expect(violations(.set("7", as: 1, until: 2), .increment(to: 1, as: 2)) == [])
        #expect(violations(.set("7", as: 1, until: 2), .increment(to: 8, as: 2)) == [.conditional])
        #expect(violations(.set("7", as: 1, until: 99), .increment(to: 1, as: 2)) == [.conditional])
    }

    @Test("A flush removes what came before it, and nothing that comes after")
    func flush() {
        #expect(violations(.set("7", as: 1), .flush, .missing, .increment(to: 1, as: 2)) == [])
        #expect(violations(.set("7", as: 1), .flush, .found("7", 1)) == [.flush])
        #expect(violations(.set("7", as: 1), .flush, .listing(isListed: true)) == [.flush])
        #expect(violations(.set("7", as: 1), .flush, .increment(to: 8, as: 2)) == [.flush])
        #expect(violations(.flush, .set("7", as: 1), .delete(as: nil)) == [.conditional])
    }

    @Test("An edit during a flush does not carry the old value past it")
    func editDuringFlush() {
        var script = Script()
        script.perform(.set("7", as: 1))
        let flush = script.begin()
        script.perform(.increment(to: 8, as: 2))
        script.end(.flush, from: flush)
        #expect(script.violated == [])

        script.perform(.found("8", 2))
        #expect(script.violated == [.flush])
    }

    @Test("Nothing is judged after a change without a reply")
    func unknown() {
        var script = Script()
        script.loseChange()
        script.perform(.found("a", 9))

        #expect(script.verdicts == [])
    }
}
