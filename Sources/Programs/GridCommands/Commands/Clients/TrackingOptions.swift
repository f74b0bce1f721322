/// What follows `CLIENT TRACKING ON`.
struct TrackingOptions {
    /// The limit exists because every change of a key is compared with all prefixes.
    private static let maximumPrefixCount = 64

    private var modes: Set<Tracking.Mode> = []
    private var wanted = Tracking()

    init(_ request: RESPRequest, _ client: ClientState) throws(CommandError) {
        var rest = 3..<max(3, request.count)
        while let index = rest.popFirst() {
            if let mode = Tracking.Mode(rawValue: request.text(at: index).lowercased()), mode != .everything {
                modes.insert(mode)
            } else if request.isKeyword("NOLOOP", at: index) {
                wanted.excludesOwnChanges = true
            } else if request.isKeyword("PREFIX", at: index), let next = rest.popFirst() {
                wanted.prefixes.append(request.bytes(at: next))
            } else if request.isKeyword("REDIRECT", at: index), let next = rest.popFirst() {
                guard wanted.redirection == nil else {
                    throw CommandError("ERR A client can only redirect to a single other client")
                }
                guard let id = request.integer(at: next) else { throw .notAnInteger }
                guard client.facilities.trackers[id] != nil else {
                    throw CommandError("ERR The client ID you want redirect to does not exist")
                }
                wanted.redirection = id
            } else {
                throw .syntax
            }
        }
    }

    /// Returns the settings that result from applying these options to `former`; the errors are those of Redis.
    func tracking(after former: Tracking) throws(CommandError) -> Tracking {
        let isBroadcast = modes.contains(.broadcast)
        guard isBroadcast || wanted.prefixes.isEmpty else {
            throw CommandError("ERR PREFIX option requires BCAST mode to be enabled")
        }
        guard modes.count <= 1 else {
            throw CommandError(
                isBroadcast
                    ? "ERR OPTIN and OPTOUT are not compatible with BCAST"
                    : "ERR You can't specify both OPTIN mode and OPTOUT mode")
        }
        var latest = wanted
        latest.mode = modes.first ?? .everything
        let isReversed = Set([former.mode, latest.mode]) == [.optIn, .optOut]
        guard former.mode == nil || (former.mode == .broadcast) == isBroadcast && !isReversed else {
            let subject = isBroadcast || former.mode == .broadcast ? "BCAST mode on/off" : "OPTIN/OPTOUT mode"
            throw CommandError(
                "ERR You can't switch \(subject) before disabling tracking for this client, and then re-enabling it with a different mode."
            )
        }
        if isBroadcast { latest.prefixes = try prefixes(addedTo: former.prefixes) }
        return latest
    }

    private func prefixes(addedTo former: [[UInt8]]) throws(CommandError) -> [[UInt8]] {
        var prefixes = former
        for prefix in wanted.prefixes.isEmpty ? [[]] : wanted.prefixes where !prefixes.contains(prefix) {
            guard prefixes.count < Self.maximumPrefixCount else {
                throw CommandError("ERR a client can track at most \(Self.maximumPrefixCount) prefixes")
            }
            if let other = prefixes.first(where: { $0.starts(with: prefix) || prefix.starts(with: $0) }) {
                let isExisting = former.contains(other)
                let texts = (isExisting ? [prefix, other] : [other, prefix]).map {
                    String(decoding: $0, as: UTF8.self)
                }
                let kind = isExisting ? "an existing" : "another provided"
                throw CommandError(
                    "ERR Prefix '\(texts[0])' overlaps with \(kind) prefix '\(texts[1])'. Prefixes for a single client must not overlap."
                )
            }
            prefixes.append(prefix)
        }
        return prefixes
    }
}
