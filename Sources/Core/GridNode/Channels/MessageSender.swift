import GridCollections
import GridDeterminism
import GridIdentity
import GridPlacement
import GridReplication

/// Hands the messages that the ``VisibilityBarrier`` has released to this node's subscribers, and to a ``MessageStream`` for each peer.
struct MessageSender: ~Copyable {
    /// What the sources of messages have to know of the streams.
    struct Backlog: Hashable, Sendable {
        /// The members that are slow to take their messages.
        var congested: [NodeID] = []
        /// The first message that a member within reach has yet to confirm.
        var firstNumber = UInt64.max
    }

    private let replica: Replica
    private let configuration: DataPlaneConfiguration
    private var ownership = Ownership.none
    /// One for each member of `ownership`; `nil` until it is needed.
    private var streams: [MessageStream?] = []
    private var alarm = Instant.distantFuture

    init(replica: Replica, configuration: DataPlaneConfiguration) {
        (self.replica, self.configuration) = (replica, configuration)
    }

    /// Whether any of the recipients had a subscriber when this node last heard from it.
    func expectsSubscriber(among recipients: Recipients) -> Bool {
        guard ownership === replica.ownership else { return true }
        switch recipients {
        case .everybody:
            return replica.inbox.hasSubscribers
                || ownership.others.contains { streams[Int($0)]?.hasSubscribers ?? true }
        case .listed(let peers, let localReportNumber):
            return localReportNumber != nil
                || peers.contains { peer in
                    peer.reportNumber != NumberedMessage.anyReport
                        || ownership.table.index(of: peer.id).flatMap { streams[Int($0)] }?.hasSubscribers
                            ?? true
                }
        }
    }

    mutating func send(_ publications: [Publication], over rpc: inout PeerRPC, at now: Moment) {
        followOwnership(over: &rpc)
        var local: [NumberedMessage] = []
        for publication in publications {
            switch publication.recipients {
            case .everybody:
                local.append(publication.numbered(NumberedMessage.anyReport))
                for member in ownership.others {
                    append(publication, NumberedMessage.anyReport, for: member, at: now.instant)
                }
            case .listed(let peers, let localReportNumber):
                if let localReportNumber { local.append(publication.numbered(localReportNumber)) }
                for peer in peers {
                    if let member = index(of: peer.id) {
                        append(publication, peer.reportNumber, for: member, at: now.instant)
                    } else if peer.reportNumber != NumberedMessage.anyReport {
                        replica.publications.countDropped(1)
                    }
                }
            }
        }
        replica.inbox.deliver(local, of: replica.publications.stream)
        advance(streams.indices, released: publications, over: &rpc, at: now)
    }

    /// Sends a report by the route of the messages; returns `false` if the member is unknown.
    mutating func send(
        _ report: ClientReport, to id: NodeID, answering query: ClusterQueryID, over rpc: inout PeerRPC,
        at now: Moment
    ) -> Bool {
        followOwnership(over: &rpc)
        guard let member = index(of: id) else { return false }
        open(member)
        streams[Int(member)]?.append(report, answering: query)
        advance([Int(member)], over: &rpc, at: now)
        return true
    }

    /// Takes a member's answer to a batch; `nil` if there will be none.
    mutating func receive(
        _ receipt: MessageReceipt?, from id: NodeID, over rpc: inout PeerRPC, at now: Moment
    ) {
        guard let member = index(of: id).map(Int.init) else { return }
        streams[member]?.receive(receipt, configuration, over: &rpc, at: now.instant)
        advance([member], over: &rpc, at: now)
    }

    /// Does what is due at a ``PeerRPC/Alarm/messages``.
    mutating func reachedDeadline(over rpc: inout PeerRPC, at now: Moment) {
        guard alarm <= now.instant else { return }
        alarm = .distantFuture
        followOwnership(over: &rpc)
        advance(streams.indices, over: &rpc, at: now)
    }

    func checkInvariants() {
        precondition(
            alarm != .distantFuture || streams.allSatisfy { $0?.isEmpty ?? true }, "a message has no deadline"
        )
    }

    // MARK: Streams

    private func index(of id: NodeID) -> UInt16? {
        ownership.table.index(of: id).flatMap { $0 == ownership.localIndex ? nil : $0 }
    }

    private mutating func open(_ member: UInt16) {
        guard streams[Int(member)] == nil else { return }
        streams[Int(member)] = ownership.outboxes[Int(member)].map(MessageStream.init)
    }

    private mutating func append(
        _ publication: Publication, _ reportNumber: UInt64, for member: UInt16,
        at now: Instant
    ) {
        open(member)
        let queue = replica.publications
        guard publication.isPaced || streams[Int(member)]?.byteCount ?? 0 < queue.maximumByteCount else {
            return queue.countDropped(1)
        }
        streams[Int(member)]?.append(publication.numbered(reportNumber), at: now)
    }

    private mutating func followOwnership(over rpc: inout PeerRPC) {
        guard case let current = replica.ownership, current !== ownership else { return }
        ownership = current
        for case var stream? in exchange(&streams, with: current.addresses.map { _ in nil }) {
            if let member = index(of: stream.outbox.peer).map(Int.init),
                current.outboxes[member] === stream.outbox
            {
                streams[member] = stream
            } else {
                stream.close(at: replica, over: &rpc)
            }
        }
    }

    private mutating func advance(
        _ members: some Sequence<Int>, released: [Publication] = [], over rpc: inout PeerRPC, at now: Moment
    ) {
        var dueAt = alarm
        for member in members {
            streams[member]?.advance(at: replica, configuration, over: &rpc, now: now)
            dueAt = min(dueAt, streams[member]?.dueAt ?? .distantFuture)
        }
        if dueAt < exchange(&alarm, with: dueAt) { rpc.set(.messages, at: dueAt) }
        var backlog = Backlog()
        for case let stream? in streams where !stream.isEmpty && !stream.isOutOfReach {
            backlog.firstNumber = min(backlog.firstNumber, stream.firstNumber ?? .max)
            if stream.byteCount >= PublicationQueue.congestionByteCount {
                backlog.congested.append(stream.outbox.peer)
            }
        }
        replica.publications.note(released: released, backlog)
    }
}

extension Publication {
    fileprivate func numbered(_ reportNumber: UInt64) -> NumberedMessage {
        NumberedMessage(number: number, reportNumber: reportNumber, message: message)
    }
}
