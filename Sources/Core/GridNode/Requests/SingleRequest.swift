import GridDeterminism
import GridIdentity
import GridReplication
import GridStore
import GridVersioning

/// A user's request for one key that travels on its own, because a ``RequestBatch`` cannot carry it or has failed to.
struct SingleRequest {
    /// What only some requests ask for.
    struct Options {
        /// The oldest version that the read may return.
        var floor: Version?
        /// See ``ForwardedRequestOptions/nearFloor``.
        var nearFloor: Version?
        var trace: TraceContext?
        /// See ``ForwardedRequestOptions/watches``.
        var watches = false
        /// See ``ForwardedRequestOptions/wantsInvalidation``.
        var wantsInvalidation = false
        /// Whether the ``ChangeWatch`` has to hear of the next change of the key.
        var isWatched = false
        var size = RequestSize.ignored

        /// Whether a batch can carry these options; it asks for invalidations only of a key with a reservation in the near cache.
        func fitIntoBatch(withTicket hasTicket: Bool) -> Bool {
            floor == nil && trace == nil && !watches && (hasTicket || !wantsInvalidation)
        }
    }

    let id: OperationID
    let action: KeyRequest.Action
    let key: [UInt8]
    let operand: [UInt8]
    let beganAt: Instant
    var options = Options()

    /// Begins the request with the time that it has left; `avoided` is a member that a read has already waited for.
    func begin(
        avoiding avoided: NodeAddress? = nil, at replica: Replica, _ configuration: DataPlaneConfiguration,
        _ reads: inout ReadCoordinator, _ forwarding: inout ForwardingCoordinator, over rpc: inout PeerRPC,
        at now: Moment
    ) throws(OperationFailure) {
        guard case .read(.owners(let level), let part) = action else {
            return try forwarding.begin(forwarded(configuration), over: &rpc, at: now)
        }
        var query = ReadCoordinator.Query(
            id: id, key: key, level: level, part: part, floor: options.floor,
            wantsInvalidation: options.wantsInvalidation,
            size: options.size, trace: options.trace)
        // ``ReadRouter`` has done this for a plain read.
        if level != .one || options.floor != nil { query.includeOwnWrites(at: replica, now.wall) }
        let end = beganAt + configuration.readTimeout
        reads.begin(
            query, under: replica.ownership, until: end, avoiding: now.instant < end ? avoided : nil,
            over: &rpc, at: now)
    }

    /// The request in the form in which it is forwarded to the primary.
    func forwarded(_ configuration: DataPlaneConfiguration) -> ForwardedRequest {
        let operation: KeyOperation
        var concern = WriteConcern.one
        switch action {
        case .read(let source, _): operation = .read(key: key, isThorough: source == .ordered)
        case .update(let rule, let asked):
            operation = .update(EntryUpdate(key: key, rule, operand: operand))
            if !rule.isRead { concern = asked }
        case .script(let isReadOnly, let asked):
            operation = .transaction(SlotTransaction(running: operand, on: [key], isReadOnly: isReadOnly))
            concern = asked
        }
        var forwarded = ForwardedRequest(
            operation, concern, for: .user(id), tracedBy: options.trace,
            timeout: operation.isPlainRead ? configuration.readTimeout : configuration.writeTimeout,
            at: beganAt)
        (forwarded.options.wantsInvalidation, forwarded.options.watches) = (
            options.wantsInvalidation, options.watches
        )
        forwarded.options.nearFloor = options.nearFloor
        forwarded.adopt(options.size)
        if operation.isPlainRead, case .read(_, let part) = action { forwarded.options.part = part }
        return forwarded
    }
}
