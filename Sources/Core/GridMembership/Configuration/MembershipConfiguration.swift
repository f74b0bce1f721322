/// The parameters of the membership protocol.
///
/// The initial values are those of ``MembershipProfile/lan``. Set what you need, then ``validate()`` the whole value
/// once.
package struct MembershipConfiguration: Hashable, Sendable {
    /// How often a node probes one other member; the interval should be at least three round trips.
    package var probeInterval: Duration = .seconds(1)
    /// How long a whole probe takes at most before its target is suspected; after half of it, other members are asked
    /// to try.
    package var failureTimeout: Duration = .seconds(1)
    /// How long a probe waits for a direct answer at least, however fast the target usually answers.
    package var minimumProbeTimeout: Duration = .milliseconds(100)
    /// How many helpers are asked to probe a member that does not answer directly.
    package var indirectProbeCount = 3

    /// How long a suspected member has to refute at least, in a cluster of up to ten; see
    /// ``suspicionTimeout(liveMemberCount:accusers:)``.
    ///
    /// A member that is silent for a shorter time is not declared dead.
    package var suspicionTimeout: Duration = .milliseconds(1_500)
    /// The factor by which the suspicion timeout is longer when no other observer confirms the suspicion.
    package var unconfirmedSuspicionFactor = 3
    /// How long a suspected member has to refute when its host has refused or reset the connections of three observers.
    package var refusalTimeout: Duration = .milliseconds(200)

    /// The interval between gossip rounds while there are updates to spread.
    package var gossipInterval: Duration = .milliseconds(200)
    /// How many members receive gossip in each round.
    package var gossipFanout = 3
    /// Scales how many times one update is gossiped; see ``transmissionLimit(liveMemberCount:)``.
    package var transmissionMultiplier = 3
    /// The maximum number of members with an update waiting to be gossiped; push-pull exchanges repair what is dropped.
    package var maximumRumorCount = 512
    /// The size up to which updates are piggybacked on a message; one update always fits, and push-pull messages may be larger.
    package var maximumMessageByteCount = 1_400

    /// The minimum interval between the push-pull exchanges that a node starts because its view differs from a peer's.
    package var comparisonInterval: Duration = .seconds(1)
    /// How long the first attempt to join waits for an answer; later attempts wait longer.
    package var joinRetryInterval: Duration = .seconds(1)
    /// After how long without an answer from any seed a node considers itself the first one.
    package var founderGracePeriod: Duration = .seconds(3)
    /// Whether the node may be returning to a cluster that knows its address, and so waits for a call if it has no seeds.
    package var mayBeCalled = false
    /// How soon dead members and missing seeds are contacted again; doubles up to
    /// ``maximumReconnectInterval``.
    package var reconnectInterval: Duration = .seconds(2)
    /// The longest pause between contacts of dead members and missing seeds.
    package var maximumReconnectInterval: Duration = .seconds(10)
    /// How long a dead member is remembered and contacted; afterwards only its address is, while it is among the last 32.
    package var deadMemberRetention: Duration = .seconds(24 * 60 * 60)

    /// How long the probes of a flapping node must succeed before it rejoins; doubles with each hold-down, up to
    /// ``maximumHoldDown``.
    package var holdDown: Duration = .seconds(30)
    package var maximumHoldDown: Duration = .seconds(600)

    /// How many members are known at most, the dead ones included.
    package var maximumMemberCount = 4_096
    /// Whether the node tracks its local health, waits for independent observers, and notifies suspected members first.
    ///
    /// With `false` the protocol is plain SWIM, which serves to measure the benefit of these extensions.
    package var isLifeguardEnabled = true

    package init() {}

    /// Checks all settings together.
    ///
    /// - Throws: ``InvalidMembershipConfiguration`` with everything that is wrong.
    package func validate() throws(InvalidMembershipConfiguration) {
        let problems = problems
        guard problems.isEmpty else { throw InvalidMembershipConfiguration(problems: problems) }
    }
}

/// Why a ``MembershipConfiguration`` cannot be used.
package struct InvalidMembershipConfiguration: Error, Hashable, Sendable {
    /// One thing that is wrong.
    package enum Problem: Hashable, Sendable {
        /// The setting must be greater than zero.
        case notPositive(setting: String)
        /// The setting must be at least `minimum`.
        case tooSmall(setting: String, value: Int, minimum: Int)
        /// The setting must be at most `maximum`.
        case tooLarge(setting: String, value: Int, maximum: Int)
        /// The first setting must not exceed the second.
        case exceeds(setting: String, limit: String)
    }

    package let problems: [Problem]
}

extension MembershipConfiguration {
    /// How long a probe waits for a direct answer: three times the usual upper bound of the round trip, within limits.
    package func directTimeout(for roundTrip: RoundTripEstimate) -> Duration {
        let longest = failureTimeout / 2
        guard isLifeguardEnabled, roundTrip.isKnown else { return longest }
        return min(max(minimumProbeTimeout, roundTrip.bound * 3), longest)
    }

    /// Everything that is wrong, in the order of the settings.
    private var problems: [InvalidMembershipConfiguration.Problem] {
        var problems: [InvalidMembershipConfiguration.Problem] = []
        for (setting, duration) in durations where duration <= .zero {
            problems.append(.notPositive(setting: setting))
        }
        for (setting, value, range) in counts {
            if value < range.lowerBound {
                problems.append(.tooSmall(setting: setting, value: value, minimum: range.lowerBound))
            }
            if value > range.upperBound {
                problems.append(.tooLarge(setting: setting, value: value, maximum: range.upperBound))
            }
        }
        for (setting, value, limit, maximum) in orders where value > maximum {
            problems.append(.exceeds(setting: setting, limit: limit))
        }
        return problems
    }

    private var durations: [(String, Duration)] {
        [
            ("probeInterval", probeInterval), ("failureTimeout", failureTimeout),
            ("minimumProbeTimeout", minimumProbeTimeout),
            ("suspicionTimeout", suspicionTimeout), ("refusalTimeout", refusalTimeout),
            ("gossipInterval", gossipInterval), ("comparisonInterval", comparisonInterval),
            ("joinRetryInterval", joinRetryInterval), ("founderGracePeriod", founderGracePeriod),
            ("reconnectInterval", reconnectInterval), ("deadMemberRetention", deadMemberRetention),
            ("holdDown", holdDown),
        ]
    }

    private var counts: [(String, Int, ClosedRange<Int>)] {
        [
            ("indirectProbeCount", indirectProbeCount, 1...16),
            ("unconfirmedSuspicionFactor", unconfirmedSuspicionFactor, 1...16),
            ("gossipFanout", gossipFanout, 1...16),
            ("transmissionMultiplier", transmissionMultiplier, 1...16),
            ("maximumRumorCount", maximumRumorCount, 1...65_536),
            ("maximumMessageByteCount", maximumMessageByteCount, 512...65_536),
            ("maximumMemberCount", maximumMemberCount, 1...16_384),
        ]
    }

    /// The settings that must not exceed another setting, each with that limit.
    private var orders: [(String, Duration, String, Duration)] {
        [
            ("failureTimeout", failureTimeout, "probeInterval", probeInterval),
            ("minimumProbeTimeout", minimumProbeTimeout, "failureTimeout", failureTimeout),
            (
                "reconnectInterval", reconnectInterval, "maximumReconnectInterval", maximumReconnectInterval
            ),
            ("holdDown", holdDown, "maximumHoldDown", maximumHoldDown),
        ]
    }
}
