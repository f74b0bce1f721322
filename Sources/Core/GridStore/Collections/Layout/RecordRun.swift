/// Records in pages of a few kilobytes at most: a B-tree of two levels whose upper one is a ``PageTable``.
///
/// A change moves bytes within one page. A rank is found by adding up the counts of the pages, from the nearer end. Only a sole page is
/// ever empty.
struct RecordRun: BitwiseCopyable {
    /// What decides where a record lies.
    enum Order: UInt8, BitwiseCopyable {
        /// The hash of the member chooses the page; within it, records lie in the order in which they were added.
        case hash
        /// The score, then the member.
        case score
        case index
    }

    struct Position {
        var page = 0
        var offset = 0
    }

    /// The ``ImageMemory/pageByteCount`` of a collection that does not grow in place.
    static var pageByteCount: Int { 1_024 }

    private(set) var pages = PageTable()
    private(set) var liveCount = 0
    private(set) var byteCount = 0
    let order: Order

    init(_ order: Order) { self.order = order }

    init(_ order: Order, sole page: PageTable.Page) {
        self.order = order
        pages = PageTable(sole: page)
        (liveCount, byteCount) = (page.liveCount, page.used)
    }

    /// A record of a run that is built at once.
    struct Source {
        /// The record's hash or score; ignored for a list.
        let key: UInt64
        /// Where the caller finds it.
        let offset: UInt32
        let byteCount: UInt32
        let isRemoved: Bool
    }

    /// A run of records that are in order, in pages that are three quarters full; `write` puts one at an offset.
    ///
    /// Adding them one by one would take several times as long, and block the thread meanwhile.
    @inline(__always)
    init(
        _ order: Order, of records: [Source], in memory: inout ImageMemory,
        write: (Source, _ offset: Int, borrowing ImageMemory) -> Void
    ) {
        self.order = order
        guard !records.isEmpty else { return }
        byteCount = records.reduce(0) { $0 + Int($1.byteCount) }
        var offset = memory.allocate(byteCount)
        var page = PageTable.Page(bytes: offset..<offset, liveCount: 0)
        if order == .score { page.key = records[0].key }
        for (index, record) in records.enumerated() {
            if page.used > 0, page.used + Int(record.byteCount) > Self.pageByteCount * 3 / 4,
                order != .hash || record.key != records[index - 1].key
            {
                pages.insert(page, at: pages.count, in: &memory)
                page = PageTable.Page(bytes: offset..<offset, liveCount: 0)
                page.key = record.key
            }
            write(record, offset, memory)
            offset += Int(record.byteCount)
            (page.used, page.capacity) = (offset - page.offset, offset - page.offset)
            if !record.isRemoved { (page.liveCount, liveCount) = (page.liveCount + 1, liveCount + 1) }
        }
        pages.insert(page, at: pages.count, in: &memory)
    }

    // MARK: Finding

    /// The record at `position`; `nil` at the end of a page.
    @inline(__always)
    func record(at position: Position, in memory: borrowing ImageMemory) -> ElementRecord? {
        guard position.page < pages.count else { return nil }
        return ElementRecord(in: pages.page(position.page, in: memory).bytes(in: memory), at: position.offset)
    }

    @inline(__always)
    func page(ofHash hash: @autoclosure () -> UInt64, in memory: borrowing ImageMemory) -> Int {
        guard pages.count > 1 else { return 0 }
        let hash = hash()
        return pages.last(withKeyUpTo: hash, among: pages.neighbourhood(ofHash: hash, in: memory), in: memory)
    }

    /// The record of a member in a run by hash, or where it is to be added.
    func find(_ member: ByteView, in memory: borrowing ImageMemory) -> (Position, ElementRecord?) {
        guard pages.count > 0 else { return (Position(), nil) }
        var position = Position(page: page(ofHash: ElementRecord.hash(of: member), in: memory))
        let bytes = pages.page(position.page, in: memory).bytes(in: memory)
        if pages.count > 16 { bytes.prefetch() }
        while position.offset < bytes.count {
            position.offset = ElementRecord.skipOthers(than: member, in: bytes, from: position.offset)
            guard let record = ElementRecord(in: bytes, at: position.offset) else { break }
            if record.member.equals(member) { return (position, record) }
            position.offset &+= record.byteCount
        }
        return (position, nil)
    }

