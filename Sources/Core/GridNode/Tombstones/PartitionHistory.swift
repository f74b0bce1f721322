import GridDeterminism
import GridWire

/// The recent history of a node's side of the cluster, which shows whether two nodes were partitioned for long.
///
/// Time is divided into periods, and a node adds a generation in each one that it runs through. When two members talk, both keep
/// the history that prevails. So all members of one side have the same history, and a new process inherits it with the entries.
///
///     a, b, c   ●──●──●──○──○──○──○──○      five generations that d and e know nothing of:
///                      ╲                    deletions from when they parted are soon forgotten
///     d, e              ◇──◇──◇──◇──◇
///
/// A node that adopts a history from which its own has diverged discards its old entries. See <doc:Tombstones>.
struct PartitionHistory: Hashable, Sendable {
    /// A hash that identifies a generation and all before it; zero stands for none.
    typealias Mark = UInt32

    struct Generation: Hashable, Sendable {
        let beganAt: WallTime
        /// How many members took part; zero when the node cannot know, as when it had not lived through the period before.
        let memberCount: UInt32
        /// A hash of the placement, which breaks the tie between sides of equal size, always in the same way.
        let view: UInt32
        let mark: Mark
    }

    /// How many periods make up the time for which deletions are remembered.
    private static let periodsPerGrace = 8
    /// The lower bound on a period, because connected members must exchange gossip in each one.
    private static let shortestPeriod = Duration.seconds(2)
    /// How many generations are recent; they span half of the time for which deletions are remembered, and a part of a period.
    static let recentCount = periodsPerGrace / 2 + 1
    /// How many generations are remembered.
    fileprivate static let capacity = 2 * periodsPerGrace

    /// The generations, oldest first.
    fileprivate(set) var generations: [Generation] = []
    /// Whether anything was ever deleted or has expired on this side; until then there is nothing that could come back.
    var hasDeletions = false
    /// When the very first generation of this history began, even if it is no longer remembered.
    fileprivate var foundedAt = WallTime.maximum
    /// The marks of the generations that this node withdrew because its clock was set back, perhaps by mistake.
    private var withdrawnMarks: [Mark] = []

    /// How long a period is, in whole milliseconds, at a node that forgets deletions after `gracePeriod`.
    static func period(gracePeriod: Duration) -> Duration {
        max(.milliseconds((gracePeriod / periodsPerGrace).wholeMilliseconds), shortestPeriod)
    }

    private var mark: Mark { generations.last?.mark ?? 0 }

    /// A hash that is equal for equal histories, and almost never for different ones.
    var summary: UInt32 { hasDeletions ? ~mark : mark }

    /// The marks of the recent generations; two nodes that share one of them accept each other's old entries.
    var recentMarks: [Mark] { generations.suffix(Self.recentCount).map(\.mark) }

    /// Whether there is nothing for ``advance(to:period:memberCount:view:)`` to do.
    func isUpToDate(at wall: WallTime, period: Duration) -> Bool {
        guard let latest = generations.last else { return false }
        return Self.start(of: wall, period) <= latest.beganAt && !isAhead(of: wall, period: period)
    }

    private static func start(of wall: WallTime, _ period: Duration) -> WallTime {
        WallTime(milliseconds: wall.milliseconds - wall.milliseconds % period.wholeMilliseconds)
    }

    /// Adds a generation if a period has begun since the last one, and takes back those that lie in the future.
    mutating func advance(to wall: WallTime, period: Duration, memberCount: Int, view: UInt64) {
        while isAhead(of: wall, period: period) {
            withdrawnMarks = withdrawnMarks.suffix(4 * Self.capacity) + [generations.removeLast().mark]
        }
        guard !isUpToDate(at: wall, period: period) else { return }
        let start = Self.start(of: wall, period)
        let isAwake = generations.last.map { start <= $0.beganAt + period } ?? false
        let (memberCount, view) = isAwake ? (memberCount, view) : (0, 0)
        if generations.isEmpty { foundedAt = start }
        var hash = StableHash()
        for word in [UInt64(mark), start.milliseconds, UInt64(memberCount), view] { hash.combine(word) }
        generations.append(
            Generation(
                beganAt: start, memberCount: UInt32(memberCount), view: UInt32(truncatingIfNeeded: view),
                mark: max(1, Mark(truncatingIfNeeded: hash.value))))
        if generations.count > Self.capacity { generations.removeFirst() }
    }

    /// Takes the generations of a partition history that prevails.
    mutating func adopt(_ other: PartitionHistory) {
        (generations, foundedAt) = (other.generations, other.foundedAt)
    }

    /// Whether the latest generation began more than a period after `wall`, which means that a clock is wrong.
    func isAhead(of wall: WallTime, period: Duration) -> Bool {
        generations.last.map { $0.beganAt > wall + period } ?? false
    }

