// CLIENT TRACKING and what belongs to it; see ``Tracking``.
extension CommandTable {
    /// `CLIENT TRACKING ON | OFF [REDIRECT id] [BCAST] [PREFIX prefix …] [OPTIN] [OPTOUT] [NOLOOP]`.
    static func clientTracking(
        _ request: RESPRequest, _ client: inout ClientState
    ) throws(CommandError) -> CommandOutcome {
        let options = try TrackingOptions(request, client)
        if request.isKeyword("ON", at: 2) {
            client.tracking = try options.tracking(after: client.tracking)
        } else if request.isKeyword("OFF", at: 2) {
            client.tracking = Tracking()
        } else {
            throw .syntax
        }
        return .administer(.changeTracking)
    }

    /// `CLIENT CACHING YES | NO`: overrides the tracking mode for the next command.
    static func clientCaching(
        _ request: RESPRequest, _ client: inout ClientState
    ) throws(CommandError) -> CommandOutcome {
        guard client.tracking.mode == .optIn || client.tracking.mode == .optOut else {
            throw CommandError(
                "ERR CLIENT CACHING can be called only when the client is in tracking mode with OPTIN or OPTOUT mode "
                    + "enabled")
        }
        let isOptIn = client.tracking.mode == .optIn
        guard request.isKeyword(isOptIn ? "YES" : "NO", at: 2) else {
            guard request.isKeyword(isOptIn ? "NO" : "YES", at: 2) else { throw .syntax }
            throw CommandError(
                isOptIn
                    ? "ERR CLIENT CACHING NO is only valid when tracking is enabled in OPTOUT mode."
                    : "ERR CLIENT CACHING YES is only valid when tracking is enabled in OPTIN mode.")
        }
        client.tracking.exception = client.transaction.isExecuting ? .current : .next
        client.reply.writeOkay()
        return .replied
    }

    /// `CLIENT GETREDIR`.
    static func clientGetRedirection(
        _ request: RESPRequest, _ client: inout ClientState
    ) -> CommandOutcome {
        client.reply.writeInteger(client.tracking.toldConnection)
        return .replied
    }

    static func clientTrackingInfo(_ request: RESPRequest, _ client: inout ClientState) -> CommandOutcome {
        let isBroken = client.tracking.redirection.map { client.facilities.trackers[$0] == nil } ?? false
        let flags = client.tracking.flags + (isBroken ? ["broken_redirect"] : [])
        client.reply.beginMap(count: 3)
        client.reply.writeBulk("flags")
        client.reply.beginSet(count: flags.count)
        for flag in flags { client.reply.writeBulk(flag) }
        client.reply.writeBulk("redirect")
        client.reply.writeInteger(client.tracking.toldConnection)
        client.reply.writeBulk("prefixes")
        client.reply.beginArray(count: client.tracking.prefixes.count)
        for prefix in client.tracking.prefixes { client.reply.writeBulk(prefix) }
        return .replied
    }
}
