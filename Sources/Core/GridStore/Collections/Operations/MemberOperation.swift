private import GridCollections
private import GridDeterminism

/// The operations on members of a hash, set or sorted set by name; each returns `nil` for malformed items.
struct MemberOperation {
    private let run: OperationRun

    init(_ run: OperationRun) { self.run = run }

    // MARK: Reading

    func get(in body: borrowing CollectionBody) -> CollectionResult {
        var (result, cursor) = (CollectionResult(), run.cursor)
        while let member = cursor.readCounted(), result.items.count <= 2 * run.resultLimit {
            let value = body[member]?.value(at: run.now)
            if run.has(.countsOnly) {
                result.number += Int64(run.has(.withValues) ? value?.count ?? 0 : value == nil ? 0 : 1)
            } else {
                result.append(view: value)
            }
        }
        return result
    }

    func list(_ body: borrowing CollectionBody) -> CollectionResult {
        if run.head.first > 0, case let count = Int64(body.count(at: run.now)), count > run.head.first {
            return CollectionResult(number: count)
        }
        var result = CollectionResult()
        result.items.reserveCapacity(min(body.header.elements.byteCount, run.resultLimit))
        let tellsExpiries = body.header.hasExpiries && run.has(.withExpiries)
        if tellsExpiries { result.number = 1 }
        body.header.elements.visit(in: body.memory) { record in
            let element = body.element(of: record)
            tell(record.member, element, in: &result)
            if tellsExpiries, element.value(at: run.now) != nil {
                result.append(number: Int64(element.expiry))
            }
            return result.items.count <= run.resultLimit
        }
        return result.items.count <= run.resultLimit ? result : run.excessResult
    }

    /// Scans whole pages; the cursor is the lowest hash of the next page, so it stays valid when pages are split or merged.
    func scan(_ body: borrowing CollectionBody) -> CollectionResult? {
        guard run.head.first >= 0 else { return nil }
        let (elements, start) = (body.header.elements, UInt64(run.head.first))
        let pattern = run.firstItems.0.map { GlobPattern($0.copy) }
        var (result, index, seenCount) = (
            CollectionResult(), elements.page(ofHash: start, in: body.memory), 0
        )
        let first = index
        while index < elements.pages.count,
            index == first || seenCount < run.head.second && result.items.count < run.resultLimit / 2
        {
            let page = elements.pages.page(index, in: body.memory)
            var offset = 0
            while let record = ElementRecord(in: page.bytes(in: body.memory), at: offset) {
                offset += record.byteCount
                guard index > first || start == 0 || ElementRecord.hash(of: record.member) >= start,
                    pattern.map({ pattern in record.member.withSpan { pattern.matches($0) } }) ?? true
                else { continue }
                tell(record.member, body.element(of: record), in: &result)
            }
            seenCount += max(1, page.liveCount)
            index += 1
        }
        if index < elements.pages.count {
            result.number = Int64(elements.pages.page(index, in: body.memory).key)
        }
        return result
    }

    func draw(_ editor: inout CollectionEditor) -> CollectionResult? {
        let (wanted, count) = (run.head.first, editor.body.count(at: run.now))
        guard count > 0 else { return CollectionResult() }
        guard wanted >= 0 || !run.has(.removes) else { return nil }
        guard min(wanted, Int64(count)).magnitude <= CollectionKind.maximumElementCount else {
            return CollectionResult(.tooManyElements)
        }
        var (result, drawn) = (CollectionResult(), [UInt8]())
        for record in records(drawing: Int(wanted), among: count, in: editor.body) {
            tell(record.member, editor.body.element(of: record), in: &result)
            guard result.items.count <= run.resultLimit else { return run.excessResult }
            if run.has(.removes) { drawn.append(counted: record.member) }
        }
        editor.remove(members: drawn)
        return result
    }

    /// Random records among the `count` that are present; they may repeat if `wanted` is negative.
    private func records(drawing wanted: Int, among count: Int, in body: borrowing CollectionBody)
        -> [ElementRecord]
    {
        var random = SeededRandom(seed: UInt64(bitPattern: run.head.second))
        let (elements, drawnCount) = (body.header.elements, wanted < 0 ? -wanted : min(wanted, count))
        func ranks(among count: Int) -> [Int] {
            wanted < 0
                ? (0..<drawnCount).map { _ in random.next(below: count) }
                : Self.distinctRanks(drawnCount, among: count, &random)
        }
        func isPresent(_ record: ElementRecord) -> Bool { body.element(of: record).value(at: run.now) != nil }
        // A few records are found by their ranks, which count expired fields too; a draw that meets one is repeated.
        if drawnCount * elements.pages.count <= (body.memory.isGrowable ? 128 : 8) * count,
            drawnCount * (body.count - count) <= count
        {
            for _ in 0..<8 {
                let records = ranks(among: body.count).compactMap {
                    elements.record(at: elements.position(ofRank: $0, in: body.memory), in: body.memory)
                }
                if records.allSatisfy(isPresent) { return records }
            }
        }
        var all: [ElementRecord] = []
        all.reserveCapacity(count)
        elements.visit(in: body.memory) { record in
            if isPresent(record) { all.append(record) }
            return true
        }
        return ranks(among: count).map { all[$0] }
    }