    /// The first position in a run by score whose record is not before a bound; `score` is that of the bound, if it has one.
    @inline(__always)
    func bound(score: UInt64?, in memory: borrowing ImageMemory, isBefore: (ElementRecord) -> Bool)
        -> Position
    {
        guard pages.count > 0 else { return Position() }
        var index =
            score.map { pages.last(withKeyUpTo: $0, among: 0..<pages.count, in: memory) } ?? pages.count - 1
        if score == nil || pages.page(index, in: memory).key == score {
            index = pages.search(among: 0..<index + 1, in: memory) { page in
                if let score, page.key != score { return page.key < score }
                return ElementRecord(in: page.bytes(in: memory), at: 0).map(isBefore) ?? false
            }
        }
        let bytes = pages.page(index, in: memory).bytes(in: memory)
        var offset = 0
        if pages.count > 16 { bytes.prefetch() }
        if let score {
            offset = bytes.skipShortRecords(from: 0) { _, rest, _ in rest.word(at: 0).byteSwapped < score }
        }
        while let record = ElementRecord(in: bytes, at: offset), isBefore(record) {
            offset &+= record.byteCount
        }
        guard offset == bytes.count, index + 1 < pages.count else {
            return Position(page: index, offset: offset)
        }
        return Position(page: index + 1)
    }

    /// Where the live record with this rank lies; the end for ``liveCount``.
    func position(ofRank rank: Int, in memory: borrowing ImageMemory) -> Position {
        guard pages.count > 0 else { return Position() }
        var (index, before) = (pages.count - 1, liveCount)
        guard rank < liveCount else {
            return Position(page: index, offset: pages.page(index, in: memory).used)
        }
        if rank < liveCount / 2 {
            (index, before) = (0, 0)
            while case let count = pages.page(index, in: memory).liveCount, before + count <= rank {
                (index, before) = (index + 1, before + count)
            }
        } else {
            before -= pages.page(index, in: memory).liveCount
            while before > rank {
                index -= 1
                before -= pages.page(index, in: memory).liveCount
            }
        }
        let bytes = pages.page(index, in: memory).bytes(in: memory)
        var offset = bytes.skipShortRecords(from: 0) { _, _, isRemoved in
            guard isRemoved || before < rank else { return false }
            before &+= isRemoved ? 0 : 1
            return true
        }
        while let record = ElementRecord(in: bytes, at: offset), record.isRemoved || before < rank {
            if !record.isRemoved { before &+= 1 }
            offset &+= record.byteCount
        }
        return Position(page: index, offset: offset)
    }

    /// How many records lie before a position in a run without removals.
    func rank(of position: Position, in memory: borrowing ImageMemory) -> Int {
        guard pages.count > 0 else { return 0 }
        var rank = position.page < pages.count / 2 ? 0 : liveCount
        if position.page < pages.count / 2 {
            for index in 0..<position.page { rank += pages.page(index, in: memory).liveCount }
        } else {
            for index in position.page..<pages.count { rank -= pages.page(index, in: memory).liveCount }
        }
        let bytes = pages.page(position.page, in: memory).bytes(in: memory)
        var offset = 0
        while offset < position.offset, let record = ElementRecord(in: bytes, at: offset) {
            (rank, offset) = (rank + 1, offset + record.byteCount)
        }
        return rank
    }

    /// Calls `body` with the records from `start` on, removals included, until it returns `false`.
    @inline(__always)
    func visit(
        from start: Position = Position(), in memory: borrowing ImageMemory, _ body: (ElementRecord) -> Bool
    ) {
        var offset = start.offset
        for index in start.page..<max(start.page, pages.count) {
            let bytes = pages.page(index, in: memory).bytes(in: memory)
            while let record = ElementRecord(in: bytes, at: offset) {
                guard body(record) else { return }
                offset &+= record.byteCount
            }
            offset = 0
        }
    }

    // MARK: Changing

