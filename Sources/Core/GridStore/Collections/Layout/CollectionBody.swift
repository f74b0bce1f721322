/// A collection that is being read or changed: its elements, and when each was last added or removed.
///
/// A member that has no record counts as removed at the ``floor``. So a delete of the key and the removals that were forgotten are one
/// number, and two copies merge member by member; see ``CollectionJoin``.
///
/// Members and values that are passed in must not be views of the collection itself.
struct CollectionBody: ~Copyable {
    /// What lies at the beginning of the paged form.
    struct Header: BitwiseCopyable {
        let form = CollectionForm.paged
        /// The timestamp that the records' timestamps are offsets from.
        var base: UInt64
        var floor: UInt64
        var removalCount = 0
        /// How many bytes the records of removals take.
        var removalByteCount = 0
        /// At how many removals it is worth looking for some that can be forgotten.
        var forgettingCount = 8
        var end = 0
        var growth = ImageMemory.Growth()
        var elements: RecordRun
        /// A second copy of a sorted set's live members, in score order; a small set builds it when it is first needed.
        ///
        /// In a large hash it holds the fields that expire, the earliest first.
        var ranking = RecordRun(.score)
        var hasRanking = false
        /// Whether it is a hash whose values begin with an ``ExpiryPrefix``.
        var hasExpiries = false
        var journal = ChangeJournal()
        var inheritedExpiry = InheritedExpiry()
    }

    /// What is known of a member.
    struct Element {
        let stamp: UInt64
        /// `nil` when it was removed.
        let value: ByteView?
        /// When a field of a hash expires, in milliseconds since 1970; zero for never.
        var expiry: UInt64 = 0

        init(stamp: UInt64, value: ByteView?, expiry: UInt64 = 0) {
            (self.stamp, self.value, self.expiry) = (stamp, value, expiry)
        }

        /// Reads a sound record of a collection with that base.
        @inline(__always)
        init(_ record: ElementRecord, base: UInt64, _ hasExpiries: Bool) {
            guard let (offset, value) = record.stampAndValue else {
                preconditionFailure("a record was not checked")
            }
            if _slowPath(hasExpiries), let (expiry, value) = ExpiryPrefix.split(value) {
                self.init(stamp: base &+ offset, value: value, expiry: expiry)
            } else {
                self.init(stamp: base &+ offset, value: record.isRemoved ? nil : value)
            }
        }

        /// Zero wraps around, and so is later than any time.
        @inline(__always)
        func isExpired(at now: UInt64) -> Bool { expiry &- 1 < now }

        /// The value, unless it was removed or has expired.
        @inline(__always)
        func value(at now: UInt64) -> ByteView? { isExpired(at: now) ? nil : value }
    }

    /// All removal records are dropped once they outnumber both this limit and the elements.
    static var maximumRemovalCount: Int { 10_000 }
    /// The limit on removal records when an emptied collection gets an element again.
    static var maximumRefilledRemovalCount: Int { 1_000 }

    private static var toleratedWasteByteCount: Int { 256 << 10 }

    let kind: CollectionKind
    var header: Header
    var memory: ImageMemory
    /// Whether ``memory`` began as the flat form.
    private(set) var beganFlat = false

    /// An empty collection.
    init(_ kind: CollectionKind, base: UInt64, floor: UInt64, reserving byteCount: Int = 0) {
        self.init(kind, base: base, floor: floor, in: ImageMemory(capacity: byteCount + 512))
    }

    init(_ kind: CollectionKind, base: UInt64, floor: UInt64, in memory: consuming ImageMemory) {
        self.kind = kind
        header = Header(base: base, floor: floor, elements: RecordRun(kind == .list ? .index : .hash))
        self.memory = memory
    }

    /// The collection whose paged form lies in `memory`; it is changed there.
    @inline(__always)
    init(_ kind: CollectionKind, paged memory: consuming ImageMemory) {
        self.kind = kind
        header = memory.load(at: 0)
        (memory.end, memory.growth) = (header.end, header.growth)
        self.memory = memory
    }

