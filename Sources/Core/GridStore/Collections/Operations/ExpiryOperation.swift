private import GridCollections
private import GridDeterminism

/// The operations on the expiries of hash fields; each returns `nil` for malformed items.
struct ExpiryOperation {
    /// The reply codes for a field without an expiry and for a change of an expiry; the numbers are those of Redis.
    private enum Outcome: Int64 {
        case missing = -2
        case withoutExpiry = -1
        case refused = 0
        case changed = 1
        case removed = 2
    }

    /// The extra bytes that an expiry adds to a field, besides a second copy of its name.
    private static var overheadByteCount: Int { 32 }

    private let run: OperationRun

    init?(_ run: OperationRun) {
        guard run.head.kind == .hash else { return nil }
        self.run = run
    }

    /// Zero for never.
    private var expiry: UInt64 { min(UInt64(clamping: run.head.first), WallTime.maximum.milliseconds) }

    func tellExpiries(in body: borrowing CollectionBody) -> CollectionResult? {
        let (unit, origin) = (run.head.first, run.head.second)
        guard (1...1_000).contains(unit), origin >= 0 else { return nil }
        var (result, cursor) = (CollectionResult(), run.cursor)
        while let member = cursor.readCounted() {
            guard let element = run.element(member, in: body) else {
                result.append(number: Outcome.missing.rawValue)
                continue
            }
            let time = (max(0, Int64(element.expiry) - origin) + unit / 2) / unit
            result.append(number: element.expiry == 0 ? Outcome.withoutExpiry.rawValue : time)
        }
        return result
    }

    func expire(_ editor: inout CollectionEditor) -> CollectionResult {
        if expiry != 0, !run.has(.removes), !hasRoom(in: editor.body, skipsValues: false) {
            return CollectionResult(.tooManyBytes, number: Int64(run.limit))
        }
        var (result, cursor) = (CollectionResult(), run.cursor)
        while let member = cursor.readCounted() {
            // The value must not be a view of the collection while that changes.
            let old = run.element(member, in: editor.body)
            let (value, outcome) = (old?.value?.copy ?? [], outcome(for: old))
            ByteView.lend(value.span) { value in
                if run.has(.withValues) {
                    result.append(view: outcome == .missing ? nil : value)
                } else {
                    result.append(number: outcome.rawValue)
                }
                if outcome == .changed { editor.put(member, value, expiry: expiry) }
                if outcome == .removed { editor.put(member, nil) }
            }
        }
        return result
    }

    private func outcome(for old: CollectionBody.Element?) -> Outcome {
        guard let old else { return .missing }
        guard expiry != 0 || run.has(.removes) else { return old.expiry == 0 ? .withoutExpiry : .changed }
        let present = old.expiry == 0 ? .max : old.expiry
        guard !run.has(old.expiry == 0 ? .ifPresent : .ifAbsent), !run.has(.ifGreater) || expiry > present,
            !run.has(.ifLess) || expiry < present
        else { return .refused }
        return run.has(.removes) ? .removed : .changed
    }

    func put(_ editor: inout CollectionEditor) -> CollectionResult? {
        var (cursor, isWanted) = (
            run.cursor, !run.has(run.hasElements(&editor) ? .ifEmpty : .ifNotEmpty)
        )
        while let member = cursor.readCounted() {
            guard cursor.readCounted() != nil else { return nil }
            if run.has(run.element(member, in: editor.body) == nil ? .ifPresent : .ifAbsent) {
                isWanted = false
            }
        }
        guard isWanted else { return CollectionResult() }
        if expiry != 0, !run.has(.removes), !hasRoom(in: editor.body, skipsValues: true) {
            return CollectionResult(.tooManyBytes, number: Int64(run.limit))
        }
        cursor = run.cursor
        while let member = cursor.readCounted(), let value = cursor.readCounted() {
            if run.has(.removes) {
                editor.put(member, nil)
            } else {
                let expiry = run.head.first < 0 ? run.element(member, in: editor.body)?.expiry ?? 0 : expiry
                editor.put(member, value, expiry: expiry)
            }
        }
        return CollectionResult(number: 1)
    }

    /// With `skipsValues` every other item is a value, which is stored too.
    private func hasRoom(in body: borrowing CollectionBody, skipsValues: Bool) -> Bool {
        var byteCount =
            body.byteCount - body.header.removalByteCount + (body.header.hasExpiries ? 0 : 2 * body.count)
        var cursor = run.cursor
        while let member = cursor.readCounted() {
            byteCount += member.count + Self.overheadByteCount
            if skipsValues { byteCount += member.count + (cursor.readCounted()?.count ?? 0) }
        }
        return byteCount <= run.limit
    }
}

extension CollectionResult {
    /// Appends a number as an item of decimal digits.
    mutating func append(number: Int64) {
        let digits = DecimalDigits(number)
        append(digits.span)
    }
}
