package import GridIdentity
package import GridStore
package import GridVersioning

/// What two owners have to send each other so that both hold the newest versions of a slot.
package struct SlotDifference: Hashable, Sendable {
    /// The versions that the peer lacks.
    package var toSend = SlotSelection.nothing
    /// Whether the peer may hold older versions of any of those keys.
    package var mayReplace = true
    /// The versions that this node lacks.
    package var toRequest = SlotSelection.nothing
    /// The entries that only the peer holds, up to this node's eviction stamp; this node may have evicted newer versions of them.
    package var doubtful = SlotSelection.nothing
    /// The entries that only this node holds, and does not send because they are not above the peer's eviction stamp.
    package var withheld = SlotSelection.nothing
    /// The peer's eviction stamp, if anything is withheld.
    package var evictedStamp = HybridTimestamp.zero
    /// Whether coded symbols failed to find the difference, so that the other fields are meaningless; see ``KeyComparison``.
    package private(set) var isUnknown = false

    package static var unknown: SlotDifference {
        var difference = SlotDifference()
        difference.isUnknown = true
        return difference
    }

    package init(toSend: SlotSelection = .nothing, toRequest: SlotSelection = .nothing) {
        self.toSend = toSend
        self.toRequest = toRequest
    }
}

/// The comparison of one slot with another owner's copy, from the first question to the difference.
///
/// An owner is not sent back what it has evicted. If it lacks a key, it gets only a version above its eviction stamp for the
/// slot, because it may have evicted a newer version than one below. If it holds an older version of the key, it always gets the
/// newer one.
///
/// In a handoff the new owner gets everything, whatever it has evicted. The exception is a member that owned the slot before and
/// was replaced for a while: its eviction stamp still counts for what was written before it lost the slot.
package struct SlotComparison: Sendable {
    private enum Stage: Sendable {
        /// It is not known yet whether there is a difference.
        case asking(digest: UInt64)
        case decoding(SymbolDecoder, SymbolEncoder?)
    }

    /// Beyond so many symbols it is cheaper to compare key by key.
    private static let maximumSymbolCount = 8_192
    /// From this many entries on, a round asks for extra symbols, because listing the slot again costs more than unused symbols.
    private static let largeVersionCount = 16_384
    /// A slot is handed off whole, without a listing, if this node has at least this many entries for each one of the new owner.
    private static let listingRatio = 64

    package let slot: KeySlot
    /// Whether the peer has become an owner and is to get all of the slot.
    package let isHandoff: Bool
    /// The cap on the peer's eviction stamp, packed: the peer is sent every missing key above it, whatever it has evicted.
    private let greatestEvictedStamp: UInt64
    /// Whether the peer also gets versions that are older than its own, because an older collection may have elements to merge.
    var sendsOlder = false
    /// This node holds at least so many entries of the slot.
    var leastOwnCount = 0
    private var stage: Stage
    private var askedSymbolCount = 0
    /// This node's versions of the slot; `nil` until they are first needed.
    private var own: [KeyVersion]?

    /// Begins by comparing the digest of this node's copy.
    ///
    /// In a handoff, `lostAt` tells until when the peer was an owner before.
    package init(of slot: KeySlot, digest: UInt64, isHandoff: Bool, lostAt: HybridTimestamp = .zero) {
        self.slot = slot
        self.isHandoff = isHandoff
        greatestEvictedStamp = isHandoff ? lostAt.packed : .max
        stage = .asking(digest: digest)
    }

    /// Begins with the symbols of a slot that is known to differ.
    package init(repairing slot: KeySlot) {
        self.slot = slot
        isHandoff = false
        greatestEvictedStamp = .max
        stage = .decoding(SymbolDecoder(), nil)
    }

    /// What to ask next.
    ///
    /// Once it is known that the copies differ, it asks for `firstSymbolCount` symbols, and then for a fifth more each time:
    /// that wastes a tenth on average.
    package mutating func ask(firstSymbolCount: Int) -> SlotQuestion {
        switch stage {
        case .asking(let digest):
            return .digest(slot, digest)
        case .decoding(let decoder, _):
            let count = decoder.symbolCount
            let least = own.map { $0.count < Self.largeVersionCount ? 2 : $0.count / 128 } ?? 2
            askedSymbolCount = min(
                count == 0 ? firstSymbolCount : max(least, count / 5), SlotQuestion.maximumSymbolCount)
            return .symbols(slot, from: count, count: askedSymbolCount)
        }
    }

    /// How many symbols have been compared.
    package var symbolCount: Int {
        guard case .decoding(let decoder, _) = stage else { return 0 }
        return decoder.symbolCount
    }

    /// Takes the answer to what was asked last; returns the difference once it is known.
    ///
    /// `ownVersions` lists what this node holds, in ascending order, or nothing when it is too much. It is called once.
    package mutating func receive(
        _ answer: SlotAnswer, ownEvictedStamp: UInt64, ownVersions: () -> [KeyVersion]?
    ) -> SlotDifference? {
        switch answer {
        case .same:
            return SlotDifference()
        case .different:
            stage = .decoding(SymbolDecoder(), nil)
            return nil
        case .tooMany, .keys, .page:
            return .unknown
        case .versions(let versions, let stamp):
            // If this node has evicted from the slot, only a listing tells which of the peer's entries are doubtful.
            let areFew = ownEvictedStamp == 0 && versions.count * Self.listingRatio <= leastOwnCount
            if versions.isEmpty || areFew, isHandoff, min(stamp, greatestEvictedStamp) == 0 {
                return SlotDifference(toSend: .everything)
            }
            guard let own = own ?? ownVersions() else { return .unknown }
            let sorted = versions.sorted()
            let (mine, theirs) = (Self.missing(from: sorted, own), Self.missing(from: own, sorted))
            return difference(mine, theirs, evictedStamp: stamp, ownEvictedStamp: ownEvictedStamp)
        case .symbols(let symbols, let stamp):
            guard case .decoding(var decoder, let known) = stage, symbols.count == askedSymbolCount,
                let own = own ?? ownVersions()
            else { return .unknown }
            self.own = own
            var encoder = known ?? SymbolEncoder(own)
            decoder.receive(symbols, encoder.next(symbols.count))
            stage = .decoding(decoder, encoder)
            if decoder.isComplete {
                let found = decoder.difference.sorted()
                let theirs = Self.missing(from: own, found)
                let mine = Self.missing(from: theirs, found)
                return difference(mine, theirs, evictedStamp: stamp, ownEvictedStamp: ownEvictedStamp)
            }
            return decoder.isContradictory || decoder.symbolCount >= Self.maximumSymbolCount ? .unknown : nil
        }
    }

    /// The versions of `others` that are not in `versions`; both ascend.
    private static func missing(from versions: [KeyVersion], _ others: [KeyVersion]) -> [KeyVersion] {
        var position = 0
        return others.filter { version in
            while position < versions.count, versions[position] < version { position += 1 }
            return position == versions.count || versions[position] != version
        }
    }

    /// Chooses what is worth sending of the versions that only one of the two holds.
    private func difference(
        _ mine: [KeyVersion], _ theirs: [KeyVersion], evictedStamp: UInt64, ownEvictedStamp: UInt64
    ) -> SlotDifference {
        let floor = min(evictedStamp, greatestEvictedStamp)
        let (newer, held) = (
            Self.newer(in: mine, to: theirs, floor: floor, withOlder: sendsOlder),
            theirs.map(\.keyHash).sorted()
        )
        var difference = SlotDifference(
            toSend: SlotSelection(newer),
            toRequest: SlotSelection(Self.newer(in: theirs, to: mine, floor: ownEvictedStamp)))
        difference.mayReplace = newer.contains { held.containsInOrder($0.keyHash) }
        difference.doubtful = Self.unwanted(
            in: theirs, by: mine.map(\.keyHash).sorted(), floor: ownEvictedStamp)
        difference.withheld = Self.unwanted(in: mine, by: held, floor: floor)
        if difference.withheld != .nothing { difference.evictedStamp = HybridTimestamp(packed: floor) }
        return difference
    }

    /// The versions up to `floor` of keys whose hashes are not among the sorted ones that are `held`.
    private static func unwanted(in versions: [KeyVersion], by held: [UInt32], floor: UInt64)
        -> SlotSelection
    {
        SlotSelection(versions.filter { $0.timestamp <= floor && !held.containsInOrder($0.keyHash) })
    }

    /// The `versions` that an owner with the `known` ones needs: newer ones of its keys, and other keys above `floor`.
    private static func newer(
        in versions: [KeyVersion], to known: [KeyVersion], floor: UInt64, withOlder: Bool = false
    ) -> [KeyVersion] {
        let byKey = known.sorted { ($0.keyHash, $0) < ($1.keyHash, $1) }
        return versions.filter { version in
            var range = byKey.indices
            while !range.isEmpty {
                let middle = range.lowerBound + range.count / 2
                let isBelow = byKey[middle].keyHash < version.keyHash
                range = isBelow ? middle + 1..<range.upperBound : range.lowerBound..<middle
            }
            let held = byKey[range.lowerBound...].first.flatMap { $0.keyHash == version.keyHash ? $0 : nil }
            return version.isWanted(over: held, floor: floor, withOlder: withOlder)
        }
    }
}

extension KeyVersion {
    /// Whether an owner needs this version, given the version that it has `held` of the key and its eviction stamp `floor`.
    func isWanted(over held: KeyVersion?, floor: UInt64, withOlder: Bool) -> Bool {
        guard let held else { return timestamp > floor }
        return withOlder || held < self
    }
}
