import GridDriver
import GridIdentity
import GridReplication

/// Sends one question to several members concurrently, so that unresponsive ones cost only one timeout in total.
///
/// Confined to the thread of the plane's loop.
final class RollCall {
    private var answers: [NodeID: MemberAnswer] = [:]
    private var pendingCount: Int

    private init(count: Int) { pendingCount = count }

    /// Calls `completion` with the answers that arrived, or immediately if `members` is empty.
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
