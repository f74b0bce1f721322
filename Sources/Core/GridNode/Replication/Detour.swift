import GridDeterminism

/// Whether batches go to an owner directly, or through another member because the direct route failed.
///
/// The owner is still a member, so some other member can reach it. After ``length`` the direct route is tried again. After a
/// failed detour the sender pauses, or a member that has just crashed would cause many detours until it is declared dead.
struct Detour: Hashable, Sendable {
    private static let length = Duration.seconds(2)
    private static let pause = Duration.seconds(1)

    private var endsAt = Instant.zero
    private var possibleAt = Instant.zero
    /// Grows with each detour that failed: another member is asked then.
    private(set) var attempt = 0

    func isTaken(at now: Instant) -> Bool { now < endsAt }

    /// The owner did not get a batch on the direct route.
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
