private import GridDeterminism

/// Sixteen bytes that are equal at two nodes that know the same live members with the same incarnations.
///
/// It is a sum over the members, so it follows every change in constant time and does not depend on any order.
package struct ViewFingerprint: Hashable, Sendable {
    package private(set) var high: UInt64
    package private(set) var low: UInt64

    package init(high: UInt64 = 0, low: UInt64 = 0) {
        self.high = high
        self.low = low
    }

    /// What one member contributes; `nameHash` stands for its name.
    init(nameHash: UInt64, epoch: UInt64, incarnation: UInt64) {
        high = StableHash.mix(StableHash.mix(nameHash ^ StableHash.mix(epoch)) &+ incarnation)
        low = StableHash.mix(StableHash.mix(nameHash &+ incarnation) ^ epoch)
    }

    static func += (sum: inout ViewFingerprint, part: ViewFingerprint) {
        sum.high &+= part.high
        sum.low &+= part.low
    }

    static func -= (sum: inout ViewFingerprint, part: ViewFingerprint) {
        sum.high &-= part.high
        sum.low &-= part.low
    }
}
