import GridDeterminism
import GridStore

/// The numbers of the coded symbols that contain an item, which become sparser as they grow.
///
/// The item is in symbol 0, and in symbol `i` with probability 1 / (1 + i / 2). With this distribution, a difference of any size
/// can be decoded from a proportional number of symbols. The next number is found by inverting the distribution of the gap.
///
/// Source: Yang, Gilad, Alizadeh, "Practical Rateless Set Reconciliation" (SIGCOMM 2024), section 4.
struct SymbolPath {
    /// Nobody asks for symbols beyond this number.
    private static let end = Double(1 << 40)

    /// The number of the symbol that comes next.
    private(set) var number = 0
    private var state: UInt64

    init(of item: KeyVersion) {
        state = item.hash
    }

    mutating func advance() {
        state &+= 0x9E37_79B9_7F4A_7C15
        // In (0, 1]; the square root is rounded the same way on every platform.
        let chance = (Double(StableHash.mix(state) >> 11) + 1) / Double(1 << 53)
        let gap = (Double(number) + 1.5) * (1 / chance.squareRoot() - 1)
        number += Int(max(1, min(gap.rounded(.up), Self.end)))
    }
}
