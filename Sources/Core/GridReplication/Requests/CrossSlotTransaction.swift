private import GridIdentity

/// Carries out a ``SlotTransaction`` whose keys have several primaries: it locks and validates at all of them, then commits at all.
///
///     var next = transaction.begin()
///     while case .ask(let requests) = next { next = transaction.receive(perform(requests)) }
///
/// It tries to lock all slots at once. If one is busy, it releases the higher ones and waits for that one. So no transaction
/// waits while it holds a higher slot, which rules out deadlocks. Locks time out at their primaries, so no state here has to
/// survive a crash.
///
/// If a primary postpones its part because the reads are large, all locks are released before the next attempt. The driver
/// begins that with the size that it was told, once it has room for the answers.
package struct CrossSlotTransaction: Sendable {
    package enum Outcome: Hashable, Sendable {
        /// What came of each step; `nil` when a requirement did not hold and nothing was done.
        case decided([CacheAnswer]?)
        /// Nothing was done.
        case refused(OperationFailure)
        /// A primary has not confirmed its part, or had lost its locks to another change; the others may have applied theirs.
        case torn(OperationFailure?)
    }

    package enum Progress: Hashable, Sendable {
        /// Carry these out side by side, and come back with their answers.
        case ask([CacheRequest])
        case ended(Outcome)
    }

    /// What is done once all keys are locked.
    package enum Aim: Hashable, Sendable {
        case commit
        /// Carry out the steps, which only read, and keep the locks for a later transaction of the same holder.
        case read
    }

    /// What concerns one slot, or some of its keys if they are very many.
    private struct Part: Sendable {
        var keys: [[UInt8]] = []
        var requirements: [SlotTransaction.Requirement] = []
        var stepIndices: [Int] = []
    }

    private enum Phase: Sendable {
        case locking
        case waiting
        /// The locks are being released after a postponement.
        case yielding
        case finishing
        case releasing(then: Outcome)
    }

    package static let maximumKeyCount = 131_072

    private static let maximumRestartCount = 3

    private let steps: [SlotTransaction.Step]
    private let holder: UInt64
    private let concern: WriteConcern
    private let aim: Aim
    /// In the order of their slots and keys.
    private var parts: [Part] = []
    private var phase = Phase.locking
    private var waitCount = 0
    /// How often the reads have lost their locks.
    private var restartCount = 0

    /// `holder` names the locks, and is used by no other transaction meanwhile; those of `heldKeys` are released at the end, too.
    package init(
        requiring requirements: [SlotTransaction.Requirement], steps: [SlotTransaction.Step],
        heldKeys: [[UInt8]] = [], holder: UInt64, concern: WriteConcern, aim: Aim = .commit
    ) {
        self.steps = steps
        self.holder = holder
        self.concern = concern
        self.aim = aim
        let keys = requirements.map(\.key) + steps.map(\.key) + heldKeys
        let slots = keys.map { KeySlot(of: $0.span) }
        let order = keys.indices.sorted {
            slots[$0] != slots[$1] ? slots[$0] < slots[$1] : keys[$0].lexicographicallyPrecedes(keys[$1])
        }
        let partKeyCount = Self.partKeyCount(of: max(requirements.count, steps.count, heldKeys.count))
        var latest: KeySlot?
        for index in order {
            if parts.last?.keys.last != keys[index] {
                if exchange(&latest, with: slots[index]) != slots[index]
                    || parts.last?.keys.count == partKeyCount
                {
                    parts.append(Part())
                }
                parts[parts.count - 1].keys.append(keys[index])
            }
            let (last, step) = (parts.count - 1, index - requirements.count)
            if step < 0 { parts[last].requirements.append(requirements[index]) }
            if steps.indices.contains(step) { parts[last].stepIndices.append(step) }
        }
        for index in parts.indices { parts[index].stepIndices.sort() }
    }

    /// How many keys go into one request; a transaction that needs several uses small ones, so that none blocks its primary for
    /// long.
    package static func partKeyCount(of keyCount: Int) -> Int {
        keyCount <= SlotTransaction.maximumStepCount ? SlotTransaction.maximumStepCount : 1_024
    }

    package mutating func begin() -> Progress {
        guard !parts.isEmpty else { return .ended(.decided([])) }
        phase = .locking
        return .ask(parts.map { request(.attempt, $0) })
    }

    /// Gives up the locks that the holder has, without doing anything.
    package mutating func abandon() -> Progress { release(then: .decided(nil)) }

    /// Takes the answers to the latest requests, in their order.
    package mutating func receive(_ answers: [CacheAnswer]) -> Progress {
        switch phase {
        case .locking: return receiveLocks(answers)
        case .waiting: return obstacle(answers[0]).map { release(then: $0) } ?? begin()
        case .yielding: return begin()
        case .finishing: return receiveResults(answers)
        case .releasing(let outcome): return .ended(outcome)
        }
    }

    private mutating func receiveLocks(_ answers: [CacheAnswer]) -> Progress {
        let decided = answers.indices.filter {
            answers[$0] != SlotTransaction.busyAnswer && answers[$0].postponedSize == nil
        }
        if let outcome = decided.lazy.compactMap({ [self] in obstacle(answers[$0]) }).first {
            return release(then: outcome)
        }
        if answers.contains(where: { $0.postponedSize != nil }) {
            // The holder may have locks from an earlier attempt or transaction in any part.
            phase = .yielding
            return .ask(parts.map { request(.release, $0) })
        }
        guard let busy = answers.firstIndex(of: SlotTransaction.busyAnswer) else {
            phase = .finishing
            let changingCount = changingParts.count
            return .ask(
                parts.map {
                    request(
                        aim == .read ? .use : $0.stepIndices.isEmpty ? .release : .commit, $0,
                        mayDecline: changingCount == (isChanging($0) ? 1 : 0))
                })
        }
        return wait(for: busy, after: answers)
    }

    private mutating func wait(for busy: Int, after answers: [CacheAnswer]) -> Progress {
        waitCount += 1
        guard waitCount <= 64 + parts.count else {
            return release(then: .refused(.overloaded(pending: waitCount, maximum: waitCount - 1)))
        }
        phase = .waiting
        let higher = (busy + 1..<parts.count).filter { answers[$0] != SlotTransaction.busyAnswer }
        return .ask([request(.wait, parts[busy])] + higher.map { request(.release, parts[$0]) })
    }

    /// Why a part was not locked, if it was not.
    private func obstacle(_ answer: CacheAnswer) -> Outcome? {
        if case .failed(let failure) = answer { return .refused(failure) }
        return answer == .decided(nil) ? .decided(nil) : nil
    }

    private mutating func receiveResults(_ answers: [CacheAnswer]) -> Progress {
        if let lost = answers.firstIndex(of: SlotTransaction.busyAnswer), changingParts.isEmpty {
            restartCount += 1
            guard restartCount <= Self.maximumRestartCount else {
                return release(then: .refused(.overloaded(pending: restartCount, maximum: restartCount - 1)))
            }
            return wait(for: lost, after: answers)
        }
        var results = [CacheAnswer](repeating: .missing, count: steps.count)
        for (part, answer) in zip(parts, answers) where !part.stepIndices.isEmpty {
            guard case .decided(let made?) = answer else {
                let outcome = obstacle(answer) ?? .decided(nil)
                let changing = changingParts
                // If the only part that changes anything has declined, nothing was done.
                let isSole = changing.count == 1 && changing[0].keys == part.keys && outcome == .decided(nil)
                guard !changing.isEmpty, !isSole else { return release(then: outcome) }
                let failure: OperationFailure? =
                    if case .refused(let failure) = outcome { failure } else { nil }
                return .ended(.torn(failure))
            }
            for (index, result) in zip(part.stepIndices, made) { results[index] = result }
        }
        return .ended(.decided(results))
    }

    private var changingParts: [Part] { parts.filter(isChanging) }

    private func isChanging(_ part: Part) -> Bool { part.stepIndices.contains { steps[$0].isUpdate } }

    private mutating func release(then outcome: Outcome) -> Progress {
        guard !parts.isEmpty else { return .ended(outcome) }
        phase = .releasing(then: outcome)
        return .ask(parts.map { request(.release, $0) })
    }

    private func request(_ act: SlotTransaction.Locking.Act, _ part: Part, mayDecline: Bool = false)
        -> CacheRequest
    {
        let hasSteps = (act == .use || act == .commit) && !part.stepIndices.isEmpty
        // A commit releases the keys that it names, and so names them all. A locked key can still expire or be flushed. A commit that
        // may decline for that also names the empty key, which is never locked, and so has its requirements checked again.
        var named = act != .commit ? [] : mayDecline ? part.keys + [[]] : part.keys
        if act == .attempt, let growing = part.stepIndices.first(where: { steps[$0].mayGrow }) {
            named = [steps[growing].key]
        }
        let previews =
            act == .attempt ? part.stepIndices.compactMap { steps[$0].preview } : []
        return .transaction(
            SlotTransaction(
                requiring: act == .release ? [] : part.requirements,
                steps: hasSteps ? part.stepIndices.map { steps[$0] } : part.keys.map { .read(key: $0) },
                locking: SlotTransaction.Locking(act, holder: holder, keys: named, previews: previews)),
            concern: act == .commit ? concern : .one)
    }
}
