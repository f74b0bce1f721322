/// The lists of field names that hashes share since Redis 8.10; such a hash holds only its values.
///
/// A file defines each template once and refers to it by number. A payload carries its template in front of the values.
struct HashTemplates {
    /// The limit for all templates of a file, counting ``overheadByteCount`` for each name and each template.
    private static let maximumByteCount = 256 << 20
    private static let overheadByteCount = 64
    /// The names of one template are read even where values are not, because their number says where the values end.
    private static let nameLimits = RDBLimits(maximumByteCount: 4 << 20, maximumElementCount: 1 << 18)

    private var names: [UInt64: [[UInt8]]] = [:]
    private var byteCount = 0

    /// Reads the number of a template, a count, and so many names.
    mutating func define(from input: inout RDBInput) throws(RDBProblem) {
        let (start, number) = (input.offset, try input.number())
        let defined = try Self.names(from: &input, arePacked: false)
        byteCount += defined.reduce(Self.overheadByteCount) { $0 + $1.count + Self.overheadByteCount }
        guard byteCount <= Self.maximumByteCount, names.updateValue(defined, forKey: number) == nil else {
            throw Self.damage(at: start)
        }
    }

    /// Reads a hash of one of the four types with a template.
    func hash(of type: RDBType, from input: inout RDBInput, within limits: RDBLimits) throws(RDBProblem)
        -> RDBContent
    {
        let start = input.offset
        var names: [[UInt8]]?
        if type == .templateHashByReference {
            names = self.names[try input.number()]
        } else if type != .templateHashListpackByReference {
            let format = try input.number()
            guard format <= 1 else { throw Self.damage(at: start) }
            names = try Self.names(from: &input, arePacked: format == 0)
        }
        let isPacked = type == .templateHashListpack || type == .templateHashListpackByReference
        // A listpack begins with the number of the template, which has up to 20 digits.
        let packedLimits = RDBLimits(
            maximumByteCount: limits.maximumByteCount + 20,
            maximumElementCount: limits.maximumElementCount + 1)
        var values = ItemList(of: .listElement, within: isPacked ? packedLimits : limits)
        if isPacked {
            try input.unpack(.listpack, into: &values)
        } else {
            try input.readStrings(names?.count ?? 0, into: &values)
        }
        guard !values.isOversized else { return .oversized }
        if type == .templateHashListpackByReference {
            names = values.items.first.flatMap { UInt64(String(decoding: $0, as: UTF8.self)) }.flatMap {
                self.names[$0]
            }
        }
        let own = values.items.dropFirst(isPacked ? 1 : 0)
        guard let names, names.count == own.count else { throw Self.damage(at: start) }
        var fields = ItemList(of: .fieldAndValue, within: limits)
        for (name, value) in zip(names, own) {
            fields.append(name)
            fields.append(value)
        }
        return fields.content ?? .oversized
    }

    private static func names(from input: inout RDBInput, arePacked: Bool) throws(RDBProblem) -> [[UInt8]] {
        let start = input.offset
        var names = ItemList(of: .listElement, within: nameLimits)
        if arePacked {
            try input.unpack(.listpack, into: &names)
        } else {
            let count = try input.count()
            try input.readStrings(count, into: &names)
        }
        guard !names.isOversized else { throw damage(at: start) }
        return names.items
    }

    private static func damage(at offset: Int) -> RDBProblem {
        RDBProblem(.damaged("hash template"), at: offset)
    }
}
