/// The limits of a node's near cache and decoded values.
package struct NearCacheSettings: Hashable, Sendable {
    package static var maximumCapacity: Int { 1_000_000 }

    /// How many copies of other members' keys the node keeps at most; 0 for none.
    package var capacity = 0
    /// How much memory they take at most; `nil` for a 32nd of the memory limit.
    package var limitInBytes: Int?
    /// For how long copies serve after their owner has last been heard.
    package var lifetime: Duration = .seconds(1)
    /// How much memory decoded values take at most; `nil` for a 16th of the memory limit.
    package var decodedLimitInBytes: Int?

    package init() {}

    /// ``limitInBytes`` in the unit of the configuration file; 0 for the default.
    package var limitInMebibytes: Int {
        get { (limitInBytes ?? 0) >> 20 }
        set { limitInBytes = newValue == 0 ? nil : newValue << 20 }
    }
}
