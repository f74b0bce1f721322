import GridDeterminism
import GridIdentity

/// Calls the addresses of absent members that have no seeds, so that such a member is found before it ends its wait and serves alone.
///
/// The wait is short and an absence can be long, so the calls have no backoff and no end. To keep them cheap, only the oldest few
/// members call. They need not have the address among their own seeds.
struct FounderCalls {
    /// Half of the shortest wait with the default settings; see ``SeedContact``.
    private static let interval = Duration.milliseconds(500)
    private static let callerCount = 3
    private static let maximumAbsenteeCount = 4

    /// The most recent last; they stay here when the table forgets them.
    private var absentees: [Member] = []
    private(set) var deadline = Instant.distantFuture

    func includes(_ address: NodeAddress) -> Bool { absentees.contains { $0.address == address } }

    /// Begins or ends the calls for a member whose state has changed.
    mutating func memberChanged(_ member: Member, _ context: borrowing MembershipContext) {
        guard !member.id.hasSameName(as: context.local.id) else { return }
        absentees.removeAll {
            $0.id.hasSameName(as: member.id) || member.state.isLive && $0.address == member.address
        }
        guard !member.state.isLive, member.capabilities.contains(.awaitsCalls),
            member.address != context.local.address, context.table.livePlace(at: member.address) == nil
        else { return }
        if absentees.count == Self.maximumAbsenteeCount { absentees.removeFirst() }
        absentees.append(member)
        deadline = min(deadline, context.now + Self.interval)
    }

    mutating func callIfDue(_ context: inout MembershipContext) {
        guard context.now >= deadline else { return }
        deadline = absentees.isEmpty ? .distantFuture : context.now + Self.interval
        let (table, epoch) = (context.table, context.local.id.epoch)
        let olderCount = table.places.count {
            table[$0].member.state.isLive && table[$0].member.id.epoch < epoch
        }
        guard olderCount < Self.callerCount else { return }
        for absentee in absentees {
            // A call carries no updates, whose transmissions are counted and would be wasted.
            context.send(.ping(sequence: context.takeSequence()), ClaimsWriter(), to: absentee.address)
        }
    }
}
