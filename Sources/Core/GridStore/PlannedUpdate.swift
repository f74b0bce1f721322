package import GridDeterminism
package import GridIdentity

/// A change of one entry among several.
package struct PlannedUpdate: Sendable {
    /// How the update uses an ``EntryLabel``.
    package enum LabelUse: Sendable {
        case none
        /// The decision is given the label, if there is one, in front of the value.
        case reads
        /// The new value begins with a label.
        case stores
        /// The new value is a ``CollectionOperation``.
        case operates
    }

    package let key: [UInt8]
    package let slot: KeySlot
    /// What is stored when the decision is ``EntryChange/store(version:expiry:)``.
    package let newValue: [UInt8]
    /// Whether the decision depends on the value that is held.
    package let readsValue: Bool
    /// A longer value without a label is not decompressed for the decision, which then gets no bytes.
    package let maximumReadByteCount: Int
    /// Whether the decision reads only some bytes of a string, which the store then keeps uncompressed if it is long.
    package var readsParts = false
    /// Whether the decision is independent of the existing entry.
    package let isBlind: Bool
    package let labelUse: LabelUse
    /// The expiry of a field, from which on the decision is told that the key has no value.
    package let deadline: WallTime?

    package init(
        key: [UInt8], newValue: [UInt8] = [], readsValue: Bool = true, isBlind: Bool = false,
        labelUse: LabelUse = .none, deadline: WallTime? = nil, maximumReadByteCount: Int = .max
    ) {
        self.key = key
        slot = KeySlot(of: key.span)
        self.newValue = newValue
        self.readsValue = readsValue
        self.maximumReadByteCount = maximumReadByteCount
        self.isBlind = isBlind
        self.labelUse = labelUse
        self.deadline = deadline
    }

    /// How much of the new value is a label; `nil` when there should be one and is none.
    var labelByteCount: Int? {
        labelUse == .stores && !newValue.isEmpty ? EntryLabel.byteCount(beginning: newValue.span) : 0
    }
}
