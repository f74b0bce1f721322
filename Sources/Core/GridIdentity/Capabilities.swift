/// The protocol features that a member supports, and a few facts about it that gossip carries in the same field.
///
/// A member announces them in every handshake and in gossip, and is sent only what it has announced. Unknown bits are kept, so
/// that gossip passes them on. The numbers are part of the protocol.
package struct Capabilities: OptionSet, Hashable, Sendable {
    package let rawValue: UInt64

    package init(rawValue: UInt64) { self.rawValue = rawValue }

    /// All that release 0.5.0 announces: the bits 0 to 35, except for ``ownsNothing``.
    ///
    /// A peer without all of them is refused. They are still announced, because 0.5.0 asks for each.
    package static let required = Capabilities(rawValue: 0xF_FFFF_FEFF)

    /// Not a capability: the member wants no slots, which its weight cannot express because that is at least 1 on the wire.
    package static let ownsNothing = Capabilities(rawValue: 256)
    /// Not a capability: the process leaves for a restart.
    package static let leavesForRestart = Capabilities(rawValue: 68_719_476_736)
    /// Key locks that last for a multiple of the usual time.
    package static let longLocks = Capabilities(rawValue: 137_438_953_472)
    /// Updates that have no effect on an entry which was taken like a lock.
    package static let sparedLocks = Capabilities(rawValue: 274_877_906_944)
    /// Not a capability: the member has no seed but itself, so after a restart it finds its cluster only if it is called.
    package static let awaitsCalls = Capabilities(rawValue: 549_755_813_888)
    /// Shared settings with a name: the eviction policy, and the time of a delayed flush.
    package static let namedSettings = Capabilities(rawValue: 1_099_511_627_776)
    /// Reports of hot keys, and the return of hot entries to an owner that lacks them.
    package static let hotKeys = Capabilities(rawValue: 2_199_023_255_552)
    /// The transfer of a large collection in parts.
    package static let collectionParts = Capabilities(rawValue: 4_398_046_511_104)

    /// What this code understands.
    package static let current: Capabilities = [
        .required, .longLocks, .sparedLocks, .namedSettings, .hotKeys, .collectionParts,
    ]
}