    /// The collection whose flat form, which is sound and has at most one page of records, lies in `memory`; it is changed there while it
    /// does not grow.
    init(_ kind: CollectionKind, flat memory: consuming ImageMemory) {
        let bytes = memory.view(at: 0, count: memory.capacity)
        let inherited = InheritedExpiry(inFlat: bytes)
        let start = inherited.flatHeaderByteCount
        var (count, removalCount, removalByteCount) = (0, 0, 0)
        var offset = bytes.skipShortRecords(from: start) { member, rest, isRemoved in
            count &+= 1
            if isRemoved {
                (removalCount, removalByteCount) = (
                    removalCount &+ 1, removalByteCount &+ 2 &+ member.count &+ rest.count
                )
            }
            return true
        }
        while let record = ElementRecord(in: bytes, at: offset) {
            offset &+= record.byteCount
            count &+= 1
            if record.isRemoved {
                (removalCount, removalByteCount) = (removalCount &+ 1, removalByteCount &+ record.byteCount)
            }
        }
        let page = PageTable.Page(bytes: start..<bytes.count, liveCount: count &- removalCount)
        header = Header(
            base: bytes.word(at: 1), floor: bytes.word(at: 9), removalCount: removalCount,
            removalByteCount: removalByteCount,
            elements: RecordRun(kind == .list ? .index : .hash, sole: page),
            hasExpiries: bytes[0] & CollectionForm.expiriesBit != 0, inheritedExpiry: inherited)
        memory.end = memory.capacity
        self.kind = kind
        self.memory = memory
        beganFlat = true
    }

    var count: Int { header.elements.liveCount }

    var floor: UInt64 { header.floor }

    /// The bytes of all records, including the ranking.
    var byteCount: Int { header.elements.byteCount + header.ranking.byteCount }

    /// Whether removals take a quarter of the records, which pays for a pass over all of them.
    var hasManyRemovals: Bool { header.removalByteCount &* 4 > header.elements.byteCount }

    // MARK: Packing

    /// The header of the same collection in `target`, where each page has `slack` percent of room.
    func packed(into target: inout ImageMemory, slack: Int, journalCapacity: Int) -> Header {
        var packed = header
        packed.elements = header.elements.packed(from: memory, into: &target, slack: slack)
        packed.ranking = header.ranking.packed(from: memory, into: &target, slack: slack)
        packed.journal = header.journal.packed(from: memory, into: &target, capacity: journalCapacity)
        return packed
    }

    /// Moves the collection into `target`.
    mutating func pack(into target: consuming ImageMemory, slack: Int, journalCapacity: Int) {
        header = packed(into: &target, slack: slack, journalCapacity: journalCapacity)
        memory = target
    }

    /// Drops the pages that have been outgrown, which in one long operation would come to several times its records.
    @inline(__always)
    private mutating func packIfWasteful() {
        guard _slowPath(!memory.isBorrowed),
            memory.end > 2 &* byteCount &+ header.journal.capacity &+ Self.toleratedWasteByteCount
        else { return }
        pack()
    }

    @inline(never)
    private mutating func pack() {
        let capacity = 3 * byteCount + header.journal.capacity + 2 * Self.toleratedWasteByteCount
        pack(into: ImageMemory(capacity: capacity), slack: 25, journalCapacity: header.journal.capacity)
    }

    // MARK: Members

    @inline(__always)
    func element(of record: ElementRecord) -> Element {
        Element(record, base: header.base, header.hasExpiries)
    }

    subscript(member: ByteView) -> Element? {
        header.elements.find(member, in: memory).1.map { element(of: $0) }
    }

    /// Calls `body` with every member that has a record.
    func forEachMember(_ body: (ByteView, Element) -> Void) {
        header.elements.visit(in: memory) { record in
            body(record.member, element(of: record))
            return true
        }
    }

    /// Replaces a member's record with the result of `decide`, invalidating views of the old one; `nil` keeps it, `.some(nil)` drops it.
    @inline(__always)
    mutating func update(_ member: ByteView, _ decide: (Element?) -> Element??) {
        let (position, record) = header.elements.find(member, in: memory)
        var old: Element?
        if let record { old = element(of: record) }
        guard let new = decide(old) else { return }
        guard record != nil || new != nil else { return }
        defer { packIfWasteful() }
        let oldScore = score(of: old)
        guard _fastPath(!header.hasExpiries) else {
            return replaceField(member, at: position, record, oldScore: oldScore, with: new)
        }
        replace(member, at: position, record, with: new)
        if header.hasRanking { rerank(member, from: oldScore, to: new?.value) }
    }