    /// Replaces `old.byteCount` bytes at `position`, which hold `old.liveCount` live records, with `new`.
    mutating func splice(
        at position: Position, replacing old: (byteCount: Int, liveCount: Int), with new: NewRecord?,
        in memory: inout ImageMemory
    ) {
        let newByteCount = new?.byteCount ?? 0
        if pages.count == 0 {
            pages.insert(PageTable.Page(capacity: newByteCount + 128, in: &memory), at: 0, in: &memory)
        }
        var page = pages.page(position.page, in: memory)
        let (growth, tail) = (newByteCount - old.byteCount, position.offset + old.byteCount)
        if page.used + growth > page.capacity {
            page.move(toCapacity: (page.used + growth) * (memory.isGrowable ? 2 : 3) / 2, in: &memory)
        }
        if growth != 0 {
            memory.move(page.used - tail, from: page.offset + tail, to: page.offset + tail + growth)
        }
        new?.write(to: memory, at: page.offset + position.offset)
        let added = (new?.isRemoved == false ? 1 : 0) - old.liveCount
        // Avoids writing an unchanged page table, so that it stays in the caches of all CPUs.
        if growth == 0, added == 0, order != .score { return }
        page.used += growth
        page.liveCount += added
        (byteCount, liveCount) = (byteCount + growth, liveCount + added)
        guard page.used > 0 || pages.count == 1 else {
            page.release(in: memory)
            return pages.remove(at: position.page, in: memory)
        }
        if order == .score, position.offset == 0 {
            page.key = ElementRecord(in: page.bytes(in: memory), at: 0)?.scoreRank ?? 0
        }
        pages.set(page, at: position.page, in: memory)
        if growth > 0, page.used > memory.pageByteCount {
            split(position.page, after: position.offset..<position.offset + newByteCount, in: &memory)
        } else if growth < 0, _slowPath(memory.isGrowable), page.used < FreePages.pageByteCount / 2 {
            _ = join(position.page, in: memory) || join(position.page - 1, in: memory)
        }
    }

    /// Moves the records of the next page into this one if both are sparse, because no packing will; returns whether it did.
    private mutating func join(_ index: Int, in memory: borrowing ImageMemory) -> Bool {
        guard index >= 0, index + 1 < pages.count else { return false }
        var page = pages.page(index, in: memory)
        let next = pages.page(index + 1, in: memory)
        guard page.used + next.used <= min(page.capacity, memory.pageByteCount * 3 / 4) else { return false }
        memory.move(next.used, from: next.offset, to: page.offset + page.used)
        (page.used, page.liveCount) = (page.used + next.used, page.liveCount + next.liveCount)
        pages.set(page, at: index, in: memory)
        next.release(in: memory)
        pages.remove(at: index + 1, in: memory)
        return true
    }

    /// Removes the records with these ranks from a run without removals.
    mutating func remove(ranks: Range<Int>, in memory: inout ImageMemory) {
        var remaining = ranks.count
        while remaining > 0 {
            let position = position(ofRank: ranks.lowerBound, in: memory)
            let bytes = pages.page(position.page, in: memory).bytes(in: memory)
            var old = (byteCount: 0, liveCount: 0)
            while old.liveCount < remaining,
                let record = ElementRecord(in: bytes, at: position.offset + old.byteCount)
            {
                old = (old.byteCount + record.byteCount, old.liveCount + 1)
            }
            precondition(old.liveCount > 0, "the ranks \(ranks) lie outside of a run")
            splice(at: position, replacing: old, with: nil, in: &memory)
            remaining -= old.liveCount
        }
    }

    /// Removes the records that `isRemoved` names, in one pass over its pages.
    mutating func removeAll(in memory: borrowing ImageMemory, where isRemoved: (ElementRecord) -> Bool) {
        var keptCount = 0
        for index in 0..<pages.count {
            var page = pages.page(index, in: memory)
            let bytes = page.bytes(in: memory)
            var (offset, used, removedLiveCount) = (0, 0, 0)
            while let record = ElementRecord(in: bytes, at: offset) {
                if isRemoved(record) {
                    if !record.isRemoved { removedLiveCount += 1 }
                } else {
                    if used < offset {
                        memory.move(record.byteCount, from: page.offset + offset, to: page.offset + used)
                    }
                    used += record.byteCount
                }
                offset += record.byteCount
            }
            (byteCount, liveCount) = (byteCount - (page.used - used), liveCount - removedLiveCount)
            (page.used, page.liveCount) = (used, page.liveCount - removedLiveCount)
            if order == .score { page.key = ElementRecord(in: page.bytes(in: memory), at: 0)?.scoreRank ?? 0 }
            guard used > 0 || keptCount == 0 && index == pages.count - 1 else {
                page.release(in: memory)
                continue
            }
            pages.set(page, at: keptCount, in: memory)
            keptCount += 1
        }
        pages.keepFirst(keptCount)
    }

