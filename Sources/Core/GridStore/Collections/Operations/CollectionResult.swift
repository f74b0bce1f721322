/// What came of a ``CollectionOperation``.
package struct CollectionResult: Hashable, Sendable {
    /// Anything but `done` has changed nothing; the numbers are part of the protocol.
    package enum Status: UInt8, Hashable, Sendable {
        case done = 0
        /// The key holds a string, or a collection of another kind, whose raw value is in ``CollectionResult/number``.
        case wrongKind = 1
        case notAnInteger = 2
        case notADecimal = 3
        case overflow = 4
        /// A sum is infinite or no number.
        case noFiniteSum = 5
        case indexOutOfRange = 6
        /// The collection or the result would have more bytes than ``CollectionResult/number``.
        case tooManyBytes = 7
        case tooManyElements = 8
        /// The owner does not understand the operation.
        case unknownOperation = 9
    }

    package var number: Int64 = 0
    /// The encoded items: each is a variable integer, which is 0 for `nil` or else the length plus 1, followed by its bytes.
    package var items: [UInt8] = []
    package var status = Status.done
    /// Whether there were elements before the operation, and afterwards.
    package var hadElements = false
    package var hasElements = false

    package init(_ status: Status = .done, number: Int64 = 0) {
        self.status = status
        self.number = number
    }

    package var itemCount: Int {
        var count = 0
        forEachItem { _ in count += 1 }
        return count
    }

    package func forEachItem(_ body: (Span<UInt8>?) -> Void) {
        ByteView.lend(items.span) { bytes in
            var cursor = ByteCursor(bytes)
            while let count = cursor.readCount(), let item = cursor.read(max(0, count - 1)) {
                if count == 0 { body(nil) } else { item.withSpan { body($0) } }
            }
        }
    }

    /// The first item; `nil` if there are no items, or the first one is `nil`.
    package var firstItem: Span<UInt8>? {
        @_lifetime(borrow self) borrowing get {
            let bytes = items.span
            guard let range = ByteView.lend(bytes, to: Self.rangeOfFirstItem) else { return nil }
            return bytes.extracting(range)
        }
    }

    private static func rangeOfFirstItem(in bytes: ByteView) -> Range<Int>? {
        var cursor = ByteCursor(bytes)
        guard let count = cursor.readCount(), count > 0, cursor.read(count - 1) != nil else { return nil }
        return cursor.offset - (count - 1)..<cursor.offset
    }

    /// Copies of the items that are not `nil`.
    package var copiedItems: [[UInt8]] {
        var copies: [[UInt8]] = []
        forEachItem { if let item = $0 { copies.append(ByteView.lend(item) { $0.copy }) } }
        return copies
    }

    /// The fields of a hash that was listed `withExpiries`; an expiry is in milliseconds since 1970.
    package var listedFields: [(name: [UInt8], value: [UInt8], expiry: UInt64?)] {
        // The number tells whether each field has a third item, which is 0 for a field that does not expire.
        let (items, width) = (copiedItems, number == 1 ? 3 : 2)
        return stride(from: 0, through: items.count - width, by: width).map { index in
            let expiry = width == 3 ? UInt64(String(decoding: items[index + 2], as: UTF8.self)) : nil
            return (items[index], items[index + 1], expiry == 0 ? nil : expiry)
        }
    }

    /// The members of a sorted set that was listed.
    package var listedScores: [(member: [UInt8], score: Double)] {
        let items = copiedItems
        return stride(from: 0, through: items.count - 2, by: 2).map { index in
            let score = items[index + 1]
            return (items[index], Score(bytes: score.span)?.number ?? 0)
        }
    }

    /// The result and the effects of each operation that ``CollectionOperation/Code/trials`` has run.
    ///
    /// Each has three items: the status, the two flags and the number in 8, 8 and 64 bits; the effects; and the result's items.
    package var trials: [(result: CollectionResult, effects: [UInt8])] {
        let items = copiedItems
        return stride(from: 0, through: items.count - 3, by: 3).prefix { items[$0].count == 10 }.map {
            index in
            let head = items[index]
            var result = CollectionResult(
                Status(rawValue: head[0]) ?? .unknownOperation,
                number: head[2...].reduce(0) { $0 << 8 | Int64($1) })
            (result.hadElements, result.hasElements) = (head[1] & 2 != 0, head[1] & 1 != 0)
            result.items = items[index + 2]
            return (result, items[index + 1])
        }
    }

    mutating func append(trial result: CollectionResult, effects: [UInt8]) {
        var head: [UInt8] = [
            result.status.rawValue, (result.hadElements ? 2 : 0) | (result.hasElements ? 1 : 0),
        ]
        for shift in stride(from: 56, through: 0, by: -8) {
            head.append(UInt8(truncatingIfNeeded: result.number >> shift))
        }
        for item in [head, effects, result.items] { append(item.span) }
    }

    /// Removes and returns the first item.
    package mutating func takeFirstItem() -> [UInt8] {
        let (item, end): ([UInt8], Int) = ByteView.lend(items.span) { bytes in
            var cursor = ByteCursor(bytes)
            return (cursor.readCount().flatMap { cursor.read(max(0, $0 - 1)) }?.copy ?? [], cursor.offset)
        }
        items.removeFirst(end)
        return item
    }

    package mutating func append(_ item: Span<UInt8>) { ByteView.lend(item) { append(view: $0) } }

    mutating func append(view item: ByteView?) {
        if items.isEmpty { items.reserveCapacity(max(96, (item?.count ?? 0) + 8)) }
        items.append(number: item.map { UInt64($0.count + 1) } ?? 0)
        if let item { items.append(item) }
    }
}