    @inline(never)
    private mutating func replaceField(
        _ member: ByteView, at position: RecordRun.Position, _ record: ElementRecord?, oldScore: UInt64?,
        with new: Element?
    ) {
        var bytes = ExpiryPrefix.bytes(of: new?.expiry ?? 0)
        if let value = new?.value { bytes.append(value) }
        ByteView.lend(bytes.span) { bytes in
            replace(
                member, at: position, record,
                with: new.map { Element(stamp: $0.stamp, value: $0.value == nil ? nil : bytes) })
            guard header.hasRanking else { return }
            rerank(member, from: oldScore, to: bytes[0] == 0 ? nil : bytes.part(from: 0, count: 8))
        }
    }

    @inline(__always)
    private mutating func replace(
        _ member: ByteView, at position: RecordRun.Position, _ record: ElementRecord?, with new: Element?
    ) {
        let replacement = new.map {
            NewRecord(
                member: member, stampOffset: $0.stamp &- header.base, value: $0.value ?? .empty,
                isRemoved: $0.value == nil)
        }
        if let record, record.isRemoved { countRemovals(-1, byteCount: record.byteCount) }
        if let replacement, replacement.isRemoved { countRemovals(1, byteCount: replacement.byteCount) }
        header.elements.splice(
            at: position, replacing: (record?.byteCount ?? 0, record?.isRemoved == false ? 1 : 0),
            with: replacement, in: &memory)
    }

    @inline(__always)
    mutating func countRemovals(_ sign: Int, byteCount: Int) {
        header.removalCount &+= sign
        header.removalByteCount &+= sign &* byteCount
    }

    mutating func set(_ member: ByteView, to element: Element?) { update(member) { _ in .some(element) } }

    /// Drops the records that `isDropped` names, in one pass.
    mutating func dropRecords(where isDropped: (ByteView, Element) -> Bool) {
        var (elements, ranked, removals) = (header.elements, [UInt8](), (count: 0, byteCount: 0))
        elements.removeAll(in: memory) { record in
            let element = element(of: record)
            guard isDropped(record.member, element) else { return false }
            if record.isRemoved {
                removals = (removals.count + 1, removals.byteCount + record.byteCount)
            } else if let score = score(of: element) {
                ranked.append(number: score)
                ranked.append(counted: record.member)
            }
            return true
        }
        header.elements = elements
        header.removalCount -= removals.count
        header.removalByteCount -= removals.byteCount
        ByteView.lend(ranked.span) { ranked in
            var cursor = ByteCursor(ranked)
            while let score = cursor.readNumber(), let member = cursor.readCounted() {
                rerank(member, from: score, to: nil)
            }
        }
    }

    /// The score under which an element is in the ranking, if it is.
    @inline(__always)
    private func score(of element: Element?) -> UInt64? {
        guard header.hasRanking, let element else { return nil }
        guard _slowPath(header.hasExpiries) else { return element.value?.word(at: 0).byteSwapped }
        return element.expiry == 0 ? nil : ExpiryPrefix.rank(of: element.expiry)
    }

    /// Forgets the removals up to `horizon` if there are many, and all if there are too many.
    mutating func forgetRemovalsIfDue(upTo horizon: @autoclosure () -> UInt64) {
        guard header.removalCount >= header.forgettingCount, hasManyRemovals else { return }
        forgetRemovals(upTo: horizon())
        if header.removalCount > max(count, Self.maximumRemovalCount) { forgetRemovals(upTo: .max) }
    }

    mutating func forgetRemovals(upTo stamp: UInt64) {
        var floor = header.floor
        dropRecords { _, element in
            guard element.value == nil, element.stamp <= stamp else { return false }
            floor = max(floor, element.stamp)
            return true
        }
        header.floor = floor
        header.forgettingCount = 8 + header.removalCount * 3 / 2
    }

    // MARK: The order of a sorted set

