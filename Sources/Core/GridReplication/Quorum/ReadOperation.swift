private import GridStore
package import GridVersioning

/// A read of one key at other nodes: whom to ask, when the answers suffice, and what they amount to.
///
/// It asks as many owners as the level requires, and one more for each that fails. If the owners that answered hold nothing and
/// have not synced the slot, it turns to the members that may hold the key from an earlier placement: first this node itself,
/// then two of the others one by one, then the rest together. Nodes are named by their index in the placement.
///
/// A slow read has no time for so many round trips. It asks the next few at once, and still takes their answers in that order.
package struct ReadOperation: Sendable {
    /// What to do after an event.
    package enum Step: Hashable, Sendable {
        /// Wait for further answers.
        case wait
        /// Ask these nodes.
        case ask([UInt16])
        case finished(Outcome)
    }

    /// What a read established.
    package enum Outcome: Hashable, Sendable {
        /// The newest version among the answers. `stale` names the owners that answered with less.
        case newest(StoredForm, stale: [UInt16])
        /// None of the members that could hold the key has an entry.
        case nothing
        /// All that is held is older than the floor.
        case outdated
        /// Too few nodes could be reached.
        case unreachable(answered: Int, required: Int, nodes: [UInt16])
    }

    private static let aheadCount = 4

    private let required: Int
    /// Whether an answer counts only if its sender considers itself an owner.
    private let demandsOwners: Bool
    /// The oldest version that the read accepts.
    private let floor: Version?
    /// The owner whose answer is waited for even when there are enough others.
    private var awaited: UInt16?
    /// The members other than the owners that may hold the key, in the order in which they are asked.
    private var others: [UInt16]
    private var askedOtherCount = 0
    /// What this node holds although it is no owner.
    private let leftover: StoredForm?
    private var unasked: [UInt16]
    private var waitingFor: [UInt16] = []
    private var unreachable: [UInt16] = []
    /// The members that were asked as owners, but do not consider themselves owners.
    private var strangers: [UInt16] = []
    private var answered: [UInt16] = []
    private var newest: StoredForm?
    private var versions: [(node: UInt16, version: Version?)] = []
    private var isSynced = false
    /// Whether the read is slow, and has yet to ask ahead.
    private var isHurried = false
    /// The members that a slow read has asked before their turn, with their answers.
    private var ahead: [(node: UInt16, reply: (answer: ReplicaAnswer, isOwner: Bool)?)] = []

    /// Makes a read of `owners`, the nearest first, of which `required` must answer.
    ///
    /// This node is among neither the owners nor the `others`, who may hold the key from before. When it is an owner
    /// itself, its answer is given as `local`; when it is none, what it holds all the same is its `leftover`.
    ///
    /// With a `floor`, further owners are asked until one holds that version or a newer one.
    ///
    /// When it `demandsOwners`, an entry from a member that is no owner is considered, but does not count as a required answer.
    /// The answer of an `awaited` owner is needed in any case, unless it fails or ``stopAwaiting()`` is called.
    package init(
        required: Int, demandsOwners: Bool = false, floor: Version? = nil, owners: [UInt16], others: [UInt16],
        awaiting awaited: UInt16? = nil,
        local: (node: UInt16, answer: ReplicaAnswer)? = nil,
        leftover: StoredForm? = nil
    ) {
        precondition(required >= 0, "a read needs \(required) answers")
        self.required = required
        self.demandsOwners = demandsOwners
        self.floor = floor
        self.others = others
        self.awaited = awaited
        self.leftover = leftover
        unasked = owners
        if let local { record(local.answer, from: local.node, isOwner: true) }
    }

    /// Begins: the first step.
    package mutating func start() -> Step {
        guard let index = unasked.firstIndex(where: { $0 == awaited }) else { return advance() }
        let first = unasked.remove(at: index)
        waitingFor.append(first)
        guard case .ask(let further) = advance() else { return .ask([first]) }
        return .ask([first] + further)
    }

    /// The nodes that were asked and have not answered.
    package var awaitedNodes: [UInt16] { waitingFor }

    /// The awaited owner, while its answer is missing.
    package var missingOwner: UInt16? { awaited.flatMap { waitingFor.contains($0) ? $0 : nil } }

    /// The awaited owner is silent: the other answers will do.
    package mutating func stopAwaiting() -> Step {
        awaited = nil
        return take(advance())
    }

    /// A node answered; `isOwner` tells whether it considers itself an owner.
    package mutating func receive(
        _ answer: ReplicaAnswer, from node: UInt16, isOwner: Bool = true
    ) -> Step {
        if let index = ahead.firstIndex(where: { $0.node == node }) { ahead[index].reply = (answer, isOwner) }
        guard let index = waitingFor.firstIndex(of: node) else { return .wait }
        waitingFor.remove(at: index)
        record(answer, from: node, isOwner: isOwner)
        return take(advance())
    }

    /// Whether the read lacks answers because members do not consider themselves owners.
    package var hasStrangers: Bool { !strangers.isEmpty && answered.count < required }

    /// Asks the members again that did not consider themselves owners.
    package mutating func askStrangers() -> Step {
        defer { strangers.removeAll() }
        versions.removeAll { strangers.contains($0.node) }
        waitingFor += strangers
        return .ask(strangers)
    }

    /// A node cannot be reached, or refused to answer.
    package mutating func fail(_ node: UInt16) -> Step {
        ahead.removeAll { $0.node == node }
        guard let index = waitingFor.firstIndex(of: node) else { return .wait }
        waitingFor.remove(at: index)
        unreachable.append(node)
        return take(advance())
    }

    /// The nodes that were asked are slow: asks one more, if there is one.
    package mutating func hedge() -> Step {
        isHurried = ahead.isEmpty
        let next = unasked.isEmpty ? [] : [unasked.removeFirst()]
        waitingFor += next
        return take(.ask(next))
    }

    /// How many owners answered, and whom the read still waits for: what a timeout reports.
    package var progress: (answered: Int, required: Int, silent: [UInt16]) {
        (answered.count, neededCount(lacking: waitingFor), waitingFor + unreachable + strangers)
    }

    private var failure: Outcome {
        .unreachable(
            answered: answered.count, required: neededCount(lacking: unreachable), nodes: unreachable)
    }

    /// How many answers the read needs; it exceeds the required number if those answers were inconclusive.
    private func neededCount(lacking nodes: [UInt16]) -> Int {
        answered.count < required ? required : answered.count + nodes.count
    }

    private mutating func record(_ answer: ReplicaAnswer, from node: UInt16, isOwner: Bool) {
        // After the required answers, the read asks members that are no owners on purpose, so their answers count.
        if isOwner || !demandsOwners || answered.count >= required {
            answered.append(node)
        } else {
            strangers.append(node)
        }
        switch answer {
        case .held(let form):
            versions.append((node, form.metadata.version))
            if newest.map({ $0.metadata.version < form.metadata.version }) ?? true { newest = form }
        case .nothing(let isSynced):
            versions.append((node, nil))
            if isSynced { self.isSynced = true }
        }
    }

    /// Takes a step without asking anybody twice, and asks ahead if that is due.
    private mutating func take(_ step: Step) -> Step {
        guard case .ask(let nodes) = step else { return step }
        let early = ahead.filter { nodes.contains($0.node) }
        ahead.removeAll { nodes.contains($0.node) }
        var asked = nodes.filter { node in !early.contains { $0.node == node } }
        for case (let node, let reply?) in early {
            switch receive(reply.answer, from: node, isOwner: reply.isOwner) {
            case .finished(let outcome): return .finished(outcome)
            case .ask(let further): asked += further
            case .wait: break
            }
        }
        if isHurried, answered.count >= required, !isSynced, leftover == nil {
            isHurried = false
            ahead = (unasked + others).prefix(Self.aheadCount).map { ($0, nil) }
            asked += ahead.map(\.node)
        }
        return asked.isEmpty ? .wait : .ask(asked)
    }

    private mutating func advance() -> Step {
        if answered.count >= required {
            guard missingOwner == nil else { return .wait }
            if let newest, isNewEnough(newest) {
                return .finished(.newest(newest, stale: staleNodes(below: newest.metadata.version)))
            }
            if floor != nil, let step = askRemainingOwners() { return step }
            if isSynced { return .finished(outcomeWithoutEntry) }
            return askNextHolder()
        }
        let missing = required - answered.count - waitingFor.count
        guard missing > 0 else { return .wait }
        let next = Array(unasked.prefix(missing))
        unasked.removeFirst(next.count)
        waitingFor += next
        if !next.isEmpty { return .ask(next) }
        guard waitingFor.isEmpty, answered.count + strangers.count < required else { return .wait }
        return .finished(failure)
    }

    /// The outcome when nothing is new enough: outdated if an older value was found, and otherwise nothing.
    private var outcomeWithoutEntry: Outcome { newest?.metadata.isTombstone == false ? .outdated : .nothing }

    private func isNewEnough(_ form: StoredForm) -> Bool { floor.map { $0 <= form.metadata.version } ?? true }

    /// Looks for a newer version at all owners; returns `nil` when they have answered.
    private mutating func askRemainingOwners() -> Step? {
        if !unasked.isEmpty {
            let next = unasked
            unasked.removeAll()
            waitingFor += next
            return .ask(next)
        }
        guard waitingFor.isEmpty else { return .wait }
        guard !unreachable.isEmpty else { return nil }
        return .finished(failure)
    }

    /// Asks the next member that may hold the key, after the required answers have found nothing.
    private mutating func askNextHolder() -> Step {
        guard waitingFor.isEmpty else { return .wait }
        let next: UInt16
        if !unasked.isEmpty {
            next = unasked.removeFirst()
        } else if let leftover, isNewEnough(leftover) {
            return .finished(.newest(leftover, stale: staleNodes(below: leftover.metadata.version)))
        } else if !others.isEmpty, askedOtherCount < 2 {
            next = others.removeFirst()
            askedOtherCount += 1
        } else if !others.isEmpty {
            // In a large cluster so many round trips in a row would outlast the read.
            waitingFor = exchange(&others, with: [])
            return .ask(waitingFor)
        } else if unreachable.isEmpty {
            return .finished(outcomeWithoutEntry)
        } else {
            return .finished(failure)
        }
        waitingFor.append(next)
        return .ask([next])
    }

    private func staleNodes(below version: Version) -> [UInt16] {
        versions.filter { $0.version.map { $0 < version } ?? true }.map(\.node)
    }
}
