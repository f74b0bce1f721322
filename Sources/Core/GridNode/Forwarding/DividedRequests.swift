import GridCollections
import GridDeterminism
import GridReplication

/// The joint parts of transactions that hold locks and cannot go to one primary any more, because it is silent, has lost a slot,
/// or cannot hold all their entries at once.
///
/// Each slot's *share* then goes its own way, to a new primary or a stand-in. If the joint request got no answer, the shares carry
/// that doubt. A share that may have been executed by the joint request stays open, and the joint request waits for its own late
/// answer, just as a request for one slot does.
struct DividedRequests: ~Copyable {
    typealias Key = GenerationalTable<Division>.Key

    struct Share: Sendable {
        let transaction: SlotTransaction
        /// Which steps of the joint request it has.
        let stepIndices: [Int]
        var answer: CacheAnswer?
    }

    struct Division: Sendable {
        var whole: ForwardedRequest
        var shares: [Share]
        var pendingCount = 0
    }

    private var divisions = GenerationalTable<Division>()

    /// Returns the requests for the shares that have no answer yet.
    ///
    /// - Precondition: the request is a joint transaction with locking.
    mutating func begin(_ whole: ForwardedRequest) -> [ForwardedRequest] {
        var whole = whole
        let key = whole.division ?? divisions.insert(Division(whole: whole, shares: Self.shares(of: whole)))
        whole.division = key
        var options = whole.options
        options.doubt = whole.history.doubt(inheriting: options)
        let requests = divisions.update(key) { division -> [ForwardedRequest] in
            let open = division.shares.indices.filter { division.shares[$0].answer == nil }
            (division.whole, division.pendingCount) = (whole, open.count)
            return open.map { index in
                var share = ForwardedRequest(
                    .transaction(division.shares[index].transaction), whole.concern,
                    for: .divided(key, index: index), options: options, tracedBy: whole.trace,
                    timeout: whole.endsAt.elapsed(since: whole.beganAt), at: whole.beganAt)
                share.history = whole.history.ofShare
                return share
            }
        }
        return requests ?? []
    }

    /// Takes the answer to a share, which is `nil` if the joint request may have executed it; the last one continues that request.
    mutating func receive(_ answer: CacheAnswer?, forShare index: Int, of key: Key) -> ForwardingStep? {
        divisions.update(key) { division -> ForwardingStep? in
            division.shares[index].answer = answer
            division.pendingCount -= 1
            guard division.pendingCount == 0 else { return nil }
            return division.shares.contains { $0.answer == nil }
                ? .retry(division.whole, after: .inDoubt) : .join(division.whole, Self.answer(of: division))
        } ?? nil
    }

    /// Returns what the user is told, given the answer with which the joint request has ended.
    mutating func end(_ key: Key, with answer: CacheAnswer) -> CacheAnswer {
        guard let division = divisions.remove(key) else { return answer }
        switch answer {
        // What a stand-in has executed replaces the attempt that it did not know of.
        case .decided(let results?): return .decided(Self.overlay(division.shares, on: results))
        case .decided(nil) where division.shares.contains(where: \.hasChanged):
            return .failed(.interrupted(writes: true))
        case .decided(nil), .failed, .found, .missing, .updated: return answer
        }
    }

    private static func shares(of whole: ForwardedRequest) -> [Share] {
        guard let joint = whole.jointTransaction, let locking = joint.locking else {
            preconditionFailure("a request that is no joint part of a transaction is divided")
        }
        let parts = TransactionParts(
            requiring: joint.requirements, steps: joint.steps, heldKeys: locking.keys.filter { !$0.isEmpty },
            joining: nil)
        let changingCount = parts.all.count(where: \.isChanging)
        return parts.all.map { part in
            Share(
                transaction: parts.transaction(
                    part.stepIndices.isEmpty ? .release : locking.act, of: part, holder: locking.holder,
                    mayDecline: locking.mayDecline && changingCount == (part.isChanging ? 1 : 0)),
                stepIndices: part.stepIndices)
        }
    }

    /// The answer of the first share that was not carried out; otherwise placeholders, which ``end(_:with:)`` replaces.
    private static func answer(of division: Division) -> CacheAnswer {
        let undone = division.shares.filter { !$0.stepIndices.isEmpty && $0.results == nil }
        guard let first = undone.first else {
            return .decided(Array(repeating: .missing, count: division.whole.operation.stepCount))
        }
        // A share that has declined has done nothing, whereas one that has failed may have.
        return (undone.first { $0.answer != .decided(nil) } ?? first).answer ?? .decided(nil)
    }

    private static func overlay(_ shares: [Share], on results: [CacheAnswer]) -> [CacheAnswer] {
        var results = results
        for share in shares {
            for (index, result) in zip(share.stepIndices, share.results ?? []) { results[index] = result }
        }
        return results
    }
}

extension DividedRequests.Share {
    fileprivate var results: [CacheAnswer]? {
        if case .decided(let results) = answer { results } else { nil }
    }

    /// Whether it may have changed something.
    fileprivate var hasChanged: Bool { transaction.isUpdate && answer != nil && answer != .decided(nil) }
}
