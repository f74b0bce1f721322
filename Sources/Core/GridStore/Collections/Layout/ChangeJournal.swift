import GridVersioning

/// The latest changes of a large collection, from which an owner that is a little behind is brought up to date.
///
///     ┌────────┬──────┬─────────┬─────────┬────────┐
///     │ length │ base │ version │ effects │ length │      one change; integers are little-endian
///     │ 4      │ 12   │ 12      │         │ 4      │
///     └────────┴──────┴─────────┴─────────┴────────┘
///
/// It has an eighth of the collection's size, up to a few MiB. So a whole copy, which is sent when the journal does not reach back far enough, costs at
/// most a constant factor more than the changes that it replaces.
struct ChangeJournal: BitwiseCopyable {
    /// One change, as it lies in a journal or a patch.
    struct Change {
        let base: Version
        let version: Version
        let effects: ByteView

        var byteCount: Int { effects.count + ChangeJournal.overhead }

        /// Reads the change that begins at `offset`; `nil` when there is none.
        init?(in bytes: ByteView, at offset: Int) {
            guard bytes.count - offset >= ChangeJournal.overhead else { return nil }
            let length = Int(UInt32(truncatingIfNeeded: bytes.word(at: offset)))
            guard length >= ChangeJournal.overhead, length <= bytes.count - offset else { return nil }
            func version(at start: Int) -> Version {
                Version(
                    timestamp: HybridTimestamp(packed: bytes.word(at: start)),
                    origin: OriginTag(rawValue: UInt32(truncatingIfNeeded: bytes.word(at: start + 8))))
            }
            (base, self.version) = (version(at: offset + 4), version(at: offset + 16))
            effects = bytes.part(from: offset + 28, count: length - ChangeJournal.overhead)
        }
    }

    fileprivate static var overhead: Int { 32 }
    /// How many earlier changes a patch includes before the requested one, because threads add changes to an outbox in any order.
    private static var margin: (count: Int, byteCount: Int) { (4, 384) }

    private var offset = 0
    private var used = 0
    private(set) var capacity = 0

    init() {}

    private init(offset: Int, used: Int, capacity: Int) {
        (self.offset, self.used, self.capacity) = (offset, used, capacity)
    }

    static func capacity(forByteCount byteCount: Int) -> Int { byteCount / 8 }

    /// Calls `body` with the changes of a patch that follow `base`, while it returns `true`.
    ///
    /// - Returns: the version that they lead to, which is `base` unless `body` has taken them all; `nil` if none follows `base`.
    static func visit(_ changes: ByteView, since base: Version, _ body: (Change) -> Bool) -> Version? {
        var (offset, version) = (0, base)
        while let change = Change(in: changes, at: offset), change.base != base { offset += change.byteCount }
        guard offset < changes.count else { return nil }
        while let change = Change(in: changes, at: offset), change.base == version, body(change) {
            (version, offset) = (change.version, offset + change.byteCount)
        }
        return offset == changes.count ? version : base
    }

    mutating func removeAll() { used = 0 }

    /// Moves the journal to a larger piece of the same memory.
    mutating func enlarge(to byteCount: Int, in memory: inout ImageMemory) {
        let larger = memory.allocate(byteCount)
        memory.move(used, from: offset, to: larger)
        (offset, capacity) = (larger, byteCount)
    }

    /// Adds a change; one that is larger than the journal empties it.
    mutating func append(
        _ effects: ByteView, from base: Version, to version: Version, in memory: borrowing ImageMemory
    ) {
        let length = effects.count + Self.overhead
        if change(endingAt: used, in: memory)?.version != base || length > capacity { used = 0 }
        guard length <= capacity else { return }
        if used + length > capacity {
            var start = used
            while let kept = change(endingAt: start, in: memory),
                used - start + kept.byteCount + length <= capacity * 3 / 4
            {
                start -= kept.byteCount
            }
            memory.move(used - start, from: offset + start, to: offset)
            used -= start
        }
        var position = offset + used
        for (start, version) in [(position + 4, base), (position + 16, version)] {
            memory.store(version.timestamp.packed.littleEndian, at: start)
            memory.store(version.origin.rawValue.littleEndian, at: start + 8)
        }
        memory.store(UInt32(length).littleEndian, at: position)
        position += 28
        memory.write(effects, at: &position)
        memory.store(UInt32(length).littleEndian, at: position)
        used += length
    }

    /// The changes that lead from `base` to `version`; `nil` when they are not all here.
    func changes(from base: Version, to version: Version, in memory: borrowing ImageMemory) -> ByteView? {
        guard change(endingAt: used, in: memory)?.version == version else { return nil }
        var start = used
        while true {
            guard let change = change(endingAt: start, in: memory), change.base >= base else { return nil }
            start -= change.byteCount
            if change.base == base { break }
        }
        let limit = start - Self.margin.byteCount
        for _ in 0..<Self.margin.count {
            guard let change = change(endingAt: start, in: memory), start - change.byteCount >= limit else {
                break
            }
            start -= change.byteCount
        }
        return memory.view(at: offset + start, count: used - start)
    }

    /// Whether `version`, the latest, was made from `earlier`; `nil` when the journal does not reach back so far.
    func leads(from earlier: Version, to version: Version, in memory: borrowing ImageMemory) -> Bool? {
        guard change(endingAt: used, in: memory)?.version == version else { return nil }
        var start = used
        while let change = change(endingAt: start, in: memory) {
            if change.base <= earlier { return change.base == earlier }
            start -= change.byteCount
        }
        return nil
    }

    /// The same journal in other memory, if it fits into `capacity`; otherwise an empty one.
    func packed(from source: borrowing ImageMemory, into target: inout ImageMemory, capacity: Int)
        -> ChangeJournal
    {
        let journal = ChangeJournal(
            offset: target.allocate(capacity), used: used <= capacity ? used : 0, capacity: capacity)
        var position = journal.offset
        target.write(source.view(at: offset, count: journal.used), at: &position)
        return journal
    }

    private func change(endingAt end: Int, in memory: borrowing ImageMemory) -> Change? {
        guard end > 0 else { return nil }
        let length = Int(UInt32(littleEndian: memory.load(at: offset + end - 4)))
        return Change(in: memory.view(at: offset, count: end), at: end - length)
    }
}
