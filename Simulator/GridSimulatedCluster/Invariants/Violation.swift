package import GridDeterminism

/// Something that must never happen and did.
package struct Violation: Hashable, Sendable {
    /// The rules that are checked; files store the raw values, and reports print ``statement``.
    package enum Rule: String, Hashable, Sendable, CaseIterable {
        case clock = "a node's stamps only grow, and stay near its wall clock"
        case provenance = "an entry keeps the stamp that it was given, wherever it goes"
        case value = "every value that is read was written to that key"
        case expiry = "nothing is served past its expiry"
        case survival = "an acknowledged write stays while a node that held it stays"
        case comeback = "what all owners have replaced or deleted does not come back"
        case monotony = "a replica never goes back to an older version"
        case recency = "while nothing changes, overlapping quorums see acknowledged writes"
        case copies = "an acknowledged write has the copies that were asked for, and owners hold them"
        case staleness = "an answer of a proven age misses no write from before"
        case token = "a read that names a write gets nothing older"
        case majority = "who was always with most members gives nothing up"
        case miss = "an unreachable owner is never a miss"
        case deadline = "every operation ends within its deadline"
        case unknownAnswer = "every answer belongs to one operation"
        case falseDeath = "nobody who is reachable is declared dead"
        case incarnation = "only a member itself raises its incarnation"
        case agreement = "all members come to the same view and the same placement"
        case convergence = "all owners of a key come to hold the same version"
        case digest = "any two owners of a slot come to the same digest"
        case repair = "owners that are the same repair nothing"
        case leftover = "who does not own a key any more comes to forget it"
        case availability = "after everything has settled, every node answers rightly"
        case drained = "outboxes drain"
        case forgotten = "an outbox forgets nothing that an owner misses"
        case flood = "no message causes many"
        case bounded = "queues and connections stay bounded"
        case stability = "connections stay while the network is healthy"
        case expectation = "the run comes to what the scenario expects"
        case endlessRun = "the world comes to rest"
        case order = "a change that was acknowledged before another began takes effect before it"
        case conditional = "a conditional change sees every earlier change, and none is lost or applied twice"
        case ownWrites = "a node reads its own writes"
        case existence = "what any owner can serve exists for conditional changes and listings"
        case olderValue =
            "a read gets nothing older than the replication delay allows, even after an eviction"
        case presence = "an entry is missing only if it was removed or evicted"
        case content = "a read gets the value and the expiry that the model has under that version"
        case flush = "nothing survives a flush"
        case primaryRead = "a read from the primary does not lag"
        case service = "a healthy cluster answers without errors"
        case standIn = "one silent owner does not fail a write that another owner can take"
        case singleFlight = "one caller at a time loads a key"
        case overtakenLoad = "no value from before an acknowledged invalidation is served"
        case changes = "a watcher is told of every change, in order, or of a gap"
        case collectionOrder = "the replies about a collection are those of one order of its changes"
        case collectionMerge = "the latest change of each member of a collection wins"
        case collectionTraffic = "a change of a large collection is sent without the collection"
        case collectionChanges = "no change of a large or churning collection is lost or undone"
        case removalRecords = "records of removed members neither refuse a write nor pile up"
        case transfers = "transfers between keys of different primaries keep their sum"
        case locks = "a coordinator that has ended blocks no key for longer than the write timeout"
        case nearCopy = "a near copy outlasts its owner's entry by no more than its lease"
        case notice = "a read that follows a notice sees the write before it"
        case messages = "the messages of a member arrive once and in order, and all do in a healthy cluster"
        case recovery = "service returns to what it was after a burst or a stall"
    }

    package let rule: Rule
    package let time: Instant
    package let details: String

    package init(rule: Rule, time: Instant, details: String) {
        self.rule = rule
        self.time = time
        self.details = details
    }
}
