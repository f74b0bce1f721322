/// Places that the index refers to no more.
///
/// A reader may still be using them, so they wait until all readers that were active at their retirement have left. The most recent
/// ones are then cached: an entry that replaces another one reuses such a place, without touching the page records of the arena.
struct RetiredPlaces: ~Copyable {
    /// A place, and the size class for which it can be used again; zero for none.
    struct Place: BitwiseCopyable {
        let reference: EntryReference
        let sizeClass: UInt32
    }

    /// The batch size without other readers: so few places are still in the CPU cache when they are reused.
    private static var dueCountAlone: Int { 16 }
    /// The batch size with other readers: so many places share the cost of one fence on all threads.
    private static var dueCountAmongReaders: Int { 128 }

    private var dueCount = dueCountAlone
    /// The places that were retired since the last grace period began.
    private var open = RawTable<Place>()
    /// Those that wait for the readers of ``gracePeriod``.
    private var closed = RawTable<Place>()
    private var gracePeriod: GracePeriod?
    /// The places that no reader can see any more.
    private var unseen = RawTable<Place>()
    /// About how many bytes wait for readers.
    private(set) var waitingByteCount = 0
    private var closedByteCount = 0
    /// ``waitingByteCount`` at the latest call of ``areInDemand()``.
    private var reviewedByteCount = 0

    var isEmpty: Bool { open.isEmpty && closed.isEmpty && unseen.isEmpty }

    /// Whether enough places were retired to check whether their readers have left.
    var isDue: Bool { open.count >= dueCount }

    @inline(__always)
    mutating func append(_ place: Place, byteCount: Int) {
        open.append(place)
        waitingByteCount += byteCount
    }

    /// Returns whether more places have become ready for ``popUnseen()``; polls the readers up to `pollLimit` times.
    ///
    /// If other threads read and the call is not urgent, the places wait for the next call. By then another shard may have run the
    /// fence that this one needs.
    mutating func advance(
        _ readers: ReaderRegistry, ofShard shardNumber: Int, pollLimit: Int, isUrgent: Bool
    ) -> Bool {
        let hasWaited = !closed.isEmpty
        if !hasWaited { close(readers, ofShard: shardNumber) }
        guard var period = gracePeriod else { return false }
        gracePeriod = nil
        guard readers.hasPassed(&period, pollLimit: pollLimit, isUrgent: isUrgent || hasWaited) else {
            gracePeriod = period
            return false
        }
        if unseen.isEmpty {
            swap(&unseen, &closed)
        } else {
            while let place = closed.popLast() { unseen.append(place) }
        }
        waitingByteCount -= closedByteCount
        closedByteCount = 0
        if hasWaited { close(readers, ofShard: shardNumber) }
        return true
    }

    /// Begins a grace period for the places in `open`.
    private mutating func close(_ readers: ReaderRegistry, ofShard shardNumber: Int) {
        guard !open.isEmpty else { return }
        swap(&open, &closed)
        closedByteCount = waitingByteCount
        dueCount = readers.hasOtherThreads ? Self.dueCountAmongReaders : Self.dueCountAlone
        gracePeriod = readers.beginGracePeriod(inShard: shardNumber)
    }

    /// Whether the next writes are likely to use these places: there were writes since the last call, and all are reusable.
    mutating func areInDemand() -> Bool {
        exchange(&reviewedByteCount, with: waitingByteCount) != waitingByteCount
            && Self.areReusable(open) && Self.areReusable(closed) && Self.areReusable(unseen)
    }

    private static func areReusable(_ places: borrowing RawTable<Place>) -> Bool {
        for index in 0..<places.count where places[index].sizeClass == 0 { return false }
        return true
    }

    /// Takes a place that no reader can see.
    @inline(__always)
    mutating func popUnseen() -> EntryReference? { unseen.popLast()?.reference }

    /// Takes the latest place that no reader can see, if it has the given size class.
    @inline(__always)
    mutating func popUnseen(ofClass sizeClass: Int) -> EntryReference? {
        unseen.last?.sizeClass == UInt32(truncatingIfNeeded: sizeClass) ? popUnseen() : nil
    }

    /// Calls `body` with each place that no reader can see, and leaves it here.
    @inline(__always)
    func forEachUnseen(_ body: (EntryReference) -> Void) {
        for index in 0..<unseen.count { body(unseen[index].reference) }
    }

    /// The place that the next entry is likely to get.
    var nextUnseen: EntryReference? { unseen.last?.reference }

    /// Forgets all places; no reader may be active.
    mutating func removeAll() { self = RetiredPlaces() }
}