    mutating func prepareRanking() {
        guard kind == .sortedSet || header.hasExpiries, !header.hasRanking else { return }
        header.hasRanking = true
        var sources: [RecordRun.Source] = []
        sources.reserveCapacity(count)
        for index in 0..<header.elements.pages.count {
            let page = header.elements.pages.page(index, in: memory)
            var offset = 0
            while let record = ElementRecord(in: page.bytes(in: memory), at: offset) {
                defer { offset += record.byteCount }
                guard !record.isRemoved, kind == .sortedSet || element(of: record).expiry != 0,
                    let score = record.stampAndValue?.value.part(from: 0, count: 8)
                else { continue }
                sources.append(
                    RecordRun.Source(
                        key: score.word(at: 0).byteSwapped, offset: UInt32(page.offset + offset),
                        byteCount: UInt32(NewRecord(member: record.member, value: score).byteCount),
                        isRemoved: false))
            }
        }
        sources.sort {
            guard $0.key == $1.key else { return $0.key < $1.key }
            return Self.ranked($0, in: memory).member.precedes(Self.ranked($1, in: memory).member)
        }
        header.ranking = RecordRun(.score, of: sources, in: &memory) { source, offset, memory in
            Self.ranked(source, in: memory).write(to: memory, at: offset)
        }
    }

    /// The record in the ranking for one among the elements.
    private static func ranked(_ source: RecordRun.Source, in memory: borrowing ImageMemory) -> NewRecord {
        let offset = Int(source.offset)
        guard let record = ElementRecord(in: memory.view(at: offset, count: memory.end - offset), at: 0),
            let score = record.stampAndValue?.value.part(from: 0, count: 8)
        else { preconditionFailure("a record has moved while the ranking was made") }
        return NewRecord(member: record.member, value: score)
    }

    func position(of member: ByteView, score: UInt64) -> RecordRun.Position {
        header.ranking.bound(score: score, in: memory) {
            $0.scoreRank != score ? $0.scoreRank < score : $0.member.precedes(member)
        }
    }

    private mutating func rerank(_ member: ByteView, from old: UInt64?, to score: ByteView?) {
        let new = score?.word(at: 0).byteSwapped
        guard old != new else { return }
        if let old {
            let position = position(of: member, score: old)
            if let record = header.ranking.record(at: position, in: memory) {
                header.ranking.splice(at: position, replacing: (record.byteCount, 1), with: nil, in: &memory)
            }
        }
        guard let new, let score else { return }
        header.ranking.splice(
            at: position(of: member, score: new), replacing: (0, 0),
            with: NewRecord(member: member, value: score),
            in: &memory)
    }

    /// Drops the members of a sorted set with these ranks in one pass over all records, and leaves no removal records.
    mutating func dropMembers(ranks: Range<Int>) {
        let ends = [ranks.lowerBound, ranks.upperBound - 1].flatMap { records(ranks: $0..<$0 + 1) }
        let (lowest, highest) = (ends[0].scoreRank, ends[1].scoreRank)
        let (firstName, lastName) = (ends[0].member.copy, ends[1].member.copy)
        var (elements, ranking) = (header.elements, header.ranking)
        ByteView.lend(firstName.span) { first in
            ByteView.lend(lastName.span) { last in
                func isDropped(_ member: ByteView, _ score: UInt64) -> Bool {
                    (score > lowest || score == lowest && !member.precedes(first))
                        && (score < highest || score == highest && !last.precedes(member))
                }
                ranking.removeAll(in: memory) { isDropped($0.member, $0.scoreRank) }
                elements.removeAll(in: memory) { record in
                    score(of: element(of: record)).map { isDropped(record.member, $0) } ?? false
                }
            }
        }
        (header.elements, header.ranking) = (elements, ranking)
    }

    // MARK: Lists

    /// The records of a list, or of a sorted set whose ranking is prepared, in their order.
    var sequence: RecordRun { kind == .list ? header.elements : header.ranking }

    /// The records with these ranks, or only the first of them once their members exceed `byteLimit`.
    func records(ranks: Range<Int>, byteLimit: Int = .max) -> [ElementRecord] {
        guard !ranks.isEmpty else { return [] }
        var (records, room) = ([ElementRecord](), byteLimit)
        records.reserveCapacity(ranks.count)
        let run = sequence
        run.visit(from: run.position(ofRank: ranks.lowerBound, in: memory), in: memory) { record in
            records.append(record)
            room -= record.member.count
            return records.count < ranks.count && room >= 0
        }
        return records
    }

    mutating func insert(_ element: ByteView, at index: Int) {
        header.elements.splice(
            at: header.elements.position(ofRank: index, in: memory), replacing: (0, 0),
            with: NewRecord(member: element), in: &memory)
        packIfWasteful()
    }

    mutating func remove(indices: Range<Int>) { header.elements.remove(ranks: indices, in: &memory) }
}
