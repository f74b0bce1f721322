import GridCache
import GridDocument
import GridIdentity

/// The entries, each at `/v1/keys/KEY`, by the methods and preconditions of HTTP.
///
/// Source: RFC 9110, sections 9.3 and 13.1.
struct KeyRoute {
    private static let parameters = ["PUT": ["ttl", "tags", "concern"], "DELETE": ["concern"]]
    private static let concerns: [String: WriteConcern] = [
        "local": .local, "one": .one, "quorum": .quorum, "all": .all,
    ]

    let cache: GridCache

    func response(to request: HTTPRequest, encodedKey: Substring) async -> HTTPResponse {
        guard let key = PercentCoding.bytes(encodedKey), !encodedKey.contains("/") else {
            return .text(.badRequest, "the key is not percent-encoded: '/' is %2F, and '%' is %25")
        }
        // Reject unknown parameters, so that a mistyped `ttl` does not store an entry that never expires.
        if let name = request.parameters.keys.first(where: {
            Self.parameters[request.method]?.contains($0) != true
        }) {
            return .text(
                .badRequest,
                "unknown parameter '\(name)' for \(request.method); PUT takes ttl, such as ttl=60s, tags and "
                    + "concern, and DELETE takes concern")
        }
        let concern = request.parameters["concern"].flatMap { Self.concerns[$0.lowercased()] }
        guard concern != nil || request.parameters["concern"] == nil else {
            return .text(.badRequest, "concern takes local, one, quorum or all")
        }
        do throws(GridCacheError) {
            return switch request.method {
            case "GET", "HEAD": try await read(key, request)
            case "PUT": try await store(key, request, concern)
            case "DELETE": try await delete(key, request, concern)
            default: .notAllowed("use GET, HEAD, PUT or DELETE on a key", "GET, HEAD, PUT, DELETE")
            }
        } catch {
            return .text(error.status, "\(error)")
        }
    }

    private func read(_ key: [UInt8], _ request: HTTPRequest) async throws(GridCacheError) -> HTTPResponse {
        guard let entry = try await cache.entry(key) else { return .text(.notFound, "key not found") }
        let tag = Self.tag(of: entry.version)
        let isKnown = request.fields[.ifNoneMatch].map { $0 == "*" || $0.contains(tag) } ?? false
        let response =
            isKnown
            ? HTTPResponse(.notModified)
            : HTTPResponse(.ok, contentType: "application/octet-stream", body: entry.value)
        let timeToLive = entry.timeToLive.map { ScalarSpelling.duration($0) } ?? "none"
        return response.with("ETag", tag).with("GridCache-TTL", timeToLive)
    }

    private func store(_ key: [UInt8], _ request: HTTPRequest, _ concern: WriteConcern?)
        async throws(GridCacheError) -> HTTPResponse
    {
        let expiry: Expiry
        switch request.parameters["ttl"] {
        case nil: expiry = .standard
        case "none": expiry = .never
        case let text?:
            let range = Duration.milliseconds(1)...(.seconds(10 * 365 * 86_400))
            guard case .success(let duration) = ScalarParser.duration(text, in: range) else {
                return .text(
                    .badRequest, "ttl takes a duration with a unit, such as 200ms, 60s or 1h, or 'none'")
            }
            expiry = .after(duration)
        }
        let condition: GridCache.StoreCondition
        switch Precondition(request) {
        case .none: condition = .always
        case .absent: condition = .ifAbsent
        case .present: condition = .ifPresent
        case .version(let version): condition = .ifVersion(version)
        case .unknown: return .unknownPrecondition
        }
        let tags = request.parameters["tags"]?.split(separator: ",", omittingEmptySubsequences: false).map(
            String.init)
        return .stored(
            try await cache.store(
                key, request.body, tags: tags ?? [], if: condition, expiring: expiry, concern: concern))
    }

    private func delete(_ key: [UInt8], _ request: HTTPRequest, _ concern: WriteConcern?)
        async throws(GridCacheError) -> HTTPResponse
    {
        switch Precondition(request) {
        case .none: .stored(try await cache.delete(key, concern: concern))
        case .present: .stored(try await cache.deleteIfPresent(key, concern: concern))
        case .version(let version): .stored(try await cache.delete(key, ifVersion: version, concern: concern))
        case .absent, .unknown: .unknownPrecondition
        }
    }

    fileprivate static func tag(of version: EntryVersion) -> String { "\"\(version)\"" }
}

/// Under which condition an entry is to be changed.
private enum Precondition {
    case none
    /// There is no value: `If-None-Match: *`.
    case absent
    /// There is a value: `If-Match: *`.
    case present
    /// The value is still this one: `If-Match: "VERSION"`.
    case version(EntryVersion)
    /// A precondition that this server does not support.
    case unknown

    init(_ request: HTTPRequest) {
        switch (request.fields[.ifMatch], request.fields[.ifNoneMatch]) {
        case (nil, nil): self = .none
        case (nil, "*"): self = .absent
        case ("*", nil): self = .present
        case (let tag?, nil) where tag.hasPrefix("\"") && tag.hasSuffix("\"") && tag.count > 2:
            self = EntryVersion(String(tag.dropFirst().dropLast())).map(Precondition.version) ?? .unknown
        default: self = .unknown
        }
    }
}

extension HTTPResponse {
    /// The response to a change: 204 with the new version, or 412 if `version` is `nil` because the precondition failed.
    fileprivate static func stored(_ version: EntryVersion?) -> HTTPResponse {
        guard let version else {
            return .text(.preconditionFailed, "precondition failed; nothing was changed")
        }
        return HTTPResponse(.noContent).with("ETag", KeyRoute.tag(of: version))
    }

    fileprivate static var unknownPrecondition: HTTPResponse {
        .text(
            .badRequest,
            "unsupported precondition; use If-Match with * or one ETag from this cluster, or "
                + "If-None-Match: * with PUT"
        )
    }
}

extension GridCacheError {
    /// The HTTP status for this error: 4xx if the client caused it, and 5xx if the state of the cluster did.
    var status: HTTPResponse.Status {
        switch self {
        case .invalidKey, .notText, .notAnInteger, .integerOverflow, .undecodable, .invalidTags, .notAString:
            .badRequest
        case .valueTooLarge: .contentTooLarge
        case .outOfMemory: .insufficientStorage
        case .timedOut, .loadTimedOut: .gatewayTimeout
        case .ownersUnreachable, .stalenessUnproven, .outdated, .clockTooFarAhead, .overloaded, .notReady,
            .shutDown, .loadFailed, .recursiveLoad, .concurrentIteration, .cancelled, .degraded,
            .invalidOptions, .cannotListen, .contended, .tooManyWatchers, .snapshotFailed, .tooManyKeys:
            .serviceUnavailable
        }
    }
}
