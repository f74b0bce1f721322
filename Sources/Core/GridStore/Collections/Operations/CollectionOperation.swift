import GridCollections

/// An operation that runs on one collection where it is stored; its bytes are the operand of an update.
///
///     ┌──────┬──────┬─────────┬───────────────┬────────────────┬────────────────┐
///     │ code │ kind │ options │ first, zigzag │ second, zigzag │ counted items… │
///     │ 1    │ 1    │ variable integers                        │                │
///     └──────┴──────┴──────────────────────────────────────────┴────────────────┘
package struct CollectionOperation: Sendable {
    /// What is done; the numbers are part of the protocol.
    package enum Code: UInt8, Hashable, Sendable, CaseIterable {
        /// Returns the number of elements, or with `withValues` their size in bytes.
        case count = 0
        /// Returns the value of each item, or none for an item that is not a member.
        case get = 1
        /// Returns all members, their values, or both; returns only their number if `first` is positive and there are more than that.
        case list = 2
        /// Returns `first` random members, which may repeat if `first` is negative; `second` is the seed.
        case draw = 3
        /// Scans about `second` members from the cursor `first`; returns those that match the optional pattern item, and the next cursor.
        case scan = 4
        /// Returns the rank of the item in a sorted set, and its score.
        case rank = 5
        /// Returns the elements with the ranks `first...second`. With two items, which are a ``Bound`` each, it returns the elements
        /// between those: `second` of them, or all if `second` is negative, after skipping `first`.
        case range = 6
        /// Returns the indices of the item in a list: from its occurrence `first` on, `second` of them, or all if `second` is 0. The
        /// second item is the maximum number of elements to compare, in decimal.
        case locate = 7
        /// Returns the collection in its flat form; see ``CollectionForm``.
        case export = 8
        /// A dry run: applies the effects in the first item, runs the operation in the second, and rolls both back. It returns the
        /// operation's effects, followed by the items of its result. A positive `first` is the time by which fields count as expired,
        /// so that all trials of a transaction see the same.
        case trial = 9
        /// Returns when each hash field expires, in units of `first` milliseconds since `second`; −1 for never, −2 for a missing field.
        case expiries = 10
        /// Like `trial`, with one operation in each further item; it returns three items for each, and stops early once they are long.
        /// See ``CollectionResult/trials``.
        case trials = 11

        /// Adds members, each followed by its value unless the collection is a set; returns how many are new.
        case put = 16
        /// Adds the second item, a decimal number or a score, to the value of the first; returns the sum.
        case add = 17
        /// Removes members; returns how many of them existed.
        case remove = 18
        /// Adds elements at the end of a list, or at its beginning; returns the length.
        case push = 19
        /// Replaces the element at the index `first`.
        case assign = 20
        /// Keeps only the elements with the ranks `first...second`.
        case trim = 21
        /// Removes `first` occurrences of the item, from the end if `first` is negative, or all if it is 0; returns how many.
        case removeEqual = 22
        /// Inserts the second item after the first occurrence of the first, or before it; returns the length, or −1.
        case insertBeside = 23
        /// Replaces whatever the key holds by the flat form in the item.
        case replace = 24
        /// Applies the effects in the first item, as a trial returned them. Further items, here and in `replace`, are only for the sender.
        case apply = 25
        /// Gives hash fields the expiry `first`, where 0 is never, or removes them; returns for each its value, or the reply of
        /// `HEXPIRE`. The conditions in the options refer to the field's current expiry.
        case expire = 26
        /// Adds all fields, each followed by its value, or none of them; returns 1 if it did. They get the expiry `first`, or keep
        /// theirs if `first` is negative.
        case putExpiring = 27
    }

    /// The numbers are part of the protocol.
    package struct Options: OptionSet, Hashable, Sendable {
        package let rawValue: UInt16

        package init(rawValue: UInt16) { self.rawValue = rawValue }

        /// The standard library's version is not specialized for other modules.
        package init(arrayLiteral options: Options...) { rawValue = options.reduce(0) { $0 | $1.rawValue } }

        package static var withValues: Options { Options(rawValue: 1) }
        /// The selected elements are removed.
        package static var removes: Options { Options(rawValue: 2) }
        /// From the other end, or on the other side.
        package static var reversed: Options { Options(rawValue: 4) }
        /// Returns only the number of elements, or the length of a value.
        package static var countsOnly: Options { Options(rawValue: 8) }
        package static var ifAbsent: Options { Options(rawValue: 16) }
        package static var ifPresent: Options { Options(rawValue: 32) }
        package static var ifGreater: Options { Options(rawValue: 64) }
        package static var ifLess: Options { Options(rawValue: 128) }
        /// Members whose value changes count like new ones.
        package static var countsChanged: Options { Options(rawValue: 256) }
        package static var withoutMembers: Options { Options(rawValue: 512) }
        /// The bounds are members, not scores.
        package static var byMember: Options { Options(rawValue: 1_024) }
        /// The numbers that are added may have fractions.
        package static var isDecimal: Options { Options(rawValue: 2_048) }
        /// For a hash that has expiries, `list` returns the number 1, and after each value its expiry or 0.
        package static var withExpiries: Options { Options(rawValue: 4_096) }
        package static var ifEmpty: Options { Options(rawValue: 8_192) }
        package static var ifNotEmpty: Options { Options(rawValue: 16_384) }
    }

    /// The first byte of a bound, which a score or a member follows.
    package enum Bound: UInt8, Sendable {
        case lowest = 0
        case inclusive = 1
        case exclusive = 2
        case highest = 3
    }

    private var buffer = ByteBuffer()

    package var bytes: [UInt8] { [UInt8](copying: span) }

    package var span: Span<UInt8> {
        @_lifetime(borrow self) borrowing get { buffer.span }
    }

    /// Whether it leaves the collection as it is.
    package var isRead: Bool { OperationHead(span)?.isRead == true }

    package init(
        _ code: Code, of kind: CollectionKind, _ options: Options = [], first: Int64 = 0, second: Int64 = 0,
        reserving byteCount: Int = 0
    ) {
        buffer = ByteBuffer(reservingByteCount: byteCount + 48)
        restart(as: code, of: kind, options, first: first, second: second)
    }

    /// Takes no memory until ``restart(as:of:_:first:second:)``, which must come first.
    package init() {}

    /// Becomes another operation, without items, in the same memory.
    package mutating func restart(
        as code: Code, of kind: CollectionKind, _ options: Options, first: Int64 = 0, second: Int64 = 0
    ) {
        buffer.truncate(to: 0)
        guard first != 0 || second != 0 || options.rawValue >= 0x80 else {
            let head = UInt64(code.rawValue) | UInt64(kind.rawValue) << 8 | UInt64(options.rawValue) << 16
            // Safe because the buffer provides eight bytes.
            return unsafe buffer.append(upTo: 8) {
                unsafe $0.storeBytes(of: head.littleEndian, as: UInt64.self)
                return 5
            }
        }
        buffer.append(variableInteger: UInt64(code.rawValue))
        buffer.append(variableInteger: UInt64(kind.rawValue))
        buffer.append(variableInteger: UInt64(options.rawValue))
        buffer.append(variableInteger: UInt64(bitPattern: first << 1 ^ first >> 63))
        buffer.append(variableInteger: UInt64(bitPattern: second << 1 ^ second >> 63))
    }

    package mutating func append(_ item: Span<UInt8>) { buffer.append(counted: item) }

    package mutating func append(_ score: Score) {
        let bytes = score.bytes
        append(bytes.span)
    }

    /// The same operation with further items.
    package func appending(_ items: [UInt8]...) -> CollectionOperation {
        var operation = self
        for item in items { operation.append(item.span) }
        return operation
    }
}

