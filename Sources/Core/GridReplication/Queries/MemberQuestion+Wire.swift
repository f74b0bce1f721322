import GridCollections
import GridIdentity
import GridStore
package import GridWire

/// The first byte of a ``MemberQuestion`` (kind 48) and of a ``MemberAnswer`` (kind 49), which continue as follows.
///
/// Numbers are variable integers unless their size is given.
///
///     tag  question                                     answer
///     0    flags (8 bits); the placement's fingerprint  flags (8 bits); with flag 2 the next place; how many keys
///          (64); the part of the slots (8); a place;    were examined; a count, and the keys as bytes
///          a limit; with flag 2 the pattern as bytes
///     1    nothing                                      how many entries the member holds
///     2    a number in 64 bits                          a key as bytes, empty if there is none
///     3    nothing                                      the byte 0, or 1 and an address
///     4    nothing                                      flags (8 bits); the placement's fingerprint (64); how many
///                                                       slots the member owns, and how many of them are synced
///     5    bytes for the snapshot service               bytes
///     6    a `StampedSetting`                           nothing
///     7    (asked as the two bytes 1 and 7)             a `MemberLoad`
///     8    a `ClientReport`                             (answered with tag 6, or with 3 and 0 if it has no use for it)
private enum Tag {
    static let list: UInt8 = 0
    static let count: UInt8 = 1
    static let draw: UInt8 = 2
    static let clientAddress: UInt8 = 3
    static let syncStatus: UInt8 = 4
    static let snapshots: UInt8 = 5
    static let setting: UInt8 = 6
    /// In a question this tag follows ``count``.
    static let load: UInt8 = 7
    static let clientReport: UInt8 = 8
}

/// The flags of the questions and answers with the tags 0 and 4.
private enum Flag {
    // In the question for a list.
    static let isThorough: UInt8 = 1
    static let hasPattern: UInt8 = 2
    // In the answer with a list.
    static let isComplete: UInt8 = 1
    static let goesOn: UInt8 = 2

    // In a sync status.
    static let wasSynced: UInt8 = 1
    static let isLeaving: UInt8 = 2
    static let expectsChange: UInt8 = 4
    static let lacksCopies: UInt8 = 8
    static let lacksRoom: UInt8 = 16
    static let hasOverflow: UInt8 = 32
    static let isAddressWrong: UInt8 = 64
}

extension MemberAnswer {
    /// A limit for decoding, above the number of keys that any memory can hold.
    fileprivate static let maximumCount = 1 << 48
}

extension KeyPage {
    /// A page has as many keys as were asked for, and at most the rest of a bucket more.
    private static let maximumKeyCount = 2 * KeyListQuestion.maximumLimit

    fileprivate init(from reader: inout WireReader) throws(WireError) {
        let flags = try reader.readUInt8()
        self.init(isComplete: flags & Flag.isComplete != 0)
        if flags & Flag.goesOn != 0 { nextPlace = try reader.readCount(of: "place", maximum: .max) }
        examinedCount = try reader.readCount(of: "examined keys", maximum: Self.maximumKeyCount)
        for _ in 0..<(try reader.readCount(of: "keys", maximum: Self.maximumKeyCount)) {
            keys.append(try reader.readKey())
        }
    }
}

extension SyncStatus {
    init(from reader: inout WireReader) throws(WireError) {
        let flags = try reader.readUInt8()
        self.init(
            placement: try reader.readUInt64(),
            ownedSlotCount: try reader.readCount(of: "owned slots", maximum: KeySlot.count),
            syncedSlotCount: try reader.readCount(of: "settled slots", maximum: KeySlot.count),
            wasSynced: flags & Flag.wasSynced != 0, isLeaving: flags & Flag.isLeaving != 0,
            expectsChange: flags & Flag.expectsChange != 0)
        (lacksCopies, lacksRoom) = (flags & Flag.lacksCopies != 0, flags & Flag.lacksRoom != 0)
        (hasOverflow, isAddressWrong) = (flags & Flag.hasOverflow != 0, flags & Flag.isAddressWrong != 0)
    }

    func write(to writer: inout WireWriter) {
        writer.write(flags)
        writer.write(placement)
        writer.writeCount(ownedSlotCount)
        writer.writeCount(syncedSlotCount)
    }

    private var flags: UInt8 {
        (wasSynced ? Flag.wasSynced : 0) | (isLeaving ? Flag.isLeaving : 0)
            | (expectsChange ? Flag.expectsChange : 0) | (lacksCopies ? Flag.lacksCopies : 0)
            | (lacksRoom ? Flag.lacksRoom : 0) | (hasOverflow ? Flag.hasOverflow : 0)
            | (isAddressWrong ? Flag.isAddressWrong : 0)
    }
}

