private import GridCollections
package import GridStore

/// A request for one key, without the bytes of its key and operand: those stay where they were received, and are lent beside it.
///
/// It holds no reference, so it can be queued and passed on without an allocation.
@usableFromInline
package struct KeyRequest: Sendable {
    package enum Action: Sendable {
        case read(ReadSource, ValuePart)
        case update(UpdateRule, WriteConcern)
        /// The operand is a script; it is answered like ``SlotTransaction/init(running:on:isReadOnly:)`` for this one key.
        case script(isReadOnly: Bool, WriteConcern)
    }

    /// The place of a request in a *chain*: requests for one key that are under way together, and take effect in order.
    ///
    /// A chain begins with an update, and is offered without any other request in between. Any of its followers may be answered with
    /// ``CacheAnswer/deferred``, and then so are all behind it.
    @usableFromInline
    package enum ChainPlace: Hashable, Sendable {
        case none
        /// At most `followerCount` requests follow.
        case first(followerCount: UInt8)
        case follower
    }

    /// A chain fits into one request batch.
    package static var maximumFollowerCount: Int { 127 }

    package var action: Action
    package let fingerprint: KeyFingerprint
    package var size = RequestSize.ignored
    @usableFromInline package var chainPlace = ChainPlace.none

    package init(_ action: Action, _ fingerprint: KeyFingerprint) {
        self.action = action
        self.fingerprint = fingerprint
    }

    /// Whether it may change the entry; a script is taken to, so that it keeps its place among the requests for its key.
    package var isUpdate: Bool {
        switch action {
        case .read: false
        case .update(let rule, _): !rule.isRead
        case .script: true
        }
    }

    @inlinable package var isFollower: Bool { if case .follower = chainPlace { true } else { false } }

    /// Whether it may change the entry; unlike ``isUpdate``, this is false for a read-only script.
    package var isWrite: Bool {
        if case .script(let isReadOnly, _) = action { !isReadOnly } else { isUpdate }
    }

    /// Whether it replaces the entry, whatever that is.
    package var isBlindWrite: Bool { if case .update(let rule, _) = action { rule.isBlind } else { false } }

    /// Sets ``UpdateRule/sparesLock`` of an update, unless its concern is `local`, which keeps no order.
    package mutating func setSparesLock(_ sparesLock: Bool) {
        guard case .update(var rule, let concern) = action, concern != .local else { return }
        rule.sparesLock = sparesLock
        action = .update(rule, concern)
    }
}

extension OperationFailure {
    /// The failure of an update that has spared a lock; see ``UpdateRule/sparesLock``.
    ///
    /// It borrows a case with which otherwise only reads fail.
    package static var sparedLock: OperationFailure { .outdated }
}

extension CacheAnswer {
    /// The answer to a follower in a chain that has had no effect; its caller begins it again once those before it are answered.
    package static var deferred: CacheAnswer { .failed(.postponed(.unknown)) }

    package var isDeferred: Bool {
        if case .failed(.postponed(let size)) = self { size.isUnknown } else { false }
    }

    /// Whether this answer to an update is ``OperationFailure/sparedLock``.
    package var hasSparedLock: Bool { if case .failed(.outdated) = self { true } else { false } }
}

/// Begins a request, whose answer is to come with `ticket`, or returns `false` if it has no room for it.
///
/// The bytes are valid during the call only.
package typealias RequestOffer = (KeyRequest, _ key: Span<UInt8>, _ operand: Span<UInt8>, _ ticket: Int) ->
    Bool

/// Who may answer a read.
package enum ReadSource: Hashable, Sendable {
    /// Any owners, as many as the level requires.
    case owners(ReadLevel)
    /// The primary, or any owner while that is out of reach.
    case primary
    /// The primary, as it would see the key for a conditional change: including an entry that it has evicted and another owner
    /// holds.
    case ordered
}

extension CacheRequest {
    /// Makes a request that owns its key and operand; the part of the value to read is not kept.
    package init(_ action: KeyRequest.Action, key: [UInt8], operand: [UInt8]) {
        switch action {
        case .read(.owners(let level), _): self = .read(key: key, level: level)
        case .read: self = .orderedRead(key: key)
        case .update(let rule, let concern):
            self = .update(EntryUpdate(key: key, rule, operand: operand), concern: concern)
        case .script(let isReadOnly, let concern):
            self = .transaction(
                SlotTransaction(running: operand, on: [key], isReadOnly: isReadOnly), concern: concern)
        }
    }

    /// Copies the requests that `feed` offers, and refuses the followers in a chain, because copies have no order.
    package static func copies(_ feed: (RequestOffer) -> Void) -> [(
        request: CacheRequest, part: ValuePart, ticket: Int
    )] {
        var requests: [(request: CacheRequest, part: ValuePart, ticket: Int)] = []
        feed { request, key, operand, ticket in
            guard !request.isFollower else { return false }
            let part: ValuePart = if case .read(_, let part) = request.action { part } else { .whole }
            let copy = CacheRequest(
                request.action, key: [UInt8](copying: key), operand: [UInt8](copying: operand))
            requests.append((copy, part, ticket))
            return true
        }
        return requests
    }

    /// Whether it asks for more than ``action(reading:)`` tells.
    package var hasOptions: Bool {
        switch self {
        case .read(_, _, let floor): floor != nil
        case .orderedRead(_, let watches): watches
        case .update, .boundedRead, .transaction: false
        }
    }

    /// What the request asks of its one key, and its operand; `nil` for a bounded read and a transaction.
    package func action(reading part: ValuePart) -> (action: KeyRequest.Action, operand: [UInt8])? {
        switch self {
        case .read(_, let level, _): (.read(.owners(level), part), [])
        case .orderedRead: (.read(.ordered, .whole), [])
        case .update(let update, let concern): (.update(update.rule, concern), update.operand)
        case .boundedRead, .transaction: nil
        }
    }
}