/// The fixed fields at the start of an encoded operation; the initializers return `nil` for malformed bytes.
package struct OperationHead: Hashable, Sendable {
    package let code: CollectionOperation.Code
    package let kind: CollectionKind
    package let options: CollectionOperation.Options
    package let first: Int64
    package let second: Int64
    /// Where the items begin.
    let byteCount: Int

    package init?(_ operand: Span<UInt8>) {
        guard let head = ByteView.lend(operand, to: { OperationHead(reading: $0) }) else { return nil }
        self = head
    }

    @inline(__always)
    init?(reading bytes: ByteView) {
        var cursor = ByteCursor(bytes, at: 2)
        guard let options = cursor.readNumber().flatMap(UInt16.init(exactly:)),
            let first = cursor.readNumber(),
            let second = cursor.readNumber(), let code = CollectionOperation.Code(rawValue: bytes[0]),
            let kind = CollectionKind(rawValue: bytes[1])
        else { return nil }
        (self.code, self.kind, self.options) = (code, kind, CollectionOperation.Options(rawValue: options))
        self.first = Int64(bitPattern: first >> 1 ^ (0 &- (first & 1)))
        self.second = Int64(bitPattern: second >> 1 ^ (0 &- (second & 1)))
        byteCount = cursor.offset
    }

    /// Copies of the items of the operation that this is the head of.
    package func items(of operand: Span<UInt8>) -> [[UInt8]] {
        ByteView.lend(operand) { bytes in
            var (cursor, items) = (ByteCursor(bytes, at: byteCount), [[UInt8]]())
            while let item = cursor.readCounted() { items.append(item.copy) }
            return items
        }
    }

    package var isTrial: Bool { code == .trial || code == .trials }

    /// Whether the operation leaves the collection as it is.
    package var isRead: Bool {
        code.rawValue < CollectionOperation.Code.put.rawValue && !options.contains(.removes)
    }
}

extension CollectionOperation {
    /// An operation that returns all elements, each followed by its value or score if it has one.
    package static func listing(of kind: CollectionKind, _ options: Options = []) -> CollectionOperation {
        CollectionOperation(
            kind == .hash || kind == .set ? .list : .range, of: kind,
            options.union(kind == .hash || kind == .sortedSet ? .withValues : []), second: -1)
    }
}
