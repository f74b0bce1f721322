private import Synchronization

/// Settles the race between a node that sends a request and a caller that stops waiting for it; any thread may use it.
///
///     queued ──send──► sent
///        │               │
///     abandon         abandon
///        ▼               ▼
///     withdrawn       abandoned
package final class RequestTicket: Sendable {
    private static var sentFlag: UInt8 { 1 }
    private static var abandonedFlag: UInt8 { 2 }

    private let flags = Atomic<UInt8>(0)

    package init() {}

    /// Whether the caller still waits for the answer.
    package var isAwaited: Bool { flags.load(ordering: .acquiring) & Self.abandonedFlag == 0 }

    /// Returns whether the request may be sent; one that was withdrawn must not be.
    package func send() -> Bool {
        let former = flags.compareExchange(
            expected: 0, desired: Self.sentFlag, ordering: .acquiringAndReleasing)
        return former.original != Self.abandonedFlag
    }

    /// Ends the caller's wait; returns whether the request has been sent, and so may take effect.
    package func abandon() -> Bool {
        flags.bitwiseOr(Self.abandonedFlag, ordering: .acquiringAndReleasing).oldValue & Self.sentFlag != 0
    }
}
