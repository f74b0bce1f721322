private import GridDeterminism
private import GridVersioning

/// One execution of a ``CollectionOperation``, which checks the limits and dispatches on the operation's code.
struct OperationRun {
    let head: OperationHead
    /// The maximum size in bytes of the collection.
    let limit: Int
    /// The same for the result.
    let resultLimit: Int
    /// Whether another copy may have members that this one lacks.
    let mayDiverge: Bool
    /// Fields that have expired by this time, in milliseconds since 1970, count as absent.
    let now: UInt64
    private let items: ByteView

    /// The length of the results at which a trial of several operations stops.
    private static var trialsByteCount: Int { 256 << 10 }

    /// What a record takes beside its member and value, at most.
    private static var recordOverhead: Int { 16 }

    init?(_ operand: ByteView, limit: Int, resultLimit: Int, mayDiverge: Bool, at now: UInt64) {
        guard let head = OperationHead(reading: operand) else { return nil }
        self.init(head, of: operand, limit: limit, resultLimit: resultLimit, mayDiverge: mayDiverge, at: now)
    }

    @inline(__always)
    init(
        _ head: OperationHead, of operand: ByteView, limit: Int, resultLimit: Int, mayDiverge: Bool,
        at now: UInt64
    ) {
        self.head = head
        (self.limit, self.resultLimit) = (limit, resultLimit)
        self.mayDiverge = mayDiverge
        self.now = now
        items = operand.dropping(head.byteCount)
    }

    var cursor: ByteCursor { ByteCursor(items) }

    /// What an operation returns instead of a result that would be too long, before it changes anything.
    var excessResult: CollectionResult { CollectionResult(.tooManyBytes, number: Int64(resultLimit)) }

    func has(_ option: CollectionOperation.Options) -> Bool { head.options.contains(option) }

    /// The first two items; `nil` for those that are not there.
    var firstItems: (ByteView?, ByteView?) {
        var cursor = cursor
        return (cursor.readCounted(), cursor.readCounted())
    }

    /// The record of a member that is present.
    @inline(__always)
    func element(_ member: ByteView, in body: borrowing CollectionBody) -> CollectionBody.Element? {
        guard let element = body[member], element.value(at: now) != nil else { return nil }
        return element
    }

    /// - Precondition: the collection is of the operation's kind.
    func carryOut(with editor: inout CollectionEditor) -> CollectionResult {
        let hadElements = hasElements(&editor)
        var (result, roomCount) = (CollectionResult(), 64)
        repeat {
            if wouldExceedLimit(editor.body) {
                result = CollectionResult(
                    .tooManyBytes, number: Int64(items.count > resultLimit ? resultLimit : limit))
            } else {
                result = dispatch(&editor) ?? CollectionResult(.unknownOperation)
            }
        } while _slowPath(result.status != .done) && makeRoom(after: result.status, &roomCount, &editor)
        if result.items.count > resultLimit + CollectionForm.flatHeaderByteCount, !editor.hasChanged {
            result = excessResult
        }
        if !head.isTrial {
            (result.hadElements, result.hasElements) = (hadElements, hasElements(&editor))
        }
        return result
    }

    /// Whether an element has not expired; the editor is `inout` because borrowing it for a call that is not inlined copies it.
    @inline(__always)
    func hasElements(_ editor: inout CollectionEditor) -> Bool {
        editor.body.count > 0 && (_fastPath(!editor.body.header.hasExpiries) || hasUnexpiredField(&editor))
    }

    @inline(never)
    private func hasUnexpiredField(_ editor: inout CollectionEditor) -> Bool {
        editor.body.latestExpiry ?? .max > now
    }

