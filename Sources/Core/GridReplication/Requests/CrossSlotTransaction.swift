private import GridStore

/// Carries out a ``SlotTransaction`` whose keys have several primaries: it locks and validates at all of them, then commits at all.
///
///     var next = transaction.begin()
///     while case .ask(let requests) = next { next = transaction.receive(perform(requests)) }
///
/// It tries to lock all ``TransactionParts`` at once. If one is busy, it releases the later ones and waits for that one. So no transaction
/// waits while it holds a later part, which rules out deadlocks. Locks time out at their primaries, so no state here has to
/// survive a crash.
///
/// If a primary postpones its part because the reads are large, all locks are released before the next attempt. The driver
/// begins that with the size that it was told, once it has room for the answers.
///
/// The driver may answer a whole round with ``CacheAnswer/deferred`` instead of sending it: an attempt that has had to wait for
/// admission, and a commit whose locks may run out before it arrives. The transaction then locks and validates again, in the second
/// case for a longer ``LockSpan``.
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

    package enum Aim: Hashable, Sendable {
        /// Lock the keys, and carry out the steps.
        case commit
        /// Carry out the steps under locks that the holder has just taken, and has read under.
        case commitHeld
        /// Lock the keys, carry out the steps, which only read, and keep the locks for a later transaction of the same holder.
        case read
        /// Like ``read``, in one round instead of two if the members can; see ``hasReadOnLocking``.
        case readOnLocking
        /// Carry out the steps, which only read, without locks; each part is read at another time.
        case peek
        /// Only tell whether the requirements, which were read earlier, have all held at one instant.
        ///
        /// An unchanged version shows that without locks. An absent key may have existed in between, so it takes them.
        case check
    }

    private enum Phase: Sendable {
        case locking
        case waiting(part: Int)
        /// The locks are being released before the next attempt.
        case yielding
        case finishing
        /// Of a peek or a check.
        case looking
        case releasing(then: Outcome)
    }

    package static let maximumKeyCount = 131_072

    /// How often the longest locks may run out before the transaction is refused.
    private static let maximumRestartCount = 3
    /// How many waits there may be beyond one for each part; a wait that gains no part lasts for about a write timeout.
    private static let maximumWaitCount = 128

    /// How often a round that changes nothing is repeated after a timeout, because a primary that lacks CPU time can seem silent.
    private static let maximumTimeoutCount = 2

    private let stepCount: Int
    private let holder: UInt64
    private let concern: WriteConcern
    private var aim: Aim
    private var division: TransactionParts
    private var parts: [TransactionParts.Part] { division.all }
    private var phase = Phase.locking
    private var waitCount = 0
    private var timeoutCount = 0
    private var span: LockSpan
    private let longestSpan: LockSpan
    /// How often locks of the longest span have run out.
    private var restartCount = 0

    /// `holder` names the locks, and is used by no other transaction meanwhile; those of `heldKeys` are released at the end, too.
    package init(
        requiring requirements: [SlotTransaction.Requirement], steps: [SlotTransaction.Step],
        heldKeys: [[UInt8]] = [], holder: UInt64, concern: WriteConcern, aim: Aim = .commit,
        joining: SlotJoining? = nil, lockingFor shortestSpan: LockSpan = .usual
    ) {
        stepCount = steps.count
        self.holder = holder
        self.concern = concern
        self.aim = aim
        // A check under locks reads each key once more, because only a step learns that its lock has run out.
        let needsLocks = aim == .check && requirements.contains { $0.version == nil && $0.absentSince == nil }
        let steps = needsLocks ? requirements.map { .read(key: $0.key, extent: .parts([.nothing])) } : steps
        division = TransactionParts(
            requiring: requirements, steps: steps, heldKeys: heldKeys, joining: joining)
        longestSpan = joining?.longestSpan ?? .usual
        let needed = LockSpan(
            keyCount: max(requirements.count, steps.count, heldKeys.count),
            byteCount: steps.reduce(0) { $0 + $1.byteCount })
        span = min(max(needed, shortestSpan), longestSpan)
    }

    /// Whether it is refused because even the longest locks have run out again and again.
    package var hasOutlastedLocks: Bool { restartCount > Self.maximumRestartCount }

    /// Whether the last round has both locked and read the keys.
    ///
    /// The reads are then atomic only if that round took less than ``LockSpan/trustedTime(writeTimeout:)``; otherwise the first lock may have
    /// timed out before the last was taken.
    package var hasReadOnLocking: Bool { aim == .readOnLocking }

    package mutating func begin() -> Progress {
        guard !parts.isEmpty else { return .ended(.decided([])) }
        switch aim {
        case .commit, .read: return ask(.attempt, in: .locking)
        case .readOnLocking: return ask(.take, in: .locking)
        case .peek: return ask(nil, in: .looking)
        case .check:
            return parts.count > 1 && !division.steps.isEmpty
                ? ask(.attempt, in: .locking) : ask(.check, in: .looking)
        case .commitHeld:
            aim = .commit
            // The holder did not know how much it would write when it took its locks.
            return span.isLong ? begin() : finish()
        }
    }

    /// - Precondition: the steps differ from the present ones only in their expiries.
    package mutating func replaceSteps(by steps: [SlotTransaction.Step]) {
        precondition(steps.count == stepCount, "\(steps.count) steps replace \(stepCount)")
        division.steps = steps
    }

    /// Gives up the locks that the holder has, without doing anything.
    package mutating func abandon() -> Progress { release(then: .decided(nil)) }

    /// Takes the answers to the latest requests, in their order.
    package mutating func receive(_ answers: [CacheAnswer]) -> Progress {
        if answers.first?.isDeferred == true {
            if case .finishing = phase { return lengthenLocks() ?? begin() }
            if case .locking = phase { return begin() }
        }
        switch phase {
        case .locking, .looking, .waiting:
            let awaited: Int? = if case .waiting(let index) = phase { index } else { nil }
            let isSeparated = division.separate { index in
                (awaited == nil ? answers[index] : index == awaited ? answers[0] : nil) == .failed(.notReady)
            }
            if isSeparated { return begin() }
        case .yielding, .finishing, .releasing: break
        }
        switch phase {
        case .locking:
            return takeTimeout(among: answers) ? ask(.release, in: .yielding) : receiveLocks(answers)
        case .looking:
            if takeTimeout(among: answers) { return begin() }
            return .ended(answers.lazy.compactMap(obstacle).first ?? .decided(results(of: answers)))
        case .waiting:
            // The queue for a busy key can be longer than a timeout. If the primary is silent instead, the next attempt shows that.
            if case .failed(.timedOut) = answers[0] { return resumeAfterLongWait() }
            return obstacle(answers[0]).map { release(then: $0) } ?? begin()
        case .yielding: return begin()
        case .finishing: return receiveResults(answers)
        case .releasing(let outcome): return .ended(outcome)
        }
    }

    /// Returns whether a request has timed out and its round is to be repeated, and counts that.
    private mutating func takeTimeout(among answers: [CacheAnswer]) -> Bool {
        guard timeoutCount < Self.maximumTimeoutCount,
            answers.contains(where: { if case .failed(.timedOut) = $0 { true } else { false } })
        else { return false }
        timeoutCount += 1
        return true
    }

    private mutating func receiveLocks(_ answers: [CacheAnswer]) -> Progress {
        // Only a commit that adds something has to fail at a full primary.
        if aim == .readOnLocking, answers.contains(.failed(.outOfMemory)) {
            aim = .read
            return begin()
        }
        let decided = answers.indices.filter {
            answers[$0] != SlotTransaction.busyAnswer && answers[$0].postponedSize == nil
        }
        if let outcome = decided.lazy.compactMap({ [self] in obstacle(answers[$0]) }).first {
            return release(then: outcome)
        }
        if answers.contains(where: { $0.postponedSize != nil }) {
            // The holder may have locks from an earlier attempt or transaction in any part.
            return ask(.release, in: .yielding)
        }
        if let busy = answers.firstIndex(of: SlotTransaction.busyAnswer) {
            return wait(for: busy, after: answers)
        }
        return aim == .readOnLocking ? .ended(.decided(results(of: answers))) : finish()
    }

    private mutating func finish() -> Progress {
        phase = .finishing
        let changingCount = parts.count(where: \.isChanging)
        return .ask(
            parts.map {
                request(
                    aim == .read ? .use : $0.stepIndices.isEmpty ? .release : .commit, $0,
                    mayDecline: changingCount == ($0.isChanging ? 1 : 0))
            })
    }

    private mutating func wait(for busy: Int, after answers: [CacheAnswer]) -> Progress {
        waitCount += 1
        guard waitCount <= Self.maximumWaitCount + parts.count else {
            return release(then: .refused(.overloaded(pending: waitCount, maximum: waitCount - 1)))
        }
        phase = .waiting(part: busy)
        let higher = (busy + 1..<parts.count).filter { answers[$0] != SlotTransaction.busyAnswer }
        return .ask([request(.wait, parts[busy])] + higher.map { request(.release, parts[$0]) })
    }

    private mutating func resumeAfterLongWait() -> Progress {
        // Two transactions that order their parts by different placements can wait for each other. Usual locks have ended by now.
        guard !span.isLong else { return ask(.release, in: .yielding) }
        // A lock counts from the start of the wait, so a usual one would be over when its turn comes in such a queue.
        span = min(span.doubled, longestSpan)
        return begin()
    }

    /// Notes that the locks have not lasted long enough; returns the refusal if there are no longer ones to try.
    private mutating func lengthenLocks() -> Progress? {
        if span == longestSpan { restartCount += 1 }
        span = min(span.doubled, longestSpan)
        guard hasOutlastedLocks else { return nil }
        return release(then: .refused(.overloaded(pending: restartCount, maximum: restartCount - 1)))
    }

    /// Why a part was not locked, if it was not.
    private func obstacle(_ answer: CacheAnswer) -> Outcome? {
        if case .failed(let failure) = answer { return .refused(failure) }
        return answer == .decided(nil) ? .decided(nil) : nil
    }

    private mutating func receiveResults(_ answers: [CacheAnswer]) -> Progress {
        if let lost = answers.firstIndex(of: SlotTransaction.busyAnswer), !parts.contains(where: \.isChanging)
        {
            return lengthenLocks() ?? wait(for: lost, after: answers)
        }
        for (part, answer) in zip(parts, answers) where !part.stepIndices.isEmpty {
            guard case .decided(.some) = answer else {
                let outcome = obstacle(answer) ?? .decided(nil)
                let changing = parts.filter(\.isChanging)
                // If the only part that changes anything has declined, nothing was done.
                let isSole = changing.count == 1 && changing[0].keys == part.keys && outcome == .decided(nil)
                guard !changing.isEmpty, !isSole else { return release(then: outcome) }
                let failure: OperationFailure? =
                    if case .refused(let failure) = outcome { failure } else { nil }
                return .ended(.torn(failure))
            }
        }
        return .ended(.decided(results(of: answers)))
    }

    /// The answers of the parts, in the order of the steps.
    private func results(of answers: [CacheAnswer]) -> [CacheAnswer] {
        guard stepCount > 0 else { return [] }
        var results = [CacheAnswer](repeating: .missing, count: stepCount)
        for case (let part, .decided(let made?)) in zip(parts, answers) {
            for (index, result) in zip(part.stepIndices, made) { results[index] = result }
        }
        return results
    }

    private mutating func release(then outcome: Outcome) -> Progress {
        parts.isEmpty ? .ended(outcome) : ask(.release, in: .releasing(then: outcome))
    }

    private mutating func ask(_ act: SlotTransaction.Locking.Act?, in phase: Phase) -> Progress {
        self.phase = phase
        return .ask(parts.map { request(act, $0) })
    }

    private func request(
        _ act: SlotTransaction.Locking.Act?, _ part: TransactionParts.Part, mayDecline: Bool = false
    ) -> CacheRequest {
        .transaction(
            division.transaction(act, of: part, holder: holder, span: span, mayDecline: mayDecline),
            concern: act == .commit ? concern : .one)
    }
}
