/// The probation queue, in which new entries (*newcomers*) have to be used before they may displace promoted entries.
///
/// The queue lists newcomers in arrival order. When memory is short and they exceed their share, the oldest are promoted if they have
/// been used, and evicted otherwise. So a scan through many keys displaces little but itself. A ghost table remembers the evicted
/// keys, which skip probation if they are written again.
///
/// Nothing is kept until a shard evicts for the first time.
///
/// Source: Yang, Zhang, Qiu, Yue, Rashmi, "FIFO Queues are All You Need for Cache Eviction" (SOSP 2023): the small queue
/// and the ghost queue. The main queue is the round of the hand of ``Evictor``.
struct Probation {
    struct Newcomer {
        var reference = EntryReference(rawValue: 0)
        /// Some bits of the hash of the key, to tell whether the place was given to another entry.
        var keyHash: UInt32 = 0
    }

    /// A ring of newcomers; when it is full, the oldest leave it and are found by their marks.
    private var queue: [Newcomer] = []
    private var first = 0
    private(set) var count = 0
    private var ghosts = GhostTable()

    /// Whether there have been evictions.
    var isActive: Bool { !queue.isEmpty }

    /// Whether the queue is almost full, as when there are very many small newcomers.
    var isCrowded: Bool { count > queue.count / 8 * 7 }

    var byteCount: Int { queue.count * 8 + ghosts.byteCount }

    /// Whether the queue's capacity roughly matches the limit; `false` before the queue is allocated.
    ///
    /// The limit may double or halve before that changes, so ``byteCount`` is at most a 32nd of the limit.
    func suits(limitInBytes: Int) -> Bool {
        (queue.count / 2..<queue.count * 2).contains(limitInBytes / 1_024)
    }

    /// The bytes that ``resize(limitInBytes:entryCount:)`` allocates: about a hundredth of the limit.
    static func byteCount(limitInBytes: Int, entryCount: Int) -> Int {
        queueCapacity(limitInBytes) * 8 + ghostCount(limitInBytes, entryCount)
    }

    /// How many newcomers there can be.
    static func queueCapacity(_ limitInBytes: Int) -> Int { powerOfTwo(upTo: limitInBytes / 1_024) }

    private static func ghostCount(_ limitInBytes: Int, _ entryCount: Int) -> Int {
        powerOfTwo(upTo: min(limitInBytes / 128, max(64, entryCount * 2)))
    }

    private static func powerOfTwo(upTo value: Int) -> Int {
        1 << (Int.bitWidth - 1 - max(1, value).leadingZeroBitCount)
    }

    /// Allocates the queue and the ghost table, or resizes them for another limit.
    ///
    /// - Precondition: the newcomers fit into the new queue.
    mutating func resize(limitInBytes: Int, entryCount: Int) {
        var resized = Probation()
        resized.queue = Array(repeating: Newcomer(), count: Self.queueCapacity(limitInBytes))
        resized.ghosts = ghosts
        resized.ghosts.resize(to: Self.ghostCount(limitInBytes, entryCount))
        precondition(count <= resized.queue.count, "\(count) newcomers, \(resized.queue.count) places")
        while let newcomer = popFirst() { _ = resized.append(newcomer) }
        self = resized
    }

    /// Adds a newcomer; returns the oldest one if there is no room for both.
    mutating func append(_ newcomer: Newcomer) -> Newcomer? {
        let displaced = count == queue.count ? popFirst() : nil
        queue[(first + count) & (queue.count - 1)] = newcomer
        count += 1
        return displaced
    }

    /// Takes the oldest newcomer out; its entry may be gone.
    mutating func popFirst() -> Newcomer? {
        guard count > 0 else { return nil }
        let newcomer = queue[first]
        first = (first + 1) & (queue.count - 1)
        count -= 1
        return newcomer
    }

    /// Adds the key of an evicted entry to the ghost table.
    mutating func remember(_ hash: UInt64) { ghosts.remember(hash) }

    /// Returns whether the key is in the ghost table, and removes it from there.
    mutating func recall(_ hash: UInt64) -> Bool { ghosts.recall(hash) }

    func checkInvariants() {
        precondition(count <= queue.count, "\(count) newcomers, \(queue.count) places")
    }
}
