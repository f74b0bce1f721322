package import GridIdentity
package import GridStore
package import GridVersioning

/// The slots that one owner compares with another, a few at a time.
///
/// One message asks for the digests of many slots, because a digest needs no look at the entries. For a slot that differs, both
/// sides have to list their versions, so only ``slotsAtOnce`` such slots are compared together.
package struct ReplicaComparison: Sendable {
    /// What has been found out about a slot, or about one page of it.
    package struct Outcome: Hashable, Sendable {
        package let slot: KeySlot
        package let isHandoff: Bool
        package var difference: SlotDifference
        /// The range of the page; it refers to this node's store for what is sent or withheld, and otherwise to the peer's store.
        package var range: ScanRange?
    }

    /// How many slots' versions are listed for one message, here and at the other owner.
    package static let slotsAtOnce = 8
    private static let leastSymbolCount = 4

    /// The slots whose comparison has not begun.
    private var waiting = SlotSet()
    /// The slots to compare first, in reverse order; some may have been compared already.
    private var preferred: [KeySlot] = []
    /// The digests of this node's copies, when it is not known which of the slots differ.
    private var digests: SlotDigests?
    private var isHandoff = false
    private var lostAt = HybridTimestamp.zero
    /// The slots that are known to differ, and whose difference has yet to be decoded.
    private var decoding: [SlotComparison] = []
    /// The slots that the latest questions are about.
    private var asked: [SlotComparison] = []
    /// The moving average of the symbols that a slot has needed, times 16; it sets the size of the next slot's first request.
    private var meanSymbolCount = 16 * leastSymbolCount

    package init() {}

    package var isEmpty: Bool { waiting.isEmpty && decoding.isEmpty && asked.isEmpty }

    private var firstSymbolCount: Int { max(Self.leastSymbolCount, meanSymbolCount * 3 / 64) }

    /// Begins to compare slots that may or may not differ; `digests` cover all versions.
    ///
    /// `isHandoff` tells whether the peer has just become an owner, and `lostAt` until when it was one before. Those of the
    /// `hottest` slots that are among `slots` are compared first, in that order.
    ///
    /// - Precondition: nothing is being compared.
    package mutating func begin(
        comparing slots: SlotSet, digests: SlotDigests, isHandoff: Bool, lostAt: HybridTimestamp = .zero,
        hottest: [KeySlot] = []
    ) {
        precondition(isEmpty, "two comparisons at once")
        waiting = slots
        preferred = hottest.reversed()
        self.digests = digests
        self.isHandoff = isHandoff
        self.lostAt = lostAt
    }

    /// Begins to compare slots that are known to differ.
    ///
    /// - Precondition: nothing is being compared.
    package mutating func begin(repairing slots: SlotSet) {
        precondition(isEmpty, "two comparisons at once")
        waiting = slots
        digests = nil
    }

    /// What to ask next; empty when nothing is left.
    package mutating func ask() -> [SlotQuestion] {
        precondition(asked.isEmpty, "the last questions have not been answered")
        if decoding.isEmpty { takeUpNext() }
        if asked.isEmpty {
            asked = Array(decoding.prefix(Self.slotsAtOnce))
            decoding.removeFirst(asked.count)
        }
        let count = firstSymbolCount
        return asked.indices.map { asked[$0].ask(firstSymbolCount: count) }
    }

    /// Begins to compare as many waiting slots as one message may ask about.
    private mutating func takeUpNext() {
        var latest = KeySlot(index: 0)
        while asked.count + decoding.count < SlotQuestion.maximumCount,
            let slot = nextPreferred() ?? waiting.popFirst(from: latest)
        {
            latest = slot
            if let digests {
                asked.append(
                    SlotComparison(of: slot, digest: digests[slot], isHandoff: isHandoff, lostAt: lostAt))
            } else {
                decoding.append(SlotComparison(repairing: slot))
            }
        }
    }

    private mutating func nextPreferred() -> KeySlot? {
        while let slot = preferred.popLast() {
            if waiting.remove(slot) { return slot }
        }
        return nil
    }

    /// Takes the answers to the latest questions, in their order; returns the slots that are done.
    ///
    /// Answers that do not fit the questions leave the differences unknown. `sendsOlder` tells of
    /// which slots the other owner also gets the versions that are older than its own.
    package mutating func receive(
        _ answers: [SlotAnswer], ownEvictedStamp: (KeySlot) -> UInt64,
        leastOwnCount: (KeySlot) -> Int = { _ in 0 }, ownVersions: (KeySlot) -> [KeyVersion]?,
        sendsOlder: (KeySlot) -> Bool = { _ in false }
    ) -> [Outcome] {
        var answered: [SlotComparison] = []
        swap(&answered, &asked)
        var outcomes: [Outcome] = []
        var unfinished: [SlotComparison] = []
        for (index, comparison) in answered.enumerated() {
            var comparison = comparison
            let slot = comparison.slot
            comparison.sendsOlder = sendsOlder(slot)
            if comparison.isHandoff { comparison.leastOwnCount = leastOwnCount(slot) }
            let difference =
                answers.count == answered.count
                ? comparison.receive(
                    answers[index], ownEvictedStamp: ownEvictedStamp(slot), ownVersions: { ownVersions(slot) }
                )
                : .unknown
            guard let difference else {
                unfinished.append(comparison)
                continue
            }
            learn(from: comparison)
            outcomes.append(Outcome(slot: slot, isHandoff: comparison.isHandoff, difference: difference))
        }
        decoding = unfinished + decoding
        return outcomes
    }

    private mutating func learn(from comparison: SlotComparison) {
        guard comparison.symbolCount > 0 else { return }
        meanSymbolCount += comparison.symbolCount - meanSymbolCount / 16
    }
}
