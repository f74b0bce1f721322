private import GridIdentity
package import GridPlacement

/// Which slots may share a request.
package struct SlotJoining: Sendable {
    /// The most keys in a joint request, so that none blocks its primary for long.
    package static let maximumKeyCount = 1_024

    fileprivate let placement: PlacementTable
    fileprivate let maximumByteCount: Int
    /// The longest locks that all members grant.
    let longestSpan: LockSpan

    package init(by placement: PlacementTable, maximumValueByteCount: Int, longestSpan: LockSpan = .longest) {
        self.longestSpan = longestSpan
        self.placement = placement
        maximumByteCount = min(1 << 20, maximumValueByteCount)
    }
}

/// The keys, requirements and steps of a transaction, divided into the requests that its primaries get.
///
/// The parts are in the order in which all transactions wait for locks: by slot and key, and with a ``SlotJoining`` first by primary.
package struct TransactionParts: Sendable {
    /// What concerns several slots of one primary, one slot, or some of its keys if they are very many.
    package struct Part: Sendable {
        /// Each once.
        fileprivate(set) var keys: [[UInt8]] = []
        fileprivate(set) var requirements: [SlotTransaction.Requirement] = []
        /// In ascending order.
        package fileprivate(set) var stepIndices: [Int] = []
        fileprivate(set) var isJoint = false
        package fileprivate(set) var isChanging = false
    }

    /// They may be replaced by others that differ only in their expiries.
    var steps: [SlotTransaction.Step]
    private let placement: PlacementTable?
    package private(set) var all: [Part] = []

    /// `heldKeys` need have neither a requirement nor a step.
    package init(
        requiring requirements: [SlotTransaction.Requirement], steps: [SlotTransaction.Step],
        heldKeys: [[UInt8]] = [], joining: SlotJoining?
    ) {
        (self.steps, placement) = (steps, joining?.placement)
        all = divide(
            requirements, Array(steps.indices), heldKeys, joiningUpTo: joining?.maximumByteCount ?? 0)
    }

    /// Replaces the joint parts that `isRefused` selects by one part for each slot; returns whether there were any.
    mutating func separate(where isRefused: (_ index: Int) -> Bool) -> Bool {
        guard all.indices.contains(where: { all[$0].isJoint && isRefused($0) }) else { return false }
        all = all.enumerated().flatMap { index, part in
            part.isJoint && isRefused(index)
                ? divide(part.requirements, part.stepIndices, part.keys, joiningUpTo: 0) : [part]
        }
        return true
    }

    /// What a primary is asked to do with a part; without an `act` it only carries out the steps.
    package func transaction(
        _ act: SlotTransaction.Locking.Act?, of part: Part, holder: UInt64, span: LockSpan = .usual,
        mayDecline: Bool = false
    ) -> SlotTransaction {
        let locking = act.map { act in
            SlotTransaction.Locking(
                act, holder: holder, keys: namedKeys(for: act, of: part, mayDecline: mayDecline),
                previews: act == .attempt ? part.stepIndices.compactMap { steps[$0].preview } : [], span: span
            )
        }
        let hasSteps = locking?.takesSteps != false && !part.stepIndices.isEmpty
        return SlotTransaction(
            requiring: act == .release ? [] : part.requirements,
            steps: hasSteps ? part.stepIndices.map { steps[$0] } : part.keys.map { .read(key: $0) },
            locking: locking, isJoint: part.isJoint)
    }

    private func namedKeys(for act: SlotTransaction.Locking.Act, of part: Part, mayDecline: Bool) -> [[UInt8]]
    {
        switch act {
        case .commit:
            // A commit releases the keys that it names, and so names them all. A locked key can still expire or be flushed. A commit
            // that may decline for that also names the empty key, which is never locked, and so has its requirements checked again.
            return mayDecline ? part.keys + [[]] : part.keys
        case .attempt:
            // Each database has its own memory limit.
            var (named, spaces) = ([[UInt8]](), [KeySpace]())
            for index in part.stepIndices {
                let key = steps[index].key
                guard !spaces.contains(KeySpace(of: key.span)), steps[index].mayGrow else { continue }
                named.append(key)
                spaces.append(KeySpace(of: key.span))
            }
            return named
        case .take, .wait, .use, .release, .check:
            return []
        }
    }

    private func divide(
        _ requirements: [SlotTransaction.Requirement], _ stepIndices: [Int], _ heldKeys: [[UInt8]],
        joiningUpTo maximumByteCount: Int
    ) -> [Part] {
        var keys: [[UInt8]] = []
        keys.reserveCapacity(requirements.count + stepIndices.count + heldKeys.count)
        for index in requirements.indices { keys.append(requirements[index].key) }
        for index in stepIndices { keys.append(steps[index].key) }
        keys += heldKeys
        let stepRange = requirements.count..<requirements.count + stepIndices.count
        // A transaction that needs several requests for one slot uses small ones, so that none blocks its primary for long.
        let partKeyCount =
            max(requirements.count, stepIndices.count, heldKeys.count) <= SlotTransaction.maximumStepCount
            ? SlotTransaction.maximumStepCount : SlotJoining.maximumKeyCount
        var (parts, part, byteCount, primary) = ([Part](), Part(), 0, UInt16?.none)
        forEachSlot(of: keys) { slotPrimary, indices, isOneKey in
            let slotByteCount = indices.reduce(0) {
                $0
                    + (stepRange.contains($1)
                        ? steps[stepIndices[$1 - requirements.count]].byteCount : keys[$1].count)
            }
            let joins =
                slotPrimary == primary && byteCount + slotByteCount <= maximumByteCount
                && part.keys.count + indices.count <= SlotJoining.maximumKeyCount
                && part.stepIndices.count + indices.count <= SlotTransaction.maximumStepCount
            if !joins, !part.keys.isEmpty {
                parts.finish(&part)
                byteCount = 0
            }
            (part.isJoint, byteCount, primary) = (!part.keys.isEmpty, byteCount + slotByteCount, slotPrimary)
            for index in indices {
                if index == indices[0] || !isOneKey && part.keys.last != keys[index] {
                    if part.keys.count == partKeyCount { parts.finish(&part) }
                    part.keys.append(keys[index])
                }
                if index < requirements.count { part.requirements.append(requirements[index]) }
                guard stepRange.contains(index) else { continue }
                part.stepIndices.append(stepIndices[index - requirements.count])
                part.isChanging = part.isChanging || steps[stepIndices[index - requirements.count]].isUpdate
            }
        }
        if !part.keys.isEmpty { parts.finish(&part) }
        return parts
    }

    /// Calls `body` for each slot in order, with its primary and the indices of its keys, ordered by key.
    private func forEachSlot(
        of keys: [[UInt8]], _ body: (_ primary: UInt16, _ indices: [Int], _ isOneKey: Bool) -> Void
    ) {
        // The primary, the slot and the index in one number, which sorts several times as fast as a tuple.
        let places = keys.indices.map { index in
            let key = keys[index]
            let slot = KeySlot(of: key.span)
            return UInt64(placement?.primary(of: slot) ?? 0) << 48 | UInt64(slot.index) << 32 | UInt64(index)
        }.sorted()
        var indices: [Int] = []
        for (position, place) in places.enumerated() {
            indices.append(Int(place & 0xFFFF_FFFF))
            guard position + 1 == places.count || places[position + 1] >> 32 != place >> 32 else { continue }
            let isOneKey = (1..<indices.count).allSatisfy { keys[indices[$0]] == keys[indices[0]] }
            if !isOneKey { indices.sort { keys[$0].lexicographicallyPrecedes(keys[$1]) } }
            body(UInt16(place >> 48), indices, isOneKey)
            indices.removeAll(keepingCapacity: true)
        }
    }
}

extension [TransactionParts.Part] {
    /// Appends `part`, and leaves an empty one in its place.
    fileprivate mutating func finish(_ part: inout Element) {
        part.stepIndices.sort()
        append(exchange(&part, with: Element()))
    }
}
