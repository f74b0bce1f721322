/// Places that the index refers to no more.
///
/// A reader may still be looking at them, so they wait until everybody has left who was reading when they were given up. Then
/// the latest ones stay at hand: an entry that replaces another takes its turn in one of them, and the pages of the arena
/// need not be touched.
struct RetiredPlaces: ~Copyable {
    /// A place, and the size class for which it can be used again; zero for none.
    struct Place: BitwiseCopyable {
        let reference: EntryReference
        let sizeClass: UInt32
    }

    /// So few places are still in the processor's cache when they are used again.
    private static var dueCountAlone: Int { 16 }
    /// So many share the cost of a fence in all threads.
    private static var dueCountAmongReaders: Int { 128 }

    private var dueCount = dueCountAlone
    /// Those that came since the others were closed.
    private var open = RawTable<Place>()
    /// Those that wait for the readers of ``gracePeriod``.
    private var closed = RawTable<Place>()
    private var gracePeriod: GracePeriod?
    /// Those that nobody can see any more.
    private var unseen = RawTable<Place>()
    /// About how many bytes wait for readers.
    private(set) var waitingByteCount = 0
    private var closedByteCount = 0
    /// ``waitingByteCount`` at the latest call of ``areInDemand()``.
    private var reviewedByteCount = 0

    var isEmpty: Bool { open.isEmpty && closed.isEmpty && unseen.isEmpty }

    /// Whether so many places were given up that readers should be asked whether they have left.
    var isDue: Bool { open.count >= dueCount }

    @inline(__always)
    mutating func append(_ place: Place, byteCount: Int) {
        open.append(place)
        waitingByteCount += byteCount
    }

    /// Whether more places than before are ready for ``popUnseen()``; asks the readers up to `patience` times.
    ///
    /// When other threads read, and it is not urgent, places wait for the next call: until then another shard may have done
    /// what this one needs.
    mutating func advance(
        _ readers: ReaderRegistry, ofShard shardNumber: Int, patience: Int, isUrgent: Bool
    ) -> Bool {
        let hasWaited = !closed.isEmpty
        if !hasWaited { close(readers, ofShard: shardNumber) }
        guard var period = gracePeriod else { return false }
        gracePeriod = nil
        guard readers.hasPassed(&period, patience: patience, isUrgent: isUrgent || hasWaited) else {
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

    /// Lets those that came since the last time wait for the readers of now.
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

    /// Takes a place that nobody can see.
    @inline(__always)
    mutating func popUnseen() -> EntryReference? { unseen.popLast()?.reference }

    /// Takes the latest place that nobody can see, if it has the right size.
    @inline(__always)
    mutating func popUnseen(ofClass sizeClass: Int) -> EntryReference? {
        unseen.last?.sizeClass == UInt32(truncatingIfNeeded: sizeClass) ? popUnseen() : nil
    }

    /// The place that the next entry is likely to get.
    var nextUnseen: EntryReference? { unseen.last?.reference }

    /// Forgets all; nobody may be reading.
    mutating func removeAll() { self = RetiredPlaces() }
}
