import GridCollections
import GridStore
import Synchronization

/// A table of values by 64-bit hash, with a memory limit in bytes; all threads share it.
///
/// It admits every key while there is room. After that it admits only a key that comes a second time while a
/// ``GridStore/GhostTable`` remembers the first, so a scan displaces almost nothing. It evicts with a CLOCK hand. Unlike the
/// store it has no probation queue, because even a near copy that is never read again costs its owner an invalidation.
///
/// Removed values are returned to the caller, so that they are released outside of the locks.
final class BoundedTable<Value: Sendable>: Sendable {
    typealias Element = ClockRing<Value>.Element

    private struct Segment: Sendable {
        var ring: ClockRing<Value>
        var ghosts = GhostTable()
    }

    static var segmentCount: Int { 16 }

    /// The table's own memory per element, given that it is half empty on average.
    private static var elementByteCount: Int { 2 * MemoryLayout<Element>.stride }

    private let segments: InlineArray<16, Locked<Segment>>
    private let maximumCount: Int
    private let limit = Atomic(0)
    private let usedByteCount = Atomic(0)
    private let usedCount = Atomic(0)

    init(seed: UInt64, maximumCount: Int = .max) {
        segments = InlineArray { _ in Locked(Segment(ring: ClockRing(seed: seed))) }
        self.maximumCount = maximumCount
    }

    var byteCount: Int { usedByteCount.load(ordering: .relaxed) }

    var count: Int { usedCount.load(ordering: .relaxed) }

    private var limitInBytes: Int { limit.load(ordering: .relaxed) }

    /// The size limit of one value; this much is also kept free for values that are admitted before their size is known.
    var maximumValueByteCount: Int { min(limitInBytes / Self.segmentCount, Int(Int32.max)) }

    /// Changes the limit, and returns what does not fit any more.
    @discardableResult
    func setLimit(_ limitInBytes: Int) -> [Element] {
        limit.store(limitInBytes, ordering: .relaxed)
        var evicted: [Element] = []
        for index in 0..<count * Self.segmentCount {
            guard byteCount > limitInBytes else { break }
            if let element = segments[index % Self.segmentCount].withLock({ $0.ring.evict() }) {
                evicted.append(uncount(element))
            }
        }
        return evicted
    }

    /// Calls `body` under the lock with the value of a hash, and marks the value as used unless `body` returns `nil`.
    @inline(__always)
    func use<Result: Sendable>(_ hash: UInt64, _ body: (inout Value) -> Result?) -> Result? {
        withSegment(of: hash) { segment in
            guard let index = segment.ring.index(of: hash) else { return nil }
            return segment.ring.use(at: index, body)
        }
    }

    /// Whether to admit a value of this hash; a refused hash is remembered in the ghost table.
    func admits(_ hash: UInt64) -> Bool {
        if byteCount < limitInBytes - maximumValueByteCount, count < maximumCount { return true }
        return withSegment(of: hash) { segment in
            if segment.ring.index(of: hash) != nil || segment.ghosts.recall(hash) { return true }
            // Size the ghost table for about as many keys as the segment holds.
            let ghostCount = max(4, segment.ring.capacity / 2)
            if segment.ghosts.byteCount != ghostCount { segment.ghosts.resize(to: ghostCount) }
            segment.ghosts.remember(hash)
            return false
        }
    }

    /// Stores what `make` returns for the present value of a hash, unless that is `nil`; returns what has been replaced or evicted.
    ///
    /// `byteCount` is what the new value takes outside of the table. It is evicted at once if its segment has no other room.
    @discardableResult
    func put(_ hash: UInt64, byteCount: Int = 0, _ make: (Value?) -> Value?) -> [Element] {
        withSegment(of: hash) { segment in
            let index = segment.ring.index(of: hash)
            guard let value = make(index.flatMap { segment.ring.value(at: $0) }) else {
                return []
            }
            var element = Element(
                hash: hash, value: value, byteCount: UInt32(byteCount + Self.elementByteCount))
            var removed: [Element] = []
            if let index {
                let former = segment.ring.remove(at: index)
                element.isUsed = former.isUsed
                removed.append(uncount(former))
            }
            usedByteCount.add(Int(element.byteCount), ordering: .relaxed)
            usedCount.add(1, ordering: .relaxed)
            while self.byteCount > limitInBytes || count > maximumCount {
                guard let evicted = segment.ring.evict() else { return removed + [uncount(element)] }
                removed.append(uncount(evicted))
            }
            segment.ring.insert(element)
            return removed
        }
    }

    @discardableResult
    func remove(_ hash: UInt64) -> Value? {
        withSegment(of: hash) { segment in
            segment.ring.index(of: hash).flatMap { uncount(segment.ring.remove(at: $0)).value }
        }
    }

    /// Empties one segment or, with `keepingUsed`, removes the values that were not used since the last such call.
    func removeAll(inSegment index: Int, keepingUsed: Bool) {
        for element in segments[index].withLock({ $0.ring.removeAll(keepingUsed: keepingUsed) }) {
            _ = uncount(element)
        }
    }

    func removeAll(where isRemoved: (Value) -> Bool) {
        for index in 0..<Self.segmentCount {
            for element in segments[index].withLock({ $0.ring.removeAll(where: isRemoved) }) {
                _ = uncount(element)
            }
        }
    }

    private func uncount(_ element: Element) -> Element {
        usedByteCount.subtract(Int(element.byteCount), ordering: .relaxed)
        usedCount.subtract(1, ordering: .relaxed)
        return element
    }

    @inline(__always)
    private func withSegment<Result: Sendable>(of hash: UInt64, _ body: (inout Segment) -> Result) -> Result {
        segments[Int(hash % UInt64(Self.segmentCount))].withLock { body(&$0) }
    }
}
