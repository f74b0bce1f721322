// The encodings of the five types.
extension RDBInput {
    /// Reads a value to its end, whether or not it is kept.
    mutating func content(
        of type: RDBType, in version: RDBVersion, within limits: RDBLimits, templates: HashTemplates
    )
        throws(RDBProblem) -> RDBContent
    {
        let shape: ItemList.Shape
        switch type {
        case .string:
            return try string(maximumByteCount: limits.maximumByteCount).map { .value(.string($0)) }
                ?? .oversized
        case .module:
            return .unsupported("module " + (try skipModuleValue()))
        case .stream, .streamWithOffsets, .streamWithActivity, .streamWithProducers, .streamWithReleases:
            try skipStream(type)
            return .unsupported("stream")
        case .array:
            try skipArray()
            return .unsupported("array")
        case .templateHash, .templateHashByReference, .templateHashListpack, .templateHashListpackByReference:
            return try templates.hash(of: type, from: &self, within: limits)
        case .list, .listZiplist, .quicklistOfZiplists, .quicklistOfListpacks: shape = .listElement
        case .set, .intset, .setListpack: shape = .setMember
        case .sortedSetWithTextScores, .sortedSetZiplist, .sortedSetListpack: shape = .memberAndTextScore
        case .sortedSet: shape = .memberAndBinaryScore
        case .hash, .hashZipmap, .hashZiplist, .hashListpack: shape = .fieldAndValue
        case .hashWithExpiries, .hashListpackWithExpiries, .hashWithEarliestExpiry,
            .hashListpackWithEarliestExpiry:
            shape = .fieldValueAndExpiry
        }
        let start = offset
        var items = ItemList(of: shape, within: limits)
        try readItems(of: type, in: version, into: &items)
        guard let content = items.content else { throw RDBProblem(.damaged("collection"), at: start) }
        return content
    }

    private mutating func readItems(of type: RDBType, in version: RDBVersion, into items: inout ItemList)
        throws(RDBProblem)
    {
        switch type {
        case .list, .set: for _ in 0..<(try count()) { try readStrings(1, into: &items) }
        case .hash: for _ in 0..<(try count()) { try readStrings(2, into: &items) }
        case .sortedSet, .sortedSetWithTextScores:
            for _ in 0..<(try count()) {
                try readStrings(1, into: &items)
                items.append(type == .sortedSet ? try bytes(8) : try textScore())
            }
        case .hashZipmap: try unpack(.zipmap, into: &items)
        case .intset: try unpack(.intset, into: &items)
        case .listZiplist, .sortedSetZiplist, .hashZiplist: try unpack(.ziplist, into: &items)
        case .hashListpack, .sortedSetListpack, .setListpack, .hashListpackWithExpiries:
            try unpack(.listpack, into: &items)
        case .hashListpackWithEarliestExpiry:
            try skip(8)
            try unpack(.listpack, into: &items)
        case .quicklistOfZiplists: for _ in 0..<(try count()) { try unpack(.ziplist, into: &items) }
        case .quicklistOfListpacks: for _ in 0..<(try count()) { try readQuicklistNode(into: &items) }
        case .hashWithExpiries where version.isOfValkey: try readFieldsOfValkey(into: &items)
        case .hashWithExpiries: try readFieldsOfRedis(earliestExpiry: 1, into: &items)
        case .hashWithEarliestExpiry:
            try readFieldsOfRedis(earliestExpiry: try littleEndian(byteCount: 8), into: &items)
        case .string, .module, .array, .stream, .streamWithOffsets, .streamWithActivity, .streamWithProducers,
            .streamWithReleases, .templateHash, .templateHashByReference, .templateHashListpack,
            .templateHashListpackByReference:
            preconditionFailure("\(type) has no items")
        }
    }

    mutating func readStrings(_ count: Int, into items: inout ItemList) throws(RDBProblem) {
        for _ in 0..<count { items.append(try string(maximumByteCount: items.room)) }
    }

    mutating func unpack(_ form: PackedForm, into items: inout ItemList) throws(RDBProblem) {
        let start = offset
        guard let bytes = try string(maximumByteCount: items.packedRoom) else { return items.append(nil) }
        guard form.unpack(bytes, into: &items) else { throw RDBProblem(.damaged(form.rawValue), at: start) }
    }

    /// One long element, or a listpack.
    private mutating func readQuicklistNode(into items: inout ItemList) throws(RDBProblem) {
        let start = offset
        switch try number() {
        case 1: try readStrings(1, into: &items)
        case 2: try unpack(.listpack, into: &items)
        default: throw RDBProblem(.damaged("quicklist"), at: start)
        }
    }

    private mutating func textScore() throws(RDBProblem) -> [UInt8] {
        switch try byte() {
        case 253: Array("nan".utf8)
        case 254: Array("inf".utf8)
        case 255: Array("-inf".utf8)
        case let count: try bytes(Int(count))
        }
    }

    /// Each expiry follows its field and value, and is −1 for none.
    private mutating func readFieldsOfValkey(into items: inout ItemList) throws(RDBProblem) {
        for _ in 0..<(try count()) {
            try readStrings(2, into: &items)
            let expiry = Int64(bitPattern: try littleEndian(byteCount: 8))
            items.append(Array(String(expiry == -1 ? 0 : max(1, expiry)).utf8))
        }
    }

    /// Reads fields that are each preceded by their expiry, as 0 for none or as 1 plus its distance from `earliestExpiry`.
    private mutating func readFieldsOfRedis(earliestExpiry: UInt64, into items: inout ItemList)
        throws(RDBProblem)
    {
        for _ in 0..<(try count()) {
            let distance = try number()
            try readStrings(2, into: &items)
            items.append(Array(String(distance == 0 ? 0 : earliestExpiry &+ distance &- 1).utf8))
        }
    }
}
