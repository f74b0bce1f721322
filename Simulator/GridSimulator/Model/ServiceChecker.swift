import GridDeterminism
import GridReplication
import GridSimulatedCluster

/// Checks that requests are answered without errors where the contract promises it.
///
/// A failure is excused at a node that is starting or leaving, for a read that demands a proven age or version, for a quorum
/// during a join or leave, and for an overload that the scenario causes with tiny outboxes.
struct ServiceChecker {
    /// What is true of the cluster during one request.
    struct Circumstances {
        var isHealthy = true
        /// Whether the key has several owners, and the only fault is that one of them, not the asked node, is silent.
        var isOneOwnerSilent = false
        /// Whether the asked node has just started, or is leaving.
        var isJoining = false
        var isLeaving = false
        /// Whether members join or leave.
        var isReshaping = false
        /// Whether the scenario limits outboxes to a few entries.
        var hasTinyOutboxes = false
    }

    /// What the rules say of a call that was answered, with `failure` or properly; `nil` when none applies.
    func check(_ call: ClientCall, failure: OperationFailure?, _ circumstances: Circumstances) -> Verdict? {
        let rule: Violation.Rule
        if circumstances.isHealthy {
            rule = .service
        } else if circumstances.isOneOwnerSilent, case .request(.update(let update, .one), _) = call,
            update.isBlind
        {
            rule = .standIn
        } else {
            return nil
        }
        guard let failure else { return Verdict(rule) }
        guard !isAllowed(failure, of: call, circumstances) else { return Verdict(rule, .excused) }
        return Verdict(rule, .violated("\(call.account) failed: \(failure)"))
    }

    private func isAllowed(_ failure: OperationFailure, of call: ClientCall, _ circumstances: Circumstances)
        -> Bool
    {
        switch failure {
        case .notReady: circumstances.isJoining || circumstances.isLeaving
        case .shuttingDown: circumstances.isLeaving
        case .overloaded: circumstances.hasTinyOutboxes
        // The reader asked for an error in place of an answer that cannot be proven recent.
        case .stalenessUnproven, .outdated: true
        // A quorum counts only members that agree on the owners.
        case .timedOut, .ownersUnreachable: circumstances.isReshaping && call.demandsOwners
        case .invalidKey, .valueTooLarge, .outOfMemory, .clockTooFarAhead, .notAString, .postponed:
            false
        }
    }
}

extension ClientCall {
    fileprivate var demandsOwners: Bool {
        switch self {
        case .request(.read(_, let level, _), _): level.demandsOwners
        case .request(.update(_, let concern), _), .request(.transaction(_, let concern), _):
            concern.demandsOwners
        case .request(.boundedRead, _), .request(.orderedRead, _), .listing, .flush: false
        }
    }

    /// The call in a few words.
    var account: String {
        switch self {
        case .request(let request, let keys): "'\(request.account)' of key-\(keys[0])"
        case .listing: "a listing"
        case .flush: "a flush"
        }
    }
}
