import GridCache
import GridDocument
import GridIdentity
import Synchronization

/// The changes of a key or prefix at `/v1/changes`, as server-sent events.
///
/// Source: WHATWG HTML Living Standard, section 9.2.
final class ChangeRoute: Sendable {
    /// Counts one stream against the limit for as long as this object lives.
    private final class Seat: Sendable {
        private let route: ChangeRoute

        init(at route: ChangeRoute) { self.route = route }

        deinit { route.streamCount.subtract(1, ordering: .relaxed) }
    }

    /// Leaves most connections of the port to probes and other requests.
    private static let maximumStreamCount = 16

    private let cache: GridCache
    private let streamCount = Atomic(0)

    init(cache: GridCache) { self.cache = cache }

    func response(to request: HTTPRequest) async -> HTTPResponse {
        guard request.method == "GET" else { return .notAllowed("use GET to watch changes", "GET") }
        let binary = request.binaryParameters
        let texts = binary.mapValues { String(decoding: $0, as: UTF8.self) }
        guard Set(binary.keys).isSubset(of: ["prefix", "key", "values", "from"]),
            (binary["prefix"] == nil) != (binary["key"] == nil),
            ["true", "false"].contains(texts["values"] ?? "false")
        else {
            return .text(
                .badRequest, "give prefix=PREFIX or key=KEY, and optionally values=true and from=TOKEN")
        }
        let position = request.fields[.lastEventID] ?? texts["from"]
        let token = position.flatMap(ChangeToken.init)
        guard token != nil || position == nil else {
            return .text(.badRequest, "from and Last-Event-ID take the token of an earlier event")
        }
        let (count, seat) = (streamCount.add(1, ordering: .relaxed).newValue, Seat(at: self))
        guard count <= Self.maximumStreamCount else {
            return Self.refusal(
                of: request, .serviceUnavailable,
                "this node already serves \(Self.maximumStreamCount) event streams, which is the limit")
        }
        let changes: CacheChanges
        do throws(GridCacheError) {
            let wantsValues = texts["values"] == "true"
            if let key = binary["key"] {
                changes = try await cache.changes(key: key, includingValues: wantsValues, after: token)
            } else {
                changes = try await cache.changes(
                    prefix: binary["prefix"] ?? [], includingValues: wantsValues, after: token)
            }
        } catch {
            return Self.refusal(of: request, error.status, "\(error)")
        }
        var response = HTTPResponse(.ok, contentType: "text/event-stream")
        response.stream = HTTPStream(filler: Array(":\n\n".utf8)) { buffer in
            await Self.write(changes, to: buffer)
            withExtendedLifetime(seat) {}
        }
        return response
    }

    /// Refuses a request; a browser's `EventSource` never reconnects after a status other than 200, so it gets a `retry` event, not a 503.
    private static func refusal(of request: HTTPRequest, _ status: HTTPResponse.Status, _ reason: String)
        -> HTTPResponse
    {
        guard status == .serviceUnavailable, request.fields[.accept] == "text/event-stream" else {
            return .text(status, reason)
        }
        let data = DocumentValue.map([.init("kind", .text("unavailable")), .init("reason", .text(reason))])
        let body = Array("retry: 2000\nevent: unavailable\ndata: \(data.jsonLine)\n\n".utf8)
        return HTTPResponse(.ok, contentType: "text/event-stream", body: body)
    }

    private static func write(_ changes: CacheChanges, to buffer: StreamBuffer) async {
        var (token, iterator) = (changes.startToken, changes.makeAsyncIterator())
        guard await buffer.write(event("ready", token, [])) else { return }
        do throws(GridCacheError) {
            while let change = try await iterator.next() {
                token = change.token
                var fields =
                    change.version.map { [field("key", change.key), .init("version", .text("\($0)"))] } ?? []
                if let value = change.value { fields.append(field("value", value)) }
                guard await buffer.write(event(change.kind.rawValue, token, fields)) else { return }
            }
        } catch {
            _ = await buffer.write(event("failure", token, [.init("reason", .text("\(error)"))]))
        }
    }

    private static func event(_ kind: String, _ token: ChangeToken, _ fields: [DocumentValue.Field])
        -> [UInt8]
    {
        let data = DocumentValue.map(
            [.init("kind", .text(kind))] + fields + [.init("token", .text("\(token)"))])
        return Array("id: \(token)\nevent: \(kind)\ndata: \(data.jsonLine)\n\n".utf8)
    }

    /// A JSON field for the bytes; invalid UTF-8 is percent-encoded and gets the name `NAME_percent_encoded`.
    private static func field(_ name: String, _ bytes: [UInt8]) -> DocumentValue.Field {
        String(validating: bytes, as: UTF8.self).map { .init(name, .text($0)) }
            ?? .init("\(name)_percent_encoded", .text(PercentCoding.segment(bytes)))
    }
}
