import GridDeterminism

/// What precedes each value of a hash whose fields can expire: a zero byte for never, or else eight bytes.
///
/// Those are the milliseconds since 1970 in big-endian order with the top bit set, so they also serve as the score in the ranking.
enum ExpiryPrefix {
    private static var mark: UInt64 { 1 << 63 }

    /// Splits the bytes into expiry and value; `nil` unless they begin with a valid prefix.
    @inline(__always)
    static func split(_ bytes: ByteView) -> (expiry: UInt64, value: ByteView)? {
        guard !bytes.isEmpty else { return nil }
        guard bytes[0] != 0 else { return (0, bytes.dropping(1)) }
        guard bytes.count >= 8, case let expiry = expiry(ofRank: bytes.word(at: 0).byteSwapped),
            (1...WallTime.maximum.milliseconds).contains(expiry)
        else { return nil }
        return (expiry, bytes.dropping(8))
    }

    static func bytes(of expiry: UInt64) -> [UInt8] {
        expiry == 0 ? [0] : (0..<8).map { UInt8(truncatingIfNeeded: rank(of: expiry) >> (56 - 8 * $0)) }
    }

    static func rank(of expiry: UInt64) -> UInt64 { expiry ^ mark }

    static func expiry(ofRank rank: UInt64) -> UInt64 { rank ^ mark }
}

/// Fields of a hash that expire.
///
/// An expired field keeps its record, and operations skip it. The sweep later turns it into a removal with the stamp of its last write.
/// Every owner does that by its own clock and keeps the version, as for a key that expires. The removal outlasts that write and all
/// earlier ones in a merge, but no later one.
///
/// Times are milliseconds since 1970.
extension CollectionBody {
    /// Rewrites the hash so that its values have an ``ExpiryPrefix``, unless they do; the journal is lost.
    @inline(never)
    mutating func allowExpiries() {
        guard !header.hasExpiries else { return }
        var body = CollectionBody(kind, base: header.base, floor: floor, reserving: 2 * byteCount)
        var value: [UInt8] = []
        body.header = header
        (body.header.hasExpiries, body.header.journal) = (true, ChangeJournal())
        // The prefix takes a byte, and the record's length may take one more.
        body.header.elements = header.elements.rewritten(from: memory, into: &body.memory, growth: 2) {
            record, target, offset in
            let element = element(of: record)
            value.removeAll(keepingCapacity: true)
            if let old = element.value {
                value.append(0)
                value.append(old)
            }
            ByteView.lend(value.span) { value in
                let new = NewRecord(
                    member: record.member, stampOffset: element.stamp &- header.base, value: value,
                    isRemoved: record.isRemoved)
                new.write(to: target, at: offset)
                offset += new.byteCount
            }
        }
        self = body
    }

    /// When the next field expires; `nil` if none does.
    var earliestExpiry: UInt64? { earliestExpiry(after: 0) }

    func earliestExpiry(after now: UInt64) -> UInt64? {
        guard header.hasExpiries else { return nil }
        guard !header.hasRanking else { return expiry(at: position(after: now)) }
        var earliest = UInt64.max
        forEachMember { if $1.expiry > now { earliest = min(earliest, $1.expiry) } }
        return earliest == .max ? nil : earliest
    }

    /// When the last field expires; `nil` if one never does, or there is none.
    var latestExpiry: UInt64? {
        guard header.hasExpiries, count > 0 else { return nil }
        guard !header.hasRanking else {
            guard header.ranking.liveCount == count else { return nil }
            return expiry(at: header.ranking.position(ofRank: count - 1, in: memory))
        }
        var latest: UInt64 = 0
        header.elements.visit(in: memory) { record in
            guard !record.isRemoved else { return true }
            let expiry = element(of: record).expiry
            latest = expiry == 0 ? 0 : max(latest, expiry)
            return expiry != 0
        }
        return latest == 0 ? nil : latest
    }

    /// The number of elements that have not expired by `now`.
    @inline(__always)
    func count(at now: UInt64) -> Int {
        _fastPath(!header.hasExpiries) ? count : count - expiredCount(at: now)
    }

    /// The names of up to `limit` fields that have expired by `now`, each behind its length, with their count and their latest expiry.
    func expiredFields(at now: UInt64, limit: Int) -> (members: [UInt8], count: Int, latestExpiry: UInt64) {
        var (members, count, latest) = ([UInt8](), 0, UInt64(0))
        func takes(_ member: ByteView, _ expiry: UInt64) -> Bool {
            guard expiry != 0, expiry <= now, count < limit else { return false }
            members.append(counted: member)
            (count, latest) = (count + 1, max(latest, expiry))
            return true
        }
        if header.hasRanking {
            header.ranking.visit(in: memory) { takes($0.member, ExpiryPrefix.expiry(ofRank: $0.scoreRank)) }
        } else {
            forEachMember { _ = takes($0, $1.expiry) }
        }
        return (members, count, latest)
    }

    /// Turns the fields with these names into removals of their own stamps.
    mutating func expire(_ members: [UInt8]) {
        ByteView.lend(members.span) { members in
            var cursor = ByteCursor(members)
            while let member = cursor.readCounted() {
                update(member) { old in old.map { Element(stamp: $0.stamp, value: nil) } }
            }
        }
    }

    @inline(never)
    private func expiredCount(at now: UInt64) -> Int {
        guard !header.hasRanking else { return header.ranking.rank(of: position(after: now), in: memory) }
        var count = 0
        forEachMember { if $1.isExpired(at: now) { count += 1 } }
        return count
    }

    /// Where the fields that expire after `now` begin in the ranking.
    private func position(after now: UInt64) -> RecordRun.Position {
        let first = RecordRun.Position()
        guard let earliest = expiry(at: first), earliest <= now else { return first }
        let rank = ExpiryPrefix.rank(of: now + 1)
        return header.ranking.bound(score: rank, in: memory) { $0.scoreRank < rank }
    }

    private func expiry(at position: RecordRun.Position) -> UInt64? {
        header.ranking.record(at: position, in: memory).map { ExpiryPrefix.expiry(ofRank: $0.scoreRank) }
    }
}
