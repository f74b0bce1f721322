/// The strings of a collection as they are read, up to the limits; beyond those it keeps none.
struct ItemList {
    /// What the items of one element are.
    enum Shape {
        case listElement
        case setMember
        case memberAndTextScore
        case memberAndBinaryScore
        case fieldAndValue
        /// The expiry is in decimal digits, and 0 for none.
        case fieldValueAndExpiry

        var itemCount: Int {
            switch self {
            case .listElement, .setMember: 1
            case .memberAndTextScore, .memberAndBinaryScore, .fieldAndValue: 2
            case .fieldValueAndExpiry: 3
            }
        }
    }

    private let shape: Shape
    private let limits: RDBLimits
    private(set) var items: [[UInt8]] = []
    /// How many more bytes fit; negative once a limit is exceeded.
    private(set) var room: Int

    init(of shape: Shape, within limits: RDBLimits) {
        (self.shape, self.limits, room) = (shape, limits, limits.maximumByteCount)
    }

    var isOversized: Bool { room < 0 }

    /// The maximum length of a ``PackedForm`` that can still be within the limits; -1 once a limit is exceeded.
    var packedRoom: Int { isOversized ? -1 : limits.maximumEncodedByteCount }

    /// `nil` stands for an item that was too long to be read.
    mutating func append(_ item: [UInt8]?) {
        guard let item, item.count <= room, items.count < limits.maximumElementCount * shape.itemCount else {
            return (items, room) = ([], -1)
        }
        room -= item.count
        items.append(item)
    }

    /// The collection; `nil` when an element is incomplete, or a score or an expiry is not a number.
    var content: RDBContent? {
        guard !isOversized else { return .oversized }
        guard items.count.isMultiple(of: shape.itemCount) else { return nil }
        let starts = stride(from: 0, to: items.count, by: shape.itemCount)
        let value: RedisValue =
            switch shape {
            case .listElement: .list(items)
            case .setMember: .set(items)
            case .memberAndTextScore, .memberAndBinaryScore: .sortedSet(starts.compactMap(scoredMember))
            case .fieldAndValue, .fieldValueAndExpiry: .hash(starts.compactMap(field))
            }
        return value.elementCount == items.count / shape.itemCount ? .value(value) : nil
    }

    private func scoredMember(at index: Int) -> RedisValue.ScoredMember? {
        let bytes = items[index + 1]
        let score =
            shape == .memberAndTextScore
            ? Double(String(decoding: bytes, as: UTF8.self))
            : Double(bitPattern: bytes.reversed().reduce(0) { $0 << 8 | UInt64($1) })
        guard let score, !score.isNaN else { return nil }
        return RedisValue.ScoredMember(member: items[index], score: score)
    }

    private func field(at index: Int) -> RedisValue.Field? {
        let expiry = shape == .fieldAndValue ? 0 : UInt64(String(decoding: items[index + 2], as: UTF8.self))
        return expiry.map { .init(name: items[index], value: items[index + 1], expiry: $0 == 0 ? nil : $0) }
    }
}