    /// Moves the later half of a page, or that with the greater hashes, into a new one.
    ///
    /// In a large collection a record that was `added` at either end gets a page of its own, so that pushes leave full pages behind.
    private mutating func split(_ index: Int, after added: Range<Int>, in memory: inout ImageMemory) {
        var lower = pages.page(index, in: memory)
        var records: [(offset: Int, byteCount: Int, key: UInt64, isRemoved: Bool)] = []
        var offset = 0
        while let record = ElementRecord(in: lower.bytes(in: memory), at: offset) {
            let key = order == .hash ? ElementRecord.hash(of: record.member) : UInt64(records.count)
            records.append((offset, record.byteCount, key, record.isRemoved))
            offset += record.byteCount
        }
        let keys = records.map(\.key).sorted()
        var middle = keys[keys.count / 2]
        if memory.isGrowable, order != .hash {
            if index == 0, added.lowerBound == 0 { middle = keys[min(1, keys.count - 1)] }
            if index == pages.count - 1, added.upperBound == lower.used { middle = keys[keys.count - 1] }
        }
        // Records come in the order of their hashes while a collection is assembled.
        if memory.isGrowable, order == .hash, index == pages.count - 1, records.last?.key == keys.last {
            middle = keys[keys.count * 7 / 8]
        }
        guard middle > keys[0] else { return }
        let movedByteCount = records.reduce(0) { $0 + ($1.key >= middle ? $1.byteCount : 0) }
        var upper = PageTable.Page(capacity: movedByteCount * (memory.isGrowable ? 4 : 5) / 4, in: &memory)
        (lower.used, lower.liveCount) = (0, 0)
        func move(_ index: Int, to page: inout PageTable.Page, from start: Int) {
            memory.move(
                records[index].byteCount, from: start + records[index].offset, to: page.offset + page.used)
            page.used += records[index].byteCount
            if !records[index].isRemoved { page.liveCount += 1 }
        }
        let start = lower.offset
        for index in records.indices {
            if records[index].key >= middle {
                move(index, to: &upper, from: start)
            } else {
                move(index, to: &lower, from: start)
            }
        }
        upper.key =
            order == .score ? ElementRecord(in: upper.bytes(in: memory), at: 0)?.scoreRank ?? 0 : middle
        if memory.isGrowable, lower.capacity > FreePages.capacity(for: lower.used) {
            lower.move(toCapacity: lower.used, in: &memory)
        }
        pages.set(lower, at: index, in: memory)
        pages.insert(upper, at: index + 1, in: &memory)
    }

    // MARK: Packing

    /// The same pages in other memory, where `write` puts each record and advances the offset; a live one may grow by `growth` bytes.
    func rewritten(
        from source: borrowing ImageMemory, into target: inout ImageMemory, growth: Int,
        write: (ElementRecord, borrowing ImageMemory, _ offset: inout Int) -> Void
    ) -> RecordRun {
        var run = RecordRun(order)
        for index in 0..<pages.count {
            let old = pages.page(index, in: source)
            var page = PageTable.Page(capacity: old.used + growth * old.liveCount, in: &target)
            var (offset, end) = (0, page.offset)
            while let record = ElementRecord(in: old.bytes(in: source), at: offset) {
                write(record, target, &end)
                offset += record.byteCount
            }
            (page.key, page.used, page.liveCount) = (old.key, end - page.offset, old.liveCount)
            precondition(page.used <= page.capacity, "a page has grown to \(page.used) bytes")
            run.pages.insert(page, at: index, in: &target)
            run.byteCount += page.used
        }
        run.liveCount = liveCount
        return run
    }

    /// The same records in other memory: sparse neighbours become one page, and each gets `slack` percent of room.
    func packed(from source: borrowing ImageMemory, into target: inout ImageMemory, slack: Int) -> RecordRun {
        var run = self
        run.pages = PageTable(capacity: pages.count + pages.count * slack / 100, in: &target)
        let joinedByteCount = target.isGrowable ? target.pageByteCount * 7 / 8 : Self.pageByteCount / 2
        var first = 0
        while first < pages.count {
            var (end, used) = (first + 1, pages.page(first, in: source).used)
            while end < pages.count, used + pages.page(end, in: source).used <= joinedByteCount {
                used += pages.page(end, in: source).used
                end += 1
            }
            var page = PageTable.Page(
                capacity: used + min(used, Self.pageByteCount) * slack / 100, in: &target)
            var offset = page.offset
            (page.key, page.used) = (pages.page(first, in: source).key, used)
            for index in first..<end {
                target.write(pages.page(index, in: source).bytes(in: source), at: &offset)
                page.liveCount += pages.page(index, in: source).liveCount
            }
            run.pages.insert(page, at: run.pages.count, in: &target)
            first = end
        }
        return run
    }
}
