import GridDeterminism

extension Fault {
    /// The fault in words.
    package var summary: String {
        func names(_ indexes: [Int]) -> String {
            indexes.map(ClusterLayout.memberName).joined(separator: " ")
        }
        switch self {
        case .partition(let groups): return "partition " + groups.map(names).joined(separator: " | ")
        case .oneWayPartition(let from, let to):
            return "one-way partition from \(names(from)) to \(names(to))"
        case .flap(let flap):
            let (from, to) = (names(flap.sources), names(flap.targets))
            let way = flap.isOneWay ? "from \(from) to \(to)" : "between \(from) and \(to)"
            return "the link \(way) flaps: down for \(flap.downTime), up for \(flap.upTime)"
        case .heal: return "heal"
        case .crash(let members): return "crash \(names(members))"
        case .restart(let members): return "restart \(names(members))"
        case .pause(let members, let duration): return "pause \(names(members)) for \(duration)"
        case .suspend(let members, let duration, let byHypervisor):
            return "suspend the \(byHypervisor ? "virtual " : "")machine of \(names(members)) for \(duration)"
        case .leave(let members): return "\(names(members)) leaves"
        case .clockStep(let members, let milliseconds):
            return "the clock of \(names(members)) steps by \(milliseconds) ms"
        case .clockDrift(let members, let rate):
            return "the clock of \(names(members)) drifts by \(rate) ppm"
        case .clog(let members, let length):
            return "stall all traffic to and from \(names(members)) for \(length)"
        case .forgetConnections(let members):
            return "blackhole the connections of \(names(members))"
        case .restartUnchanged(let members): return "restart \(names(members)) with the previous epoch"
        case .exchangeAddresses(let one, let other): return "exchange the addresses of \(names([one, other]))"
        case .slow(let members, let step, let length):
            return "slow down \(names(members)) by \(step) per event for \(length)"
        case .memoryLimit(let members, let limit):
            return "limit the memory of \(names(members)) to \(limit) bytes"
        case .network: return "the network changes"
        }
    }
}
