import GridCollections
import GridDeterminism
import GridIdentity
import GridReplication

/// The clients that unsubscribe, and wait for the messages that were counted for them before.
struct DeliveryWaits {
    /// The last message that a member has counted.
    struct Awaited: Hashable {
        let member: NodeID
        let position: MessagePosition
    }

    private struct Wait {
        var awaited: [Awaited]
        let endsAt: Instant
        let completion: @Sendable () -> Void
    }

    /// A publisher holds a message for about this long at most, and may then have dropped it.
    private static let timeout = Duration.seconds(6)

    private var waits = Queue<Wait>()
    /// What a wait has ended without; later ones do not wait for it again.
    private var missed: Set<Awaited> = []

    var isEmpty: Bool { waits.isEmpty }

    mutating func append(_ awaited: [Awaited], at now: Instant, _ completion: @escaping @Sendable () -> Void)
    {
        missed.formIntersection(awaited)
        waits.append(Wait(awaited: awaited, endsAt: now + Self.timeout, completion: completion))
    }

    /// Removes and returns the completions of the waits that are over.
    mutating func takeEnded(at now: Instant, isPending: (Awaited) -> Bool) -> [@Sendable () -> Void] {
        var completions: [@Sendable () -> Void] = []
        while let first = waits.elements.first {
            let pending = first.awaited.filter { !missed.contains($0) && isPending($0) }
            guard pending.isEmpty || first.endsAt <= now else { break }
            missed.formUnion(pending)
            completions.append(first.completion)
            _ = waits.popFirst()
        }
        return completions
    }
}
