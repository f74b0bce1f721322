private import GridCollections
import GridDeterminism
import GridReplication

/// Bounds the library's calls that wait in one ``RequestLane``, by their bytes and their age.
///
/// A client of a port needs no such bound, because the node stops reading from it. Nothing stops an app from starting tasks.
final class CallBacklog {
    private final class Place {
        let ticket: RequestTicket
        let byteCount: Int
        let since: Instant
        /// Begins the call, or fails it; `nil` once it has left, which frees its request.
        var resume: ((OperationFailure?) -> Void)?

        init(
            ticket: RequestTicket, byteCount: Int, since: Instant,
            resume: @escaping (OperationFailure?) -> Void
        ) {
            (self.ticket, self.byteCount, self.since, self.resume) = (ticket, byteCount, since, resume)
        }
    }

    /// About what the task and the closures of a waiting call take.
    private static let overheadInBytes = 1_024
    /// So many calls may wait whatever their size: those of one call of the library for many keys.
    private static let minimumCount = 64
    /// How many write timeouts a call may wait while its destination answers other requests.
    private static let timeoutsWhileAnswering = 5

    private let byteLimit: Int
    private let writeTimeout: Duration
    private var places = Queue<Place>()
    private var count = 0
    private var byteCount = 0
    private var sweptAt = Instant.zero

    init(byteLimit: Int, writeTimeout: Duration) {
        (self.byteLimit, self.writeTimeout) = (byteLimit, writeTimeout)
    }

    /// Returns the turn that begins the call unless it has left by then; `nil`, having failed the call, if there is no room.
    func add(
        _ ticket: RequestTicket, byteCount size: Int, at now: Instant,
        _ resume: @escaping (OperationFailure?) -> Void
    ) -> (() -> Void)? {
        let size = size + Self.overheadInBytes
        guard count < Self.minimumCount || byteCount + size <= byteLimit else {
            resume(.overloaded(pending: count + 1, maximum: count))
            return nil
        }
        while let first = places.elements.first, first.resume == nil { _ = places.popFirst() }
        let place = Place(ticket: ticket, byteCount: size, since: now, resume: resume)
        places.append(place)
        (count, byteCount) = (count + 1, byteCount + size)
        return { [self] in remove(place)?(nil) }
    }

    /// Fails the calls that were withdrawn or have waited too long; the destination last answered at `answeredAt`.
    ///
    /// - Complexity: O(n), at most ten times per write timeout.
    func sweep(answeredAt: Instant, at now: Instant) {
        guard count > 0, now >= sweptAt + writeTimeout / 10 else { return }
        sweptAt = now
        let isSilent = now >= answeredAt + writeTimeout
        let ageLimit = isSilent ? writeTimeout : writeTimeout * Self.timeoutsWhileAnswering
        for place in places.elements where !place.ticket.isAwaited || now >= place.since + ageLimit {
            remove(place)?(.overloaded(pending: count + 1, maximum: count))
        }
    }

    private func remove(_ place: Place) -> ((OperationFailure?) -> Void)? {
        guard let resume = place.resume.take() else { return nil }
        (count, byteCount) = (count - 1, byteCount - place.byteCount)
        return resume
    }
}
