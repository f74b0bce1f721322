internal import GridIdentity
internal import GridMembership

extension GridCache {
    /// A membership change, as this member sees it.
    public struct MemberEvent: Hashable, Sendable {
        /// What happened to a member.
        @nonexhaustive
        public enum Kind: Hashable, Sendable {
            /// A new member joined.
            case joined
            /// A member does not answer; it still counts as a member.
            case suspected(Reason)
            /// A suspected member refuted the suspicion in time.
            case recovered
            /// A member failed, and others take over what it owned.
            case died(Reason)
            /// A member that had failed or left rejoined.
            case returned
            /// A member left gracefully.
            case left
            /// A new process has the name of the member, and takes its place.
            case replaced
            /// A member changed its address, zone or weight, or entered crash-loop quarantine.
            case updated
            /// A name conflict: another process, `claimant`, keeps claiming the member's name or address.
            ///
            /// It is ignored. Give it a name and an address of its own.
            case contested(claimant: String, address: String)
        }

        /// Why a member is suspected or declared dead.
        @nonexhaustive
        public enum Reason: Hashable, Sendable {
            /// It answers neither direct nor indirect probes.
            case silent
            /// Its machine refuses connections: the process has ended.
            case refusesConnections
            /// An asymmetric partition: it sends, but does not receive.
            case doesNotHear
            /// This member hears from no other, so it is probably partitioned itself.
            case cutOff
            /// Other members reported it.
            case reported
        }

        /// What happened.
        public let kind: Kind
        /// The name of the member that it happened to; it may be this one.
        public let memberName: String
        /// Where the member is reached, as `host:port`.
        public let address: String
        /// The failure domain of the member; empty for none.
        public let zone: String

        init(_ change: MemberChange) {
            let member = change.member
            memberName = member.id.name
            address = member.address.description
            zone = member.zone
            kind =
                switch change {
                case .joined: .joined
                case .suspected(_, let reason): .suspected(Reason(reason))
                case .refuted: .recovered
                case .died(_, let reason): .died(Reason(reason))
                case .returned: .returned
                case .left: .left
                case .replaced, .renewed: .replaced
                case .updated: .updated
                case .contested(_, let claimant):
                    .contested(claimant: claimant.id.name, address: claimant.address.description)
                }
        }
    }

    /// What changes among the members from now on, in order.
    ///
    ///     for await event in cache.memberEvents {
    ///         print(event.memberName, event.kind)
    ///     }
    ///
    /// Each access returns a new stream, which ends when the member shuts down. It buffers 1,024 events;
    /// a slow reader loses the oldest. Tasks that iterate over one stream divide its events among them.
    public var memberEvents: AsyncStream<MemberEvent> { eventFeed.stream() }
}

extension GridCache.MemberEvent.Reason {
    fileprivate init(_ reason: MemberChange.Reason) {
        self =
            switch reason {
            case .silent: .silent
            case .refused: .refusesConnections
            case .deaf: .doesNotHear
            case .cutOff: .cutOff
            case .reported: .reported
            }
    }
}