    /// Removes up to `count` expired fields if a limit has refused a write, and doubles `count`; returns whether there were any.
    ///
    /// The removals are a part of the write, so the other owners get the same room whatever their clocks say.
    @inline(never)
    private func makeRoom(
        after status: CollectionResult.Status, _ count: inout Int, _ editor: inout CollectionEditor
    ) -> Bool {
        guard status == .tooManyBytes, !head.isRead,
            editor.body.header.hasExpiries
        else { return false }
        // A stamp ignores a sudden jump of the wall clock; the changes of a draft have none yet.
        let stamped = HybridTimestamp(packed: editor.stamp).wall.milliseconds
        let expired = editor.body.expiredFields(at: stamped == 0 ? now : min(now, stamped), limit: count)
        editor.remove(members: expired.members)
        count *= 2
        return expired.count > 0
    }

    /// Whether an operation that adds elements would make the collection too large; it is checked before anything changes.
    @inline(__always)
    private func wouldExceedLimit(_ body: borrowing CollectionBody) -> Bool {
        switch head.code {
        case .put, .add, .push, .assign, .insertBeside, .apply, .putExpiring: break
        case .count, .get, .list, .draw, .scan, .rank, .range, .locate, .export, .trial, .trials, .remove,
            .trim,
            .removeEqual, .replace, .expiries, .expire:
            return false
        }
        // What is stored must fit a reply.
        guard items.count <= resultLimit else { return true }
        // Each item takes at least one byte, so far from the limits the items need not be counted.
        if body.byteCount &+ 2 &* (1 &+ Self.recordOverhead) &* items.count <= limit { return false }
        var (cursor, itemCount) = (cursor, 0)
        while cursor.readCounted() != nil { itemCount &+= 1 }
        let count =
            head.code == .apply ? 0 : head.code == .push || head.kind == .set ? itemCount : itemCount / 2
        let growth = items.count + (head.kind == .list ? 1 : Self.recordOverhead) * count
        // Removal records do not count, because they are dropped when the room is needed.
        let held = body.header.elements.byteCount - body.header.removalByteCount
        // A sorted set has its members twice.
        return held + body.header.ranking.byteCount + (head.kind == .sortedSet ? 2 : 1) * growth > limit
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
                number: Int64(has(.withValues) ? editor.body.byteCount : editor.body.count(at: now)))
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
            guard editor.body.header.elements.byteCount <= resultLimit else { return excessResult }
            var result = CollectionResult()
            let flat = editor.body.flatForm
            result.append(flat.span)
            return result
        case .trial, .trials: return trial(&editor)
        case .replace: return replace(&editor)
        case .apply: return firstItems.0.flatMap { editor.apply($0) ? CollectionResult() : nil }
        }
    }

    private func trial(_ editor: inout CollectionEditor) -> CollectionResult? {
        var (cursor, results) = (cursor, CollectionResult())
        guard let effects = cursor.readCounted() else { return nil }
        editor.beginTrial()
        defer { editor.endTrial() }
        guard editor.apply(effects) else { return nil }
        let time = head.first > 0 ? min(UInt64(head.first), WallTime.maximum.milliseconds) : now
        while let operand = cursor.readCounted() {
            guard
                let run = OperationRun(
                    operand, limit: limit, resultLimit: resultLimit, mayDiverge: mayDiverge, at: time),
                run.head.kind == head.kind, !run.head.isTrial, run.head.code != .replace
            else { return nil }
            editor.beginNextOperation()
            var result = run.carryOut(with: &editor)
            let made = editor.effects ?? []
            guard head.code == .trials else {
                let told = exchange(&result.items, with: [])
                result.append(made.span)
                result.items += told
                return result
            }
            let byteCount = results.items.count + result.items.count + made.count
            if !results.items.isEmpty, byteCount > min(resultLimit, Self.trialsByteCount) { break }
            results.append(trial: result, effects: made)
        }
        return results.items.isEmpty ? nil : results
    }

    /// The elements all get the new stamp, and nothing older is left.
    private func replace(_ editor: inout CollectionEditor) -> CollectionResult? {
        guard let flat = firstItems.0, let source = CollectionBody(head.kind, flat: flat) else { return nil }
        guard source.header.elements.byteCount <= resultLimit else { return excessResult }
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
