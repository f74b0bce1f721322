private import GridDeterminism

/// One element as it lies in a page, and in the flat form of a collection.
///
///     ┌─────────────┬──────────────────────────┬────────┬─────────┬───────┐
///     │ byte count  │ 2 × rest count + removed │ member │ [stamp] │ value │
///     │ variable    │ variable                 │        │ the rest        │
///     └─────────────┴──────────────────────────┴────────┴─────────────────┘
///
/// The stamp is a variable integer that counts from the base of the collection. An element of a list is a member with nothing behind
/// it, and in the order of a sorted set the rest is the score alone.
struct ElementRecord {
    let member: ByteView
    let rest: ByteView
    /// Whether this is a removal record, which holds only the time of the removal.
    let isRemoved: Bool
    let byteCount: Int

    /// Reads the record at `offset`; `nil` when there is none.
    @inline(__always)
    init?(in bytes: ByteView, at offset: Int) {
        if let (memberCount, restField) = bytes.shortCounts(at: offset) {
            byteCount = 2 &+ memberCount &+ restField >> 1
            guard byteCount <= bytes.count &- offset else { return nil }
            member = bytes.part(from: offset &+ 2, count: memberCount)
            rest = bytes.part(from: offset &+ 2 &+ memberCount, count: restField >> 1)
            isRemoved = restField & 1 == 1
            return
        }
        var cursor = ByteCursor(bytes, at: offset)
        guard let memberCount = cursor.readCount(), let restCount = cursor.readCount(),
            let member = cursor.read(memberCount), let rest = cursor.read(restCount >> 1)
        else { return nil }
        self.member = member
        self.rest = rest
        isRemoved = restCount & 1 == 1
        byteCount = cursor.offset &- offset
    }

    /// Skips short records whose members differ from `member` in their length or their last eight bytes; returns where it stopped.
    @inline(__always)
    static func skipOthers(than member: ByteView, in bytes: ByteView, from start: Int) -> Int {
        let count = member.count
        guard count >= 8 else {
            return bytes.skipShortRecords(from: start) { other, _, _ in
                other.count != count || count > 0 && other[count &- 1] != member[count &- 1]
            }
        }
        let tail = member.word(at: count &- 8)
        return bytes.skipShortRecords(from: start) { other, _, _ in
            other.count != count || other.word(at: other.count &- 8) != tail
        }
    }

    /// The rest as a stamp and a value; `nil` when it is not that.
    @inline(__always)
    var stampAndValue: (offset: UInt64, value: ByteView)? {
        var cursor = ByteCursor(rest)
        return cursor.readNumber().map { ($0, rest.dropping(cursor.offset)) }
    }

    /// The rest as the ``Score/rank`` of a score.
    @inline(__always)
    var scoreRank: UInt64 { rest.word(at: 0).byteSwapped }

    /// The 48-bit hash that assigns members to pages; it is the same on every node, so a scan cursor is valid on all of them.
    static func hash(of member: ByteView) -> UInt64 {
        var (state, offset) = (UInt64(member.count), 0)
        while offset + 8 <= member.count {
            state = StableHash.mix(state ^ member.word(at: offset))
            offset += 8
        }
        var last: UInt64 = 1
        if offset > 0 {
            last &<<= 8 &* (member.count &- offset)
            last |= member.word(at: member.count &- 8).byteSwapped & (last &- 1)
        } else {
            for index in 0..<member.count { last = last << 8 | UInt64(member[index]) }
        }
        return StableHash.mix(state &* 0x9E37_79B9_7F4A_7C15 ^ last) >> 16
    }
}

extension ByteView {
    /// The two counts of the record at `offset`, if each takes one byte.
    @inline(__always)
    fileprivate func shortCounts(at offset: Int) -> (Int, Int)? {
        guard offset >= 0, offset < count &- 1 else { return nil }
        let (first, second) = (self[offset], self[offset &+ 1])
        return first | second < 0x80 ? (Int(first), Int(second)) : nil
    }
}

/// An ``ElementRecord`` that is yet to be written; its bytes lie outside of the memory that it is written to.
struct NewRecord {
    let member: ByteView
    let stampOffset: UInt64?
    let value: ByteView
    let isRemoved: Bool
    private let restField: UInt64
    let byteCount: Int

    @inline(__always)
    init(member: ByteView, stampOffset: UInt64? = nil, value: ByteView = .empty, isRemoved: Bool = false) {
        (self.member, self.stampOffset, self.value, self.isRemoved) = (member, stampOffset, value, isRemoved)
        let restCount = (stampOffset.map(ImageMemory.byteCount) ?? 0) &+ value.count
        restField = UInt64(restCount) << 1 | (isRemoved ? 1 : 0)
        byteCount =
            ImageMemory.byteCount(ofNumber: UInt64(member.count))
            &+ ImageMemory.byteCount(ofNumber: restField)
            &+ member.count &+ restCount
    }

    @inline(__always)
    func write(to memory: borrowing ImageMemory, at start: Int) {
        var offset = start
        memory.write(number: UInt64(member.count), at: &offset)
        memory.write(number: restField, at: &offset)
        memory.write(member, at: &offset)
        if let stampOffset { memory.write(number: stampOffset, at: &offset) }
        memory.write(value, at: &offset)
    }
}
