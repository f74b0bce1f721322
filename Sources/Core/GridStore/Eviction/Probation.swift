/// Newcomers have to be read before they may displace what is in use.
///
/// The queue names new entries in the order in which they came. When memory is short and they take more than their share,
/// the oldest are judged: who was used meanwhile stays, the others go. So a scan through many keys displaces
/// little but itself. A table remembers those that went: who comes back is no newcomer.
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

    /// Whether the queue is as long as the limit wants it, about; it is not before there is one.
    ///
    /// The limit may double or halve before it is not, and so ``byteCount`` is a 32nd of the limit at most.
    func suits(limitInBytes: Int) -> Bool {
        (queue.count / 2..<queue.count * 2).contains(limitInBytes / 1_024)
    }

    /// What ``resize(limitInBytes:entryCount:)`` takes: about a hundredth of the limit.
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

    /// Begins, or adapts to another limit.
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

    /// Remembers the key of an entry that had to go.
    mutating func remember(_ hash: UInt64) { ghosts.remember(hash) }

    /// Whether the key went not long ago; forgets it.
    mutating func recall(_ hash: UInt64) -> Bool { ghosts.recall(hash) }

    func checkInvariants() {
        precondition(count <= queue.count, "\(count) newcomers, \(queue.count) places")
    }
}
