private import GridIdentity

// LATENCY, with the one event `command`, and MONITOR.
extension CommandTable {
    static func tellLatestLatency(_ request: RESPRequest, _ client: inout ClientState) -> CommandOutcome {
        let (samples, longest) = client.facilities.latencies.history
        client.reply.beginArray(count: samples.isEmpty ? 0 : 1)
        guard let latest = samples.last else { return .replied }
        client.reply.beginArray(count: 4)
        client.reply.writeBulk("command")
        client.reply.writeInteger(latest.second)
        client.reply.writeInteger(latest.milliseconds)
        client.reply.writeInteger(longest)
        return .replied
    }

    /// `LATENCY HISTORY event`.
    static func tellLatencies(_ request: RESPRequest, _ client: inout ClientState) -> CommandOutcome {
        let isKnown = request.isKeyword("COMMAND", at: 2)
        let samples = isKnown ? client.facilities.latencies.history.samples : []
        client.reply.beginArray(count: samples.count)
        for sample in samples {
            client.reply.beginArray(count: 2)
            client.reply.writeInteger(sample.second)
            client.reply.writeInteger(sample.milliseconds)
        }
        return .replied
    }

    /// `LATENCY RESET [event …]`: replies with the number of events that were reset.
    static func forgetLatencies(_ request: RESPRequest, _ client: inout ClientState) -> CommandOutcome {
        let isNamed =
            request.count == 2 || (2..<request.count).contains { request.isKeyword("COMMAND", at: $0) }
        client.reply.writeInteger(isNamed && client.facilities.latencies.removeAll() ? 1 : 0)
        return .replied
    }

    static func monitor(_ request: RESPRequest, _ client: inout ClientState) -> CommandOutcome {
        client.reply.writeOkay()
        return .monitor
    }

    /// `ROLE`: the node reports itself as a master without replicas, except on its replica port and to the Sentinel clients of other nodes.
    static func tellRole(_ request: RESPRequest, _ client: inout ClientState) -> CommandOutcome {
        if let master = client.reportedMaster {
            client.reply.beginArray(count: 5)
            client.reply.writeBulk("slave")
            client.reply.writeBulk(master.host)
            client.reply.writeInteger(Int64(master.port))
            client.reply.writeBulk("connected")
            client.reply.writeInteger(0)
            return .replied
        }
        client.reply.beginArray(count: 3)
        client.reply.writeBulk("master")
        client.reply.writeInteger(0)
        client.reply.beginArray(count: 0)
        return .replied
    }
}
