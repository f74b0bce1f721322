/// The protocol features that a member supports beyond wire version 1.0.
///
/// A member announces them in every handshake and in gossip, and is sent only what it has announced. Unknown bits are kept, so
/// that gossip passes them on. The numbers are part of the protocol.
package struct Capabilities: OptionSet, Hashable, Sendable {
    package let rawValue: UInt64

    package init(rawValue: UInt64) { self.rawValue = rawValue }

    /// The reply to a request that its receiver does not understand.
    package static let unsupportedReply = Capabilities(rawValue: 1)
    /// Entries with an extension area.
    package static let extendedEntries = Capabilities(rawValue: 2)
    /// Requests that are forwarded to the primary of a slot, replica queries, and delivery barriers.
    package static let ordering = Capabilities(rawValue: 4)
    /// Flushes as fences.
    package static let flushFences = Capabilities(rawValue: 8)

    /// Requests to discard entries that evicted changes may have replaced.
    package static let discarding = Capabilities(rawValue: 16)

    /// Request batches.
    package static let requestBatches = Capabilities(rawValue: 32)
    /// Batches with deltas.
    package static let deltas = Capabilities(rawValue: 64)
    /// Labelled entries, the invalidation of tags, change feeds, and members that own nothing.
    package static let labels = Capabilities(rawValue: 128)

    /// Not a capability: the member wants no slots, which its weight cannot express because that is at least 1 on the wire.
    package static let ownsNothing = Capabilities(rawValue: 256)
    /// Questions about snapshots.
    package static let snapshots = Capabilities(rawValue: 512)
    /// Hashes, sets, sorted sets and lists, and locks for transactions over several primaries.
    package static let collections = Capabilities(rawValue: 1_024)
    /// Large messages in fragments.
    package static let fragments = Capabilities(rawValue: 2_048)
    /// Labels with the marks of memcached items.
    package static let itemMarks = Capabilities(rawValue: 4_096)
    /// The selection of keyspace notifications as a setting that members share.
    package static let sharedKeyEvents = Capabilities(rawValue: 8_192)
    /// Forwarded requests and request batches with a script; a member without an interpreter declines them.
    package static let scripts = Capabilities(rawValue: 16_384)

    /// Answers to handoff polls even while the answering member is missing other members.
    package static let handoffReports = Capabilities(rawValue: 32_768)
    /// Leases for near copies: numbered invalidations, renewals and recalls.
    ///
    /// In a request batch it also covers reads that ask for invalidations, and updates with a label.
    package static let copyLeases = Capabilities(rawValue: 65_536)
    /// Compressed messages, requests for an owner that is not the primary, and passing changes on within a zone.
    package static let zones = Capabilities(rawValue: 131_072)
    /// Updates that edit bit fields.
    package static let bitFields = Capabilities(rawValue: 262_144)
    /// Messages to shard channels.
    package static let shardChannels = Capabilities(rawValue: 524_288)
    /// Deltas of several pieces.
    package static let scatteredDeltas = Capabilities(rawValue: 1_048_576)
    /// Comparisons of a slot key by key, and requests for the entries of one page.
    package static let keyComparisons = Capabilities(rawValue: 2_097_152)
    /// The receipt for entries that were dropped because of an eviction stamp.
    package static let evictionReceipts = Capabilities(rawValue: 4_194_304)
    /// Requests to drain the outboxes, so that a message or change event is not delivered before the writes that preceded it.
    package static let visibility = Capabilities(rawValue: 8_388_608)
    /// Updates with an upper bound on a counter as their condition.
    package static let counterBounds = Capabilities(rawValue: 16_777_216)
    /// The list of members that an operator has forgotten.
    package static let forgetting = Capabilities(rawValue: 33_554_432)
    /// Polls that ask for many keys whether the member holds them.
    package static let sharedPolls = Capabilities(rawValue: 67_108_864)
    /// The reply that a request in a batch is postponed.
    package static let postponements = Capabilities(rawValue: 134_217_728)
    /// Reports about the service of Redis clients.
    package static let clientReports = Capabilities(rawValue: 268_435_456)
    /// Hashes whose fields expire.
    package static let fieldExpiry = Capabilities(rawValue: 536_870_912)
    /// Requirements of transactions that end when a field of a watched hash expires.
    package static let watchDeadlines = Capabilities(rawValue: 1_073_741_824)
    /// Published messages and client reports in batches that are confirmed, and reports that say whether they are complete.
    package static let messageBatches = Capabilities(rawValue: 2_147_483_648)
    /// Parts of transactions with several slots, locking and reading in one request, steps that read a part of a string, and
    /// trials of several operations on a collection.
    package static let jointTransactions = Capabilities(rawValue: 4_294_967_296)
    /// Claims, by which a primary confirms many slots at once.
    package static let slotClaims = Capabilities(rawValue: 8_589_934_592)
    /// The member pings when it waits for a delayed acknowledgement, so that one may be delayed for longer.
    package static let prompts = Capabilities(rawValue: 17_179_869_184)
    /// Requests in a batch that are executed only if the one before them is.
    package static let requestChains = Capabilities(rawValue: 34_359_738_368)
    /// Not a capability: the process leaves for a restart, which as a new member state older nodes could not pass on.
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
        .unsupportedReply, .extendedEntries, .ordering, .flushFences, .discarding, .requestBatches, .deltas,
        .labels,
        .snapshots, .collections, .itemMarks, .sharedKeyEvents, .scripts, .handoffReports, .copyLeases,
        .zones, .bitFields, .shardChannels, .scatteredDeltas, .fragments, .keyComparisons, .evictionReceipts,
        .visibility, .counterBounds, .forgetting, .sharedPolls, .postponements, .clientReports, .fieldExpiry,
        .watchDeadlines, .messageBatches, .jointTransactions, .slotClaims, .prompts, .requestChains,
        .longLocks, .sparedLocks, .namedSettings, .hotKeys, .collectionParts,
    ]
}