    /// Whether `other` has gone on without this side for so long that it may have forgotten deletions which this one has missed.
    ///
    /// That takes `oldAge` at least, also if the other side has shorter periods.
    func hasDiverged(from other: PartitionHistory, after oldAge: Duration) -> Bool {
        let recent = other.generations.suffix(Self.recentCount)
        guard other.hasDeletions, recent.count == Self.recentCount, let first = recent.first,
            let last = recent.last,
            first.beganAt + oldAge <= last.beganAt
        else { return false }
        return !(generations.map(\.mark) + withdrawnMarks).contains(where: other.recentMarks.contains)
    }

    /// The highest member count in the latest generations, which are one fewer than it takes for two histories to diverge.
    var recentMemberCount: Int { Int(generations.suffix(Self.recentCount - 1).map(\.memberCount).max() ?? 0) }

    /// Whether this history is kept when the two meet; of two whose generations differ, exactly one is.
    ///
    /// A side that is too young to have old entries yields to one that is not. Otherwise the history with more member-time
    /// prevails, which is the sum of the member counts over the periods that both remember, and then the older one. The latest
    /// period does not count, because only one side may have begun it.
    func prevails(over other: PartitionHistory) -> Bool {
        let both = [generations, other.generations]
        guard let end = both.compactMap(\.last?.beganAt).max() else { return false }
        let starts =
            both.filter { $0.count == Self.capacity }.map { $0[0].beganAt }
            + [sleepStart(beforeFoundingOf: other), other.sleepStart(beforeFoundingOf: self)].compactMap(
                \.self)
        let start = starts.max() ?? WallTime(milliseconds: 0)
        return other.rank(from: start, to: end).lexicographicallyPrecedes(rank(from: start, to: end))
    }

    /// When this side fell asleep, if `other` was founded during that sleep and has since lived long enough to forget deletions.
    ///
    /// The time before does not count then. Otherwise the sleeper would prevail, and bring back what the other side has deleted.
    private func sleepStart(beforeFoundingOf other: PartitionHistory) -> WallTime? {
        guard let last = generations.lastIndex(where: { $0.beganAt <= other.foundedAt }) else { return nil }
        let wakeUp = generations.dropFirst(last + 1).first?.beganAt ?? .maximum
        let missedCount = other.generations.count { $0.beganAt < wakeUp }
        return missedCount >= Self.recentCount ? generations[last].beganAt : nil
    }

    private func rank(from start: WallTime, to end: WallTime) -> [UInt64] {
        let compared = generations.filter { $0.beganAt >= start }
        let counts = compared.filter { $0.beganAt < end }.map { UInt64($0.memberCount) }
        // A period counts with the lower of its own count and the next one, because a member may have been gone before it was
        // declared dead.
        let weight = zip(counts, counts.dropFirst() + counts.suffix(1)).reduce(0) { $0 + min($1.0, $1.1) }
        let sides = compared.map { (UInt64($0.memberCount) << 32 | UInt64($0.view)) &+ 1 }
        return [generations.count < Self.recentCount ? 0 : 1, weight, ~foundedAt.milliseconds] + sides + [
            0, UInt64(mark),
        ]
    }
}

extension WireWriter {
    /// Writes a history as it appears in a message of kind 17.
    ///
    /// It has a byte that is 1 if anything was ever deleted; when the first generation began, in milliseconds (64 bits); and a
    /// count of generations. Each has its beginning in milliseconds (64 bits), and its member count, view and mark (32 bits
    /// each).
    mutating func write(_ partitionHistory: PartitionHistory) {
        write(UInt8(partitionHistory.hasDeletions ? 1 : 0))
        write(partitionHistory.foundedAt.milliseconds)
        writeCount(partitionHistory.generations.count)
        for generation in partitionHistory.generations {
            write(generation.beganAt.milliseconds)
            for word in [generation.memberCount, generation.view, generation.mark] { write(word) }
        }
    }

    mutating func write(marks: [PartitionHistory.Mark]) {
        writeCount(marks.count)
        for mark in marks { write(mark) }
    }
}

extension WireReader {
    @_lifetime(self: copy self)
    mutating func readPartitionHistory() throws(WireError) -> PartitionHistory {
        var partitionHistory = PartitionHistory()
        partitionHistory.hasDeletions = try readUInt8() == 1
        partitionHistory.foundedAt = WallTime(milliseconds: try readUInt64())
        for _ in 0..<(try readCount(of: "generations", maximum: PartitionHistory.capacity)) {
            let beganAt = WallTime(milliseconds: try readUInt64())
            guard partitionHistory.generations.last.map({ $0.beganAt < beganAt }) ?? true else {
                throw .invalidValue(field: "beginning of a generation", value: beganAt.milliseconds)
            }
            partitionHistory.generations.append(
                .init(
                    beganAt: beganAt, memberCount: try readUInt32(), view: try readUInt32(),
                    mark: try readUInt32()))
        }
        return partitionHistory
    }

    /// Reads the marks that go with entries; at the end of a message there may be none.
    @_lifetime(self: copy self)
    mutating func readMarks() throws(WireError) -> [PartitionHistory.Mark] {
        guard remainingByteCount > 0 else { return [] }
        var marks: [PartitionHistory.Mark] = []
        for _ in 0..<(try readCount(of: "marks", maximum: PartitionHistory.recentCount)) {
            marks.append(try readUInt32())
        }
        return marks
    }
}
