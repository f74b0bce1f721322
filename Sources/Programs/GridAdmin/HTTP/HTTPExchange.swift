package import GridReplication

/// The loggable part of an answered request, which excludes keys, values and tokens.
package struct HTTPExchange: Hashable, Sendable {
    package let method: String
    /// The path up to the key; `unknown` for a path that matches no route.
    package let route: String
    /// The status code of the response.
    package let status: Int
    /// From the end of the request to the response.
    package let duration: Duration
    /// Which trace the client says the request belongs to.
    package let trace: TraceContext?

    init(_ request: HTTPRequest, _ response: HTTPResponse, after duration: Duration) {
        method = request.method
        let prefix = Routes.pathsOfKeys.first(where: request.path.hasPrefix)
        route = prefix ?? (Routes.paths.contains(request.path) ? String(request.path) : "unknown")
        status = response.status.rawValue
        self.duration = duration
        trace = request.trace
    }
}
