internal import GridStore

/// What a caller gets for one key.
struct Finding: Sendable {
    enum Content: Sendable {
        case bytes([UInt8])
        /// The origin has no value.
        case absence
        /// A loaded value that does not encode, or whose tags are invalid.
        case unstorable(any Sendable)
    }

    let content: Content
    /// What the read counts as.
    var event = NamespaceState.Event.miss
    /// The ``Decoded`` of the bytes, for the caller that has accepted them last.
    var decoded: (any AnyObject & Sendable)?
}

/// What a loader has returned for one key.
struct LoadResult: Sendable {
    let content: Finding.Content
    /// All its tags, if the value has added some to those of the call.
    var tags: [TagID]?
    /// `nil` for that of the namespace.
    var expiry: Expiry?
}
