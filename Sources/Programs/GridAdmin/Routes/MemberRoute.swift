import GridDriver
import GridIdentity
import GridNode

/// Forgets a failed member at `/v1/members/NAME`.
struct MemberRoute {
    let driver: NodeDriver

    func response(to request: HTTPRequest, encodedName: Substring) async -> HTTPResponse {
        guard request.method == "DELETE" else {
            return .notAllowed("use DELETE to forget a member", "DELETE")
        }
        guard let name = PercentCoding.text(encodedName), !name.isEmpty else {
            return .text(.badRequest, "the member's name must be percent-encoded UTF-8")
        }
        return switch await driver.forget(memberNamed: name) {
        case .done: HTTPResponse(.noContent)
        case .unknown:
            .text(.notFound, "this node knows no failed member of that name; /v1/cluster lists the members")
        case .isLive: .text(.conflict, "the member is live; stop it, or wait until it has been declared dead")
        }
    }
}
