import GridDriver
import GridIdentity
import GridReplication

/// One question to several members side by side, so that silent ones cost one timeout together.
///
/// Confined to the thread of the plane's loop.
final class RollCall {
    private var answers: [NodeID: MemberAnswer] = [:]
    private var pendingCount: Int

    private init(count: Int) { pendingCount = count }

    /// Calls `completion` with the answers of those who gave one; at once when nobody is asked.
    static func ask(
        _ members: [NodeID], _ question: MemberQuestion, on plane: PlaneDriver,
        _ completion: @escaping ([NodeID: MemberAnswer]) -> Void
    ) {
        guard !members.isEmpty else { return completion([:]) }
        let call = RollCall(count: members.count)
        for member in members {
            plane.perform(.member(member, question)) { result in
                if case .success(let findings) = result { call.answers[member] = findings.answer }
                call.pendingCount -= 1
                if call.pendingCount == 0 { completion(call.answers) }
            }
        }
    }
}
