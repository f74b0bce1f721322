/// One execution of a ``CollectionOperation``, which checks the limits and dispatches on the operation's code.
struct OperationRun {
    let head: OperationHead
    /// The maximum size in bytes of the collection, and of the result.
    let limit: Int
    /// Whether another copy may have members that this one lacks.
    let mayDiverge: Bool
    private let items: ByteView

    /// What a record takes beside its member and value, at most.
    private static var recordOverhead: Int { 16 }

    init?(_ operand: ByteView, limit: Int, mayDiverge: Bool) {
        guard let head = OperationHead(reading: operand) else { return nil }
        self.init(head, of: operand, limit: limit, mayDiverge: mayDiverge)
    }

    @inline(__always)
    init(_ head: OperationHead, of operand: ByteView, limit: Int, mayDiverge: Bool) {
        self.head = head
        self.limit = limit
        self.mayDiverge = mayDiverge
        items = operand.dropping(head.byteCount)
    }

    var cursor: ByteCursor { ByteCursor(items) }

    func has(_ option: CollectionOperation.Options) -> Bool { head.options.contains(option) }

    /// The first two items; `nil` for those that are not there.
    var firstItems: (ByteView?, ByteView?) {
        var cursor = cursor
        return (cursor.readCounted(), cursor.readCounted())
    }

    /// - Precondition: the collection is of the operation's kind.
    func carryOut(with editor: inout CollectionEditor) -> CollectionResult {
        let hadElements = editor.body.count > 0
        var result: CollectionResult
        if let status = refusal(by: editor.body) {
            result = CollectionResult(status, number: status == .tooManyBytes ? Int64(limit) : 0)
        } else if let made = dispatch(&editor) {
            result = made
        } else {
            result = CollectionResult(.unknownOperation)
        }
        if result.items.count > limit + CollectionForm.flatHeaderByteCount, !editor.hasChanged {
            result = CollectionResult(.tooManyBytes, number: Int64(limit))
        }
        if head.code != .trial {
            (result.hadElements, result.hasElements) = (hadElements, editor.body.count > 0)
        }
        return result
    }

    /// The limit that an operation that adds elements would exceed, if any; it is checked before anything changes.
    @inline(__always)
    private func refusal(by body: borrowing CollectionBody) -> CollectionResult.Status? {
        switch head.code {
        case .put, .add, .push, .assign, .insertBeside, .apply, .putExpiring: break
        case .count, .get, .list, .draw, .scan, .rank, .range, .locate, .export, .trial, .remove, .trim,
            .removeEqual, .replace, .expiries, .expire:
            return nil
        }
        // Each item takes at least one byte, so far from the limits the items need not be counted.
        if body.byteCount &+ 2 &* (1 &+ Self.recordOverhead) &* items.count <= limit,
            body.count &+ items.count <= CollectionKind.maximumElementCount
        {
            return nil
        }
        var (cursor, itemCount) = (cursor, 0)
        while cursor.readCounted() != nil { itemCount &+= 1 }
        let count =
            head.code == .apply ? 0 : head.code == .push || head.kind == .set ? itemCount : itemCount / 2
        let growth = items.count + (head.kind == .list ? 1 : Self.recordOverhead) * count
        // Removal records do not count, because they are dropped when the room is needed.
        let held = body.header.elements.byteCount - body.header.removalByteCount
        // A sorted set has its members twice.
        if held + body.header.ranking.byteCount + (head.kind == .sortedSet ? 2 : 1) * growth > limit {
            return .tooManyBytes
        }
        return body.count + count > CollectionKind.maximumElementCount ? .tooManyElements : nil
    }

    /// Runs the operation; returns `nil` if it is malformed or does not apply to this kind of collection.
    @inline(__always)
    private func dispatch(_ editor: inout CollectionEditor) -> CollectionResult? {
        let (members, list) = (
            head.kind == .list ? nil : MemberOperation(self), head.kind == .list ? ListOperation(self) : nil
        )
        switch head.code {
        case .count:
            return CollectionResult(
                number: Int64(has(.withValues) ? editor.body.byteCount : editor.body.count))
        case .get: return members?.get(in: editor.body)
        case .list: return members?.list(editor.body)
        case .draw: return members?.draw(&editor)
        case .scan: return members?.scan(editor.body)
        case .put: return members?.put(&editor)
        case .add: return members?.add(&editor)
        case .remove: return members?.remove(&editor)
        case .rank: return RangeOperation(self)?.rank(&editor.body)
        case .range: return RangeOperation(self)?.range(&editor)
        case .locate: return list?.locate(in: editor.body)
        case .push: return list?.push(&editor)
        case .assign: return list?.assign(&editor)
        case .trim: return list?.trim(&editor)
        case .removeEqual: return list?.removeEqual(&editor)
        case .insertBeside: return list?.insertBeside(&editor)
        case .expiries: return ExpiryOperation(self)?.tellExpiries(in: editor.body)
        case .expire: return ExpiryOperation(self)?.expire(&editor)
        case .putExpiring: return ExpiryOperation(self)?.put(&editor)
        case .export:
            var result = CollectionResult()
            let flat = editor.body.flatForm
            result.append(flat.span)
            return result
        case .trial: return trial(&editor)
        case .replace: return replace(&editor)
        case .apply: return firstItems.0.flatMap { editor.apply($0) ? CollectionResult() : nil }
        }
    }

    private func trial(_ editor: inout CollectionEditor) -> CollectionResult? {
        guard case (let effects?, let operand?) = firstItems,
            let run = OperationRun(operand, limit: limit, mayDiverge: mayDiverge),
            run.head.kind == head.kind, run.head.code != .trial, run.head.code != .replace
        else { return nil }
        editor.beginTrial()
        defer { editor.endTrial() }
        guard editor.apply(effects) else { return nil }
        editor.effects = []
        var result = run.carryOut(with: &editor)
        let (told, made) = (exchange(&result.items, with: []), editor.effects ?? [])
        result.append(made.span)
        result.items += told
        return result
    }

    /// The elements all get the new stamp, and nothing older is left.
    private func replace(_ editor: inout CollectionEditor) -> CollectionResult? {
        guard let flat = firstItems.0, let source = CollectionBody(head.kind, flat: flat) else { return nil }
        guard (source.byteCount - source.header.removalByteCount) * (head.kind == .sortedSet ? 2 : 1) <= limit
        else {
            return CollectionResult(.tooManyBytes, number: Int64(limit))
        }
        editor.body = CollectionBody(
            head.kind, base: editor.stamp, floor: editor.stamp &- 1, reserving: flat.count)
        source.header.elements.visit(in: source.memory) { record in
            if head.kind == .list {
                editor.insert(record.member, at: editor.body.count)
            } else if !record.isRemoved {
                let element = source.element(of: record)
                editor.put(record.member, element.value, expiry: element.expiry)
            }
            return true
        }
        return CollectionResult(number: Int64(editor.body.count))
    }
}

extension Range<Int> {
    /// The ranks `first...last` among `count`, where −1 is the last one; empty where there are none.
    init(ranks first: Int64, _ last: Int64, among count: Int) {
        let (first, last) = (first < 0 ? first + Int64(count) : first, last < 0 ? last + Int64(count) : last)
        let (lower, upper) = (Swift.max(first, 0), Swift.min(last, Int64(count) - 1))
        self = lower <= upper ? Int(lower)..<Int(upper) + 1 : 0..<0
    }
}
