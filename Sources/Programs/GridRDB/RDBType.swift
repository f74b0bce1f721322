/// The byte in front of a value, which says how it is encoded.
enum RDBType: UInt8 {
    case string = 0
    case list = 1
    case set = 2
    case sortedSetWithTextScores = 3
    case hash = 4
    case sortedSet = 5
    case module = 7
    case hashZipmap = 9
    case listZiplist = 10
    case intset = 11
    case sortedSetZiplist = 12
    case hashZiplist = 13
    case quicklistOfZiplists = 14
    case stream = 15
    case hashListpack = 16
    case sortedSetListpack = 17
    case quicklistOfListpacks = 18
    case streamWithOffsets = 19
    case setListpack = 20
    case streamWithActivity = 21
    /// Valkey 9 and the release candidates of Redis 7.4 use this number for different layouts.
    case hashWithExpiries = 22
    case hashListpackWithExpiries = 23
    case hashWithEarliestExpiry = 24
    case hashListpackWithEarliestExpiry = 25
    case streamWithProducers = 26
    case streamWithReleases = 27
    case array = 28
    case templateHashListpack = 29
    case templateHashListpackByReference = 30
    case templateHash = 31
    case templateHashByReference = 32

    /// `nil` when the byte means nothing, or something unknown, in this version.
    init?(_ byte: UInt8, in version: RDBVersion) {
        let last: RDBType = version.isOfValkey ? .hashWithExpiries : .templateHashByReference
        guard byte <= last.rawValue else { return nil }
        self.init(rawValue: byte)
    }
}
