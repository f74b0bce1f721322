/// Parameters that suit a kind of network.
package enum MembershipProfile: String, Hashable, Sendable, CaseIterable {
    /// One data centre: the default.
    case lan
    /// Members in several regions, with round trips of up to a few hundred milliseconds.
    case wan
    /// One machine, or one rack: fast answers, few members.
    case local
    /// One data centre, with fast failure detection at the risk that a member is declared dead after a short pause.
    case fast

    /// The default for how long a read may take; it has room for five round trips, and for a silent owner.
    package var readTimeout: Duration { self == .wan ? .seconds(1) : .milliseconds(500) }

    /// The default timeout of a write, which may have to wait for a silent primary twice.
    package var writeTimeout: Duration { readTimeout * 2 }

    package var configuration: MembershipConfiguration {
        var configuration = MembershipConfiguration()
        switch self {
        case .lan:
            break
        case .wan:
            configuration.probeInterval = .seconds(3)
            configuration.minimumProbeTimeout = .milliseconds(300)
            configuration.failureTimeout = .seconds(3)
            configuration.suspicionTimeout = .seconds(6)
            configuration.refusalTimeout = .seconds(1)
            configuration.gossipInterval = .milliseconds(500)
            configuration.gossipFanout = 4
            configuration.comparisonInterval = .seconds(3)
            configuration.founderGracePeriod = .seconds(8)
            configuration.reconnectInterval = .seconds(5)
            configuration.maximumReconnectInterval = .seconds(15)
            configuration.holdDown = .seconds(60)
        case .local:
            configuration.minimumProbeTimeout = .milliseconds(50)
            configuration.failureTimeout = .milliseconds(500)
            configuration.suspicionTimeout = .seconds(1)
            configuration.refusalTimeout = .milliseconds(100)
            configuration.gossipInterval = .milliseconds(100)
        case .fast:
            configuration.probeInterval = .milliseconds(250)
            configuration.minimumProbeTimeout = .milliseconds(50)
            configuration.failureTimeout = .milliseconds(250)
            configuration.suspicionTimeout = .milliseconds(700)
            configuration.refusalTimeout = .milliseconds(150)
            configuration.gossipInterval = .milliseconds(50)
            configuration.comparisonInterval = .milliseconds(500)
        }
        return configuration
    }
}