extension WireWriter {
    package mutating func write(_ question: MemberQuestion) {
        switch question {
        case .list(let list):
            write(Tag.list)
            write((list.isThorough ? Flag.isThorough : 0) | (list.pattern == nil ? 0 : Flag.hasPattern))
            write(list.placement)
            write(list.part.number)
            writeCount(list.place)
            writeCount(list.limit)
            if let pattern = list.pattern { writeCountedBytes(pattern.bytes.span) }
        case .count:
            write(Tag.count)
        case .draw(let draw):
            write(Tag.draw)
            write(draw)
        case .clientAddress:
            write(Tag.clientAddress)
        case .snapshots(let bytes):
            write(Tag.snapshots)
            writeCountedBytes(bytes.span)
        case .syncStatus:
            write(Tag.syncStatus)
        case .clientReport(let report):
            write(Tag.clientReport)
            write(report)
        case .setting(let setting):
            write(Tag.setting)
            write(setting)
        case .load:
            write(Tag.count)
            write(Tag.load)
        }
    }

    package mutating func write(_ answer: MemberAnswer) {
        switch answer {
        case .listed(let page):
            write(Tag.list)
            write((page.isComplete ? Flag.isComplete : 0) | (page.nextPlace == nil ? 0 : Flag.goesOn))
            if let place = page.nextPlace { writeCount(place) }
            writeCount(page.examinedCount)
            writeCount(page.keys.count)
            for key in page.keys { writeCountedBytes(key.span) }
        case .counted(let count):
            write(Tag.count)
            writeCount(count)
        case .drawn(let key):
            write(Tag.draw)
            // The empty key stands for none, since no real key is empty.
            let bytes = key ?? []
            writeCountedBytes(bytes.span)
        case .serves(let address):
            write(Tag.clientAddress)
            write(UInt8(address == nil ? 0 : 1))
            if let address { write(address) }
        case .snapshots(let bytes):
            write(Tag.snapshots)
            writeCountedBytes(bytes.span)
        case .load(let load):
            write(Tag.load)
            load.write(to: &self)
        case .adopted:
            write(Tag.setting)
        case .owns(let syncStatus):
            write(Tag.syncStatus)
            syncStatus.write(to: &self)
        }
    }
}

extension WireReader {
    @_lifetime(self: copy self)
    package mutating func readMemberQuestion() throws(WireError) -> MemberQuestion {
        switch try readUInt8() {
        case Tag.list:
            let flags = try readUInt8()
            let placement = try readUInt64()
            let number = try readUInt8()
            guard let part = SlotPart(number: number) else {
                throw .invalidValue(field: "part of the slots", value: UInt64(number))
            }
            let place = try readCount(of: "place", maximum: .max)
            let limit = try readCount(of: "limit of keys", maximum: KeyListQuestion.maximumLimit)
            let pattern = flags & Flag.hasPattern == 0 ? nil : GlobPattern(try readKey())
            return .list(
                KeyListQuestion(
                    placement: placement, part: part, isThorough: flags & Flag.isThorough != 0, place: place,
                    limit: limit, pattern: pattern))
        case Tag.count:
            guard remainingByteCount > 0, try readUInt8() == Tag.load else { return .count }
            return .load
        case Tag.draw: return .draw(try readUInt64())
        case Tag.clientAddress: return .clientAddress
        case Tag.syncStatus: return .syncStatus
        case Tag.clientReport: return .clientReport(try ClientReport.read(from: &self))
        case Tag.setting: return .setting(try readStampedSetting())
        case Tag.snapshots:
            return .snapshots(
                [UInt8](
                    copying: try readCountedBytes("snapshot message", maximum: SnapshotReply.maximumByteCount)
                ))
        case let tag: throw .invalidValue(field: "question about keys", value: UInt64(tag))
        }
    }

    @_lifetime(self: copy self)
    package mutating func readMemberAnswer() throws(WireError) -> MemberAnswer {
        switch try readUInt8() {
        case Tag.list: return .listed(try KeyPage(from: &self))
        case Tag.count: return .counted(try readCount(of: "held keys", maximum: MemberAnswer.maximumCount))
        case Tag.draw:
            let key = try readKey()
            return .drawn(key.isEmpty ? nil : key)
        case Tag.clientAddress:
            guard try readUInt8() != 0 else { return .serves(nil) }
            return .serves(try readNodeAddress())
        case Tag.setting: return .adopted
        case Tag.load: return .load(try MemberLoad(from: &self))
        case Tag.syncStatus: return .owns(try SyncStatus(from: &self))
        case Tag.snapshots:
            return .snapshots(
                [UInt8](
                    copying: try readCountedBytes("snapshot message", maximum: SnapshotReply.maximumByteCount)
                ))
        case let tag: throw .invalidValue(field: "answer about keys", value: UInt64(tag))
        }
    }

    @_lifetime(self: copy self)
    package mutating func readKey() throws(WireError) -> [UInt8] {
        [UInt8](copying: try readCountedBytes("key", maximum: StoreConfiguration.maximumKeyByteCount))
    }
}
