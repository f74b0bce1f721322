import GridDocument

/// What an operator changes about a running node.
///
/// Every change requires PUT or DELETE, which browsers do not send across origins without permission. That prevents request forgery.
struct ControlRoute {
    static let paths: Set<Substring> = ["/v1/drain", "/v1/log-level", "/v1/leave"]

    let controls: ProgramControls
    let readiness: ReadinessProbe
    let clientCount: Int

    /// - Precondition: the path is one of ``paths``.
    func response(to request: HTTPRequest) -> HTTPResponse {
        switch (request.path, request.method) {
        case ("/v1/drain", "GET"): break
        case ("/v1/drain", "PUT"), ("/v1/drain", "DELETE"):
            readiness.isDrained = request.method == "PUT"
            controls.setDrained(request.method == "PUT")
        case ("/v1/log-level", "GET"): return .text(.ok, controls.logLevel())
        case ("/v1/log-level", "PUT"): return setLogLevel(to: request.body)
        case ("/v1/leave", "PUT"):
            let restart = request.parameters["restart"] ?? "false"
            guard ["true", "false"].contains(restart) else {
                return .text(.badRequest, "restart must be true or false")
            }
            controls.end(restart == "true")
            return HTTPResponse(.noContent)
        case ("/v1/drain", _):
            return .notAllowed("use PUT to drain the node and DELETE to resume", "GET, PUT, DELETE")
        case ("/v1/log-level", _):
            return .notAllowed("use GET to read the log level and PUT to set it", "GET, PUT")
        default: return .notAllowed("use PUT to make the node leave", "PUT")
        }
        return .json(
            .map([
                .init("is_drained", .boolean(readiness.isDrained)), .init("clients", .number(clientCount)),
            ]))
    }

    private func setLogLevel(to body: [UInt8]) -> HTTPResponse {
        let name = String(decoding: body, as: UTF8.self)
        guard controls.setLogLevel(name.last == "\n" ? String(name.dropLast()) : name) else {
            return .text(.badRequest, "the log level must be debug, info, warn or error")
        }
        return HTTPResponse(.noContent)
    }
}

extension HTTPResponse {
    /// A 405 response that lists the allowed methods.
    static func notAllowed(_ line: String, _ methods: String) -> HTTPResponse {
        .text(.methodNotAllowed, line).with("Allow", methods)
    }
}
