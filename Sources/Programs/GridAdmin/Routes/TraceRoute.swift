import GridDeterminism
import GridMonitoring
import GridRuntime

/// A recording of the clients' requests at `/v1/trace`: `PUT` begins it, `POST` fetches its rows, and `DELETE` fetches the last ones.
struct TraceRoute {
    static let path: Substring = "/v1/trace"

    /// `nil` for a node without clients.
    let recorder: (any TrafficSource)?
    let memberName: String

    func response(to request: HTTPRequest) -> HTTPResponse {
        guard ["PUT", "POST", "DELETE"].contains(request.method) else {
            return .notAllowed("use 'gridctl record' to record a trace", "PUT, POST, DELETE")
        }
        guard let recorder else {
            return .text(.notFound, "this node has no port for Redis or memcached clients")
        }
        guard let salt = request.parameters["salt"].map({ Array($0.utf8) }), (16...64).contains(salt.count),
            let sample = Int(request.parameters["sample_ppm"] ?? "1000000"), (1...1_000_000).contains(sample)
        else {
            return .text(
                .badRequest, "give salt=TEXT of 16 to 64 bytes, and optionally sample_ppm=N from 1 to 1000000"
            )
        }
        let now = SystemClock().wall
        if request.method == "PUT" {
            return recorder.begin(salt: salt, partsPerMillion: sample, at: now)
                ? .text(.ok, memberName) : .text(.conflict, "another recording is in progress on this node")
        }
        switch recorder.fetch(salt: salt, ends: request.method == "DELETE", at: now) {
        case .rows(let rows, let end):
            return .text(.ok, String(decoding: rows, as: UTF8.self) + "\(end.milliseconds)")
        case .overrun:
            return .text(.conflict, "requests came faster than they were fetched, so the sample is too large")
        case .unknown:
            return .text(.conflict, "the recording has ended: the node restarted, or was not asked for 10 s")
        }
    }
}
