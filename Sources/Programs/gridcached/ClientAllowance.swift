import GridAdmin
import GridConfiguration
import GridDriver
import GridIdentity
import GridRuntime

/// How many clients the descriptors of the process suffice for.
///
/// Every client uses one descriptor. Without this check, the node would report a `maxclients` that it cannot accept.
struct ClientAllowance: Hashable {
    let requestedClientCount: Int
    let reserve: DescriptorReserve
    /// The limit of the process before it was raised.
    let limitAtStart: Int
    /// The limit of the process now.
    let limit: Int

    /// Raises the limit of the process for so many clients, as far as the system permits.
    static func claim(clientCount: Int, beside reserve: DescriptorReserve) -> ClientAllowance {
        let before = DescriptorLimit.ofProcess()
        let limit = DescriptorLimit.raise(to: clientCount + reserve.count)
        return ClientAllowance(
            requestedClientCount: clientCount, reserve: reserve, limitAtStart: before.current,
            limit: limit.current)
    }

    /// How many clients can be served; `nil` when not even one.
    var clientCount: Int? {
        let free = limit - reserve.ownCount
        // The reserve for peers is a worst case, so it takes at most half of what is free.
        return free > 0 ? min(requestedClientCount, free - min(reserve.peerCount, free / 2)) : nil
    }

    /// The log events for a raised descriptor limit and a reduced client limit.
    var events: [LogEvent] {
        var events: [LogEvent] = []
        if limit > limitAtStart {
            events.append(
                LogEvent(.info, "process.descriptor_limit_raised").with("from", limitAtStart).with(
                    "to", limit))
        }
        if let clientCount, clientCount < requestedClientCount {
            events.append(
                LogEvent(.warn, "resp.max_clients_reduced").with("from", requestedClientCount)
                    .with("to", clientCount).with("descriptor_limit", limit)
                    .with("needed", requestedClientCount + reserve.count)
                    .with(
                        "remedy",
                        "raise the hard limit on open files ('ulimit -Hn', or LimitNOFILE= in systemd)"))
        }
        return events
    }
}

/// The process may not even have the descriptors that it needs without clients.
struct TooFewDescriptors: Error, CustomStringConvertible {
    let limit: Int
    let neededCount: Int

    var description: String {
        "the open file limit is \(limit), but the node needs \(neededCount) "
            + "descriptors plus one per client; raise the hard limit on open files ('ulimit -Hn', or "
            + "LimitNOFILE= in systemd)"
    }
}
