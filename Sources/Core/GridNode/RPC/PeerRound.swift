import GridDeterminism
import GridIdentity
import GridLink

/// One question to several members at once, which waits for those that are busy and not for those that are silent.
///
/// A member may be sent several requests; it has answered when all of them are.
struct PeerRound: Sendable {
    private struct Member: Sendable {
        let node: UInt16
        /// `nil` before it is asked.
        var requests: [PeerRequest.Key]?
    }

    let ownership: Ownership
    /// The members that could not be reached, or fell silent.
    private(set) var missed: [UInt16] = []
    private var waiting: [Member]

    init(asking nodes: [UInt16], in ownership: Ownership) {
        self.ownership = ownership
        waiting = nodes.map { Member(node: $0) }
    }

    var isOver: Bool { waiting.isEmpty }

    /// Whether any member has yet to be sent its requests.
    var hasUnasked: Bool { waiting.contains { $0.requests == nil } }

    var waitingNodes: [UInt16] { waiting.map(\.node) }

    /// Gives up the members that are out of reach, and has `ask` send to the others that have not been asked.
    ///
    /// If `ask` returns `nil`, the next call tries that member again. With `isOverdue`, every awaited member is probed. A
    /// silent member is awaited until its probe has gone unanswered for the time of `patience`.
    mutating func advance(
        isOverdue: Bool, patience: Duration = .zero, over rpc: inout PeerRPC, at now: Moment,
        ask: (UInt16, inout PeerRPC) -> [PeerRequest.Key]?
    ) {
        for member in waiting {
            let address = ownership.addresses[Int(member.node)]
            guard
                rpc.mayAnswer(address, at: now)
                    || rpc.links.probeStart(at: address).map({ now.instant < $0 + patience }) == true
            else {
                giveUp(member.node, over: &rpc)
                continue
            }
            if member.requests == nil, let index = waiting.firstIndex(where: { $0.node == member.node }) {
                waiting[index].requests = ask(member.node, &rpc)
            }
            if isOverdue { rpc.probe(address, at: now) }
        }
    }

    /// Updates the round after one of a member's requests has been answered.
    mutating func noteAnswer(from node: UInt16, over rpc: borrowing PeerRPC) {
        guard let index = waiting.firstIndex(where: { $0.node == node }) else { return }
        // Answers come in the order of the requests.
        while let last = waiting[index].requests?.last, !rpc.isPending(last) {
            waiting[index].requests?.removeLast()
        }
        if waiting[index].requests?.isEmpty == true { waiting.remove(at: index) }
    }

    /// Stops waiting for a member, and counts it as missed.
    mutating func giveUp(_ node: UInt16, over rpc: inout PeerRPC) {
        guard let index = waiting.firstIndex(where: { $0.node == node }) else { return }
        for request in waiting.remove(at: index).requests ?? [] { rpc.take(request) }
        missed.append(node)
    }

    /// Stops waiting for all members.
    mutating func giveUp(over rpc: inout PeerRPC) {
        for node in waitingNodes { giveUp(node, over: &rpc) }
    }
}
