import GridIdentity
package import GridReplication

/// Turns the changes of one client's ``SentinelView`` into the events that Redis Sentinel publishes for them.
///
/// There is no election, so its events are missing. The payloads have Redis's full form, into which clients index unchecked.
package struct SentinelEvents: Sendable {
    private static let maximumDownCount = 256

    private var view: SentinelView
    /// The replicas and Sentinels that were reported down, whose return is `-sdown`.
    private var down: [NodeAddress] = []

    package init(after view: SentinelView) { self.view = view }

    /// Returns the events that lead to `next`.
    ///
    /// A view without a master has none, and neither has the first one with a master.
    package mutating func advance(to next: SentinelView) -> [ChannelMessage] {
        guard let master = next.master?.address else { return [] }
        let former = exchange(&view, with: next)
        guard let formerMaster = former.master, former != next else { return [] }
        var known = former.replicas
        var events: [(channel: String, payload: (_ name: String) -> String)] = []
        func report(_ channel: String, _ instance: String) {
            events.append((channel, { "\(instance) @ \($0) \(master.words)" }))
        }
        if formerMaster.address != master {
            let old = formerMaster.address.words
            if !next.candidates.contains(formerMaster.node) {
                events += [
                    ("+sdown", { "master \($0) \(old)" }), ("+odown", { "master \($0) \(old) #quorum 1/1" }),
                ]
            }
            events.append(("+switch-master", { "\($0) \(old) \(master.words)" }))
            // As in Redis, all replicas are new to the new master, and the former master is one of them even if it is down.
            let others = next.replicas.filter { $0.address != formerMaster.address }
            for replica in others + [formerMaster] { report("+slave", replica.asReplica) }
            down.removeAll { address in address == master || next.replicas.contains { $0.address == address }
            }
            known = known.filter { $0.address != master && !others.contains($0) } + others + [formerMaster]
        }
        for (channel, replica) in compare(known, next.replicas, "+slave") {
            report(channel, replica.asReplica)
        }
        for (channel, sentinel) in compare(former.sentinels, next.sentinels, "+sentinel") {
            report(channel, "sentinel \(ClusterTopology.id(of: sentinel.node)) \(sentinel.address.words)")
        }
        return next.names.flatMap { name in
            events.map {
                ChannelMessage(channel: Array($0.channel.utf8), content: Array($0.payload(name).utf8))
            }
        }
    }

    /// The channel for each instance that has gone or come.
    private mutating func compare(_ before: [ServingMember], _ after: [ServingMember], _ arrival: String)
        -> [(String, ServingMember)]
    {
        let (old, new) = (Set(before.map(\.address)), Set(after.map(\.address)))
        let gone = before.filter { !new.contains($0.address) }
        let come = after.filter { !old.contains($0.address) }.map {
            (down.contains($0.address) ? "-sdown" : arrival, $0)
        }
        down = (down.filter { !new.contains($0) } + gone.map(\.address)).suffix(Self.maximumDownCount)
        return gone.map { ("+sdown", $0) } + come
    }
}

extension NodeAddress {
    fileprivate var words: String { "\(host) \(port)" }
}

extension ServingMember {
    fileprivate var asReplica: String { "slave \(address) \(address.words)" }
}
