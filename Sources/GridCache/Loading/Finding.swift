internal import GridStore
internal import GridVersioning

/// The result of a lookup or a load of one key, as it is passed to a caller.
struct Finding: Sendable {
    enum Content: Sendable {
        case bytes([UInt8])
        /// The origin has no value.
        case absence
        /// A loaded value that does not encode, or whose tags are invalid.
        case unstorable(any Sendable, any Error)
    }

    let content: Content
    /// When the content was current.
    let basis: HybridTimestamp
    /// The counter of the namespace's statistics that this result increments: a hit, a stale hit or a miss.
    var event = NamespaceState.Event.miss
    /// The ``Decoded`` value of the bytes, set by the last caller that accepted this result.
    var decoded: (any AnyObject & Sendable)?
}

/// What a loader has returned for one key.
struct LoadResult: Sendable {
    let content: Finding.Content
    /// All tags of the value, if `storing:` has added some to those of the call.
    var tags: [TagID]?
    /// The value's expiry; `nil` for that of the namespace.
    var expiry: Expiry?
}
