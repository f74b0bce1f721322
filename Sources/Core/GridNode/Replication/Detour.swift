import GridDeterminism

/// Whether batches go to an owner straight, or through another member because the straight way failed.
///
/// The owner takes part in the cluster, so somebody reaches it. After ``length`` the straight way is tried again. A detour
/// that fails is not tried again at once, or a member that has just crashed would cause many of them until its death is known.
struct Detour: Hashable, Sendable {
    private static let length = Duration.seconds(2)
    private static let pause = Duration.seconds(1)

    private var endsAt = Instant.zero
    private var possibleAt = Instant.zero
    /// Grows with each detour that failed: another member is asked then.
    private(set) var attempt = 0

    func isTaken(at now: Instant) -> Bool { now < endsAt }

    /// The owner did not get a batch on the straight way.
    mutating func directWayFailed(at now: Instant) {
        if now >= possibleAt { endsAt = now + Self.length }
    }

    /// The member that was asked to pass a batch on did not say that the owner has it.
    mutating func failed(at now: Instant) {
        endsAt = .zero
        possibleAt = now + Self.pause
        attempt += 1
    }
}