    private static func distinctRanks(_ wanted: Int, among count: Int, _ random: inout SeededRandom) -> [Int]
    {
        guard wanted < count else { return Array(0..<count) }
        var ranks: [Int] = wanted > count / 4 ? Array(0..<count) : []
        // At most a quarter is taken, so each round finds most of what is missing.
        while ranks.count < wanted {
            let drawn = (ranks + (ranks.count..<wanted).map { _ in random.next(below: count) }).sorted()
            ranks = drawn.indices.filter { $0 == 0 || drawn[$0] != drawn[$0 - 1] }.map { drawn[$0] }
        }
        random.shuffle(&ranks)
        return Array(ranks.prefix(wanted))
    }

    private func tell(
        _ member: ByteView, _ element: CollectionBody.Element, in result: inout CollectionResult
    ) {
        guard let value = element.value(at: run.now) else { return }
        if !run.has(.withoutMembers) { result.append(view: member) }
        if run.has(.withValues) { result.append(view: value) }
    }

    // MARK: Changing

    /// A member that keeps its value gets the new stamp all the same: adding it again outlasts a removal elsewhere.
    func put(_ editor: inout CollectionEditor) -> CollectionResult? {
        let kind = run.head.kind
        var cursor = run.cursor
        while kind != .set, cursor.readCounted() != nil {
            guard let value = cursor.readCounted(), kind.admits(value) else { return nil }
        }
        var result = CollectionResult()
        cursor = run.cursor
        while let member = cursor.readCounted(), let value = kind == .set ? .empty : cursor.readCounted() {
            editor.put(member, value) { element in
                let old = element?.value(at: run.now)
                guard isWanted(value, over: old) else { return false }
                if old.map({ run.has(.countsChanged) && !$0.equals(value) }) ?? true { result.number += 1 }
                return true
            }
        }
        return result
    }

    private func isWanted(_ value: ByteView, over old: ByteView?) -> Bool {
        guard let old else { return !run.has(.ifPresent) }
        return !run.has(.ifAbsent) && (!run.has(.ifGreater) || old.precedes(value))
            && (!run.has(.ifLess) || value.precedes(old))
    }

    func add(_ editor: inout CollectionEditor) -> CollectionResult? {
        guard case (let member?, let difference?) = run.firstItems, run.head.kind != .set,
            run.head.kind.admits(difference)
        else { return nil }
        let element = run.element(member, in: editor.body)
        let (old, expiry) = (element?.value, element?.expiry ?? 0)
        if run.has(old == nil ? .ifPresent : .ifAbsent) { return CollectionResult() }
        var result = CollectionResult()
        guard let sum = sum(old, difference, &result) else { return result }
        ByteView.lend(sum.span) { sum in
            if editor.put(member, sum, expiry: expiry, if: { isWanted(sum, over: $0?.value(at: run.now)) }) {
                result.append(view: sum)
            }
        }
        return result
    }

    /// Returns the encoded sum, or `nil` after setting the status of `result` to the error.
    private func sum(_ old: ByteView?, _ difference: ByteView, _ result: inout CollectionResult) -> [UInt8]? {
        func fail(_ status: CollectionResult.Status) -> [UInt8]? {
            result.status = status
            return nil
        }
        if run.head.kind == .sortedSet {
            let sum = [old, difference].reduce(0.0) { $0 + ($1?.withSpan { Score(bytes: $0) }?.number ?? 0) }
            guard !sum.isNaN else { return fail(.noFiniteSum) }
            let bytes = Score(sum).bytes
            return [UInt8](copying: bytes.span)
        }
        guard !run.has(.isDecimal) else {
            guard let difference = difference.withSpan({ DecimalNumber($0) }) else {
                return fail(.notADecimal)
            }
            guard let old else { return Array(difference.description.utf8) }
            guard let number = old.withSpan({ DecimalNumber($0) }) else { return fail(.notADecimal) }
            return number.adding(difference).map { Array($0.description.utf8) } ?? fail(.noFiniteSum)
        }
        guard let number = old == nil ? 0 : old?.withSpan({ Int64(decimal: $0) }),
            let difference = difference.withSpan({ Int64(decimal: $0) })
        else { return fail(.notAnInteger) }
        let (sum, overflows) = number.addingReportingOverflow(difference)
        guard !overflows else { return fail(.overflow) }
        result.number = sum
        let digits = DecimalDigits(sum)
        return [UInt8](copying: digits.span)
    }

    /// The other side of a partition may have added a member that is not here, so its removal is recorded, too.
    func remove(_ editor: inout CollectionEditor) -> CollectionResult {
        var (result, cursor) = (CollectionResult(), run.cursor)
        while let member = cursor.readCounted() {
            let hasRoom = editor.body.header.elements.byteCount + member.count < run.limit / 2
            editor.put(member, nil) { old in
                if old?.value(at: run.now) != nil { result.number += 1 }
                // An expired field is removed too, because it may have expired only by this node's clock.
                return old?.value != nil || run.mayDiverge && hasRoom
            }
        }
        return result
    }
}

extension CollectionEditor {
    /// Removes the members in a sequence of length-prefixed names.
    mutating func remove(members: [UInt8]) {
        ByteView.lend(members.span) { members in
            var cursor = ByteCursor(members)
            while let member = cursor.readCounted() { put(member, nil) }
        }
    }
}
