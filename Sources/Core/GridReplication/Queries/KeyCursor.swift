package import GridIdentity
import GridPlacement

/// Where the list of all keys of a cluster goes on, as a number that any client can keep and any member understands.
///
///     bits  53             16        8             7      0
///          ┌─────────────────┬────────┬─────────────┬──────┐
///          │ place, member   │ tag    │ is thorough │ part │
///          └─────────────────┴────────┴─────────────┴──────┘
///
/// The tag is a part of the fingerprint of the placement. Place and member share their bits in proportion to the number of
/// members. The number is never 0, which is how Redis names both the beginning and the end.
package struct KeyCursor: Hashable, Sendable {
    /// Some clients keep cursors in floating-point numbers, which have so many bits.
    private static let bitCount: UInt64 = 53
    private static let placeShift: UInt64 = 16

    package let rawValue: UInt64

    /// Makes the cursor that a client has sent; returns `nil` if the number is not a valid cursor.
    package init?(rawValue: UInt64) {
        guard rawValue >> Self.bitCount == 0, SlotPart(number: UInt8(rawValue & 0x7F)) != nil else {
            return nil
        }
        self.rawValue = rawValue
    }

    init(_ position: KeyPosition, in table: PlacementTable) {
        let places = UInt64(position.place) * UInt64(table.members.count) + UInt64(position.member)
        precondition(
            places >> (Self.bitCount - Self.placeShift) == 0, "the place \(position.place) is too high")
        rawValue =
            places << Self.placeShift | Self.tag(of: table) << 8 | (position.isThorough ? 0x80 : 0)
            | UInt64(position.part.number)
    }

    /// The part that is being listed; no key of an earlier one comes again.
    package var part: SlotPart {
        guard let part = SlotPart(number: UInt8(rawValue & 0x7F)) else {
            preconditionFailure("a cursor without a part: \(rawValue)")
        }
        return part
    }

    /// The position under this placement: the beginning of the part when the cursor was made under another one.
    func position(in table: PlacementTable) -> KeyPosition {
        guard rawValue >> 8 & 0xFF == Self.tag(of: table) else { return KeyPosition(part: part) }
        let (place, member) = (rawValue >> Self.placeShift).quotientAndRemainder(
            dividingBy: UInt64(table.members.count))
        return KeyPosition(
            part: part, isThorough: rawValue & 0x80 != 0, member: UInt16(member), place: Int(place))
    }

    /// The last place that a cursor can hold: among 16,384 members, twice as many as a store has.
    static func maximumPlace(in table: PlacementTable) -> Int {
        (1 << (bitCount - placeShift)) / table.members.count - 1
    }

    private static func tag(of table: PlacementTable) -> UInt64 { table.fingerprint & 0xFF }
}

/// Where the list of all keys stands.
struct KeyPosition: Hashable, Sendable {
    var part: SlotPart
    /// Whether members report whatever they hold of the part, and not only what they are the first owner of.
    var isThorough = false
    /// The index of the member that is asked next.
    var member: UInt16 = 0
    /// The place in that member's store.
    var place = 0
}
