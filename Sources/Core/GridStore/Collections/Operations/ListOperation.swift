private import GridCollections

/// The operations that apply only to lists; each returns `nil` for malformed items.
struct ListOperation {
    private let run: OperationRun

    init(_ run: OperationRun) { self.run = run }

    func push(_ editor: inout CollectionEditor) -> CollectionResult {
        guard editor.body.count > 0 || !run.has(.ifPresent) else { return CollectionResult() }
        var cursor = run.cursor
        while let element = cursor.readCounted() {
            editor.insert(element, at: run.has(.reversed) ? 0 : editor.body.count)
        }
        return CollectionResult(number: Int64(editor.body.count))
    }

    func assign(_ editor: inout CollectionEditor) -> CollectionResult? {
        guard let element = run.firstItems.0 else { return nil }
        let ranks = Range(ranks: run.head.first, run.head.first, among: editor.body.count)
        guard !ranks.isEmpty else { return CollectionResult(.indexOutOfRange) }
        editor.cut(ranks)
        editor.insert(element, at: ranks.lowerBound)
        return CollectionResult()
    }

    func trim(_ editor: inout CollectionEditor) -> CollectionResult {
        let kept = Range(ranks: run.head.first, run.head.second, among: editor.body.count)
        let removedCount = editor.body.count - kept.count
        editor.cut(kept.upperBound..<editor.body.count)
        editor.cut(0..<kept.lowerBound)
        return CollectionResult(number: Int64(removedCount))
    }

    func removeEqual(_ editor: inout CollectionEditor) -> CollectionResult? {
        guard let element = run.firstItems.0 else { return nil }
        let wanted = run.head.first == 0 ? .max : Int(clamping: run.head.first.magnitude)
        let indices = Self.indices(of: element, in: editor.body, fromEnd: run.head.first < 0, wanted: wanted)
        for index in indices.sorted(by: >) { editor.cut(index..<index + 1) }
        return CollectionResult(number: Int64(indices.count))
    }

    func insertBeside(_ editor: inout CollectionEditor) -> CollectionResult? {
        guard case (let pivot?, let element?) = run.firstItems else { return nil }
        guard let index = Self.indices(of: pivot, in: editor.body, fromEnd: false, wanted: 1).first else {
            return CollectionResult(number: editor.body.count == 0 ? 0 : -1)
        }
        editor.insert(element, at: run.has(.reversed) ? index : index + 1)
        return CollectionResult(number: Int64(editor.body.count))
    }

    func locate(in body: borrowing CollectionBody) -> CollectionResult? {
        guard case (let element?, let digits?) = run.firstItems,
            let reach = digits.withSpan({ Int64(decimal: $0) }),
            run.head.first != 0, run.head.second >= 0
        else { return nil }
        let skipped = Int(min(run.head.first.magnitude - 1, UInt64(body.count)))
        let wanted = run.head.second == 0 ? body.count : Int(min(run.head.second, Int64(body.count)))
        let indices = Self.indices(
            of: element, in: body, fromEnd: run.head.first < 0, wanted: skipped + wanted,
            reach: reach > 0 ? Int(reach) : .max)
        var result = CollectionResult()
        for index in indices.dropFirst(skipped) {
            let digits = DecimalDigits(Int64(index))
            result.append(digits.span)
        }
        return result
    }

    /// The first indices of an element, as seen from one end, among the `reach` nearest.
    private static func indices(
        of element: ByteView, in body: borrowing CollectionBody, fromEnd: Bool, wanted: Int, reach: Int = .max
    ) -> [Int] {
        let (count, reach) = (body.count, min(reach, body.count))
        var (indices, seen) = ([Int](), 0)
        while seen < reach, indices.count < wanted {
            // In growing stretches, so that a match near the end is found without reading the rest.
            let step = min(reach - seen, 16 + seen)
            let ranks = fromEnd ? count - seen - step..<count - seen : seen..<seen + step
            let matches = zip(ranks, body.records(ranks: ranks)).filter { $1.member.equals(element) }.map(\.0)
            indices += fromEnd ? matches.reversed() : matches
            seen += step
        }
        return Array(indices.prefix(wanted))
    }
}
