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
/// An expired field becomes a removal with the stamp of its last write. Every owner does that by its own clock and keeps the version,
/// as for a key that expires. The removal outlasts that write and all earlier ones in a merge, but no later one.
extension CollectionBody {
    /// Rewrites the hash so that its values have an ``ExpiryPrefix``, unless they do; the journal is lost.
    mutating func allowExpiries() {
        guard !header.hasExpiries else { return }
        var body = CollectionBody(kind, base: header.base, floor: floor, reserving: 2 * byteCount)
        (body.header.hasExpiries, body.header.inheritedExpiry) = (true, header.inheritedExpiry)
        forEachMember { body.set($0, to: $1) }
        self = body
    }

    /// When the next field expires; `nil` if none does.
    var earliestExpiry: UInt64? {
        guard header.hasExpiries else { return nil }
        guard !header.hasRanking else {
            return header.ranking.record(at: RecordRun.Position(), in: memory).map {
                ExpiryPrefix.expiry(ofRank: $0.scoreRank)
            }
        }
        var earliest = UInt64.max
        forEachMember { if $1.expiry != 0 { earliest = min(earliest, $1.expiry) } }
        return earliest == .max ? nil : earliest
    }

    /// Removes up to `limit` expired fields; returns the latest of their expiries, or `nil` if there were none.
    @inline(never)
    mutating func expireFields(at now: WallTime, limit: Int = .max) -> UInt64? {
        var (members, count, latest) = ([UInt8](), 0, UInt64(0))
        func takes(_ member: ByteView, _ expiry: UInt64) -> Bool {
            guard expiry != 0, expiry <= now.milliseconds, count < limit else { return false }
            members.append(counted: member)
            (count, latest) = (count + 1, max(latest, expiry))
            return true
        }
        if header.hasRanking {
            header.ranking.visit(in: memory) { takes($0.member, ExpiryPrefix.expiry(ofRank: $0.scoreRank)) }
        } else {
            forEachMember { _ = takes($0, $1.expiry) }
        }
        ByteView.lend(members.span) { members in
            var cursor = ByteCursor(members)
            while let member = cursor.readCounted() {
                update(member) { old in old.map { Element(stamp: $0.stamp, value: nil) } }
            }
        }
        return count > 0 ? latest : nil
    }
}
