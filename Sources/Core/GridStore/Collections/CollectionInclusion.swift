import GridVersioning

/// Finds out in short steps whether the older of two large copies adds nothing to the newer, so that their merge can skip the elements.
///
/// That is the usual case, because a copy is more often behind than diverged. The newer copy may be changed between the steps: an element
/// that it has outdated stays outdated.
struct CollectionInclusion {
    private enum Phase {
        /// Looks for records of the older copy that would replace those of the newer, from this hash on.
        case older(UInt64)
        /// Looks for records of the newer copy that the floor of the older would remove.
        case newer(UInt64)
        case proven
        case refuted
    }

    private static var stepByteCount: Int { 128 << 10 }

    /// The version and the floor of the store's copy when the comparison began.
    let heldVersion: Version
    let heldFloor: UInt64
    private var phase = Phase.older(0)

    init(heldVersion: Version, floor: UInt64) { (self.heldVersion, heldFloor) = (heldVersion, floor) }

    var isProven: Bool { if case .proven = phase { true } else { false } }

    /// Compares some more records; returns whether there are further ones.
    mutating func step(
        newer: borrowing CollectionBody, older: borrowing CollectionBody, by join: CollectionJoin
    )
        -> Bool
    {
        switch phase {
        case .older(let hash):
            let end = older.floor == 0 ? Phase.proven : .newer(0)
            advance(through: older, from: hash, as: Phase.older, to: end) {
                join.isAffected(newer[$0], by: $1, floor: newer.floor)
            }
        case .newer(let hash):
            advance(through: newer, from: hash, as: Phase.newer, to: .proven) {
                $1.stamp <= older.floor && older[$0] == nil
            }
        case .proven, .refuted: return false
        }
        return true
    }

    private mutating func advance(
        through body: borrowing CollectionBody, from hash: UInt64, as next: (UInt64) -> Phase, to end: Phase,
        refutes: (ByteView, CollectionBody.Element) -> Bool
    ) {
        let pages = body.header.elements.pages
        var (index, byteCount) = (body.header.elements.page(ofHash: hash, in: body.memory), 0)
        while index < pages.count, byteCount < Self.stepByteCount {
            let bytes = pages.page(index, in: body.memory).bytes(in: body.memory)
            var offset = 0
            while let record = ElementRecord(in: bytes, at: offset) {
                guard !refutes(record.member, body.element(of: record)) else { return phase = .refuted }
                offset += record.byteCount
            }
            (index, byteCount) = (index + 1, byteCount + bytes.count)
        }
        phase = index < pages.count ? next(pages.page(index, in: body.memory).key) : end
    }
}
