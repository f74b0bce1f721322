private import Synchronization

/// The settings for collections that all shards of a store share.
final class CollectionPolicy: Sendable {
    private let journals = Atomic(false)
    private let hasHadPeers = Atomic(false)
    private let parts = Atomic(true)

    var areTransferredInParts: Bool {
        get { parts.load(ordering: .relaxed) }
        set { parts.store(newValue, ordering: .relaxed) }
    }

    /// The most bytes of records that are merged at once, or that are sent in one message.
    func wholeByteLimit(_ settings: ShardSettings, forPeers: Bool = true) -> Int {
        let message = CollectionLimits.messageByteCount(settings)
        return !CollectionLimits.allowsParts(messageByteCount: message)
            ? .max : forPeers && !areTransferredInParts ? message : min(message / 8, 1 << 20)
    }

    var keepsJournals: Bool { journals.load(ordering: .relaxed) }

    /// Whether another copy may have elements that this one lacks; that stays so while a partition leaves this node alone.
    var mayDiverge: Bool { hasHadPeers.load(ordering: .relaxed) }

    func note(hasPeers: Bool) {
        journals.store(hasPeers, ordering: .relaxed)
        if hasPeers { hasHadPeers.store(true, ordering: .relaxed) }
    }
}
