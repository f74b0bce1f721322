internal import GridDriver
internal import GridIdentity
internal import GridMembership

extension GridCache {
    /// A member of the cluster, as this member sees it.
    public struct Member: Hashable, Sendable {
        /// A member's state in this member's view.
        @nonexhaustive
        public enum State: String, Hashable, Sendable, CaseIterable {
            /// It answers.
            case alive
            /// It missed a probe and has some time left to refute the suspicion; it still counts as a member.
            case suspected
            /// It was declared dead; it rejoins when it answers again.
            case dead
            /// It left gracefully.
            case left
        }

        /// The name of the member, unique within the cluster.
        public let name: String
        /// Where the member is reached, as `host:port`.
        public let address: String
        /// The failure domain of the member; empty for none.
        public let zone: String
        /// How large a share of the keys it takes, relative to the others; 0 for a member that owns nothing.
        public let weight: Int
        /// The member's state in this member's view.
        public let state: State
        /// Whether it is in crash-loop quarantine and owns no slots until it has been stable for a while.
        public let isOnTrial: Bool
    }

    /// All known members including this one, sorted by name; dead and departed members are forgotten
    /// after a day.
    public var members: [Member] { host.overview.members.map(Member.init) }
}

extension GridCache.Member {
    fileprivate init(_ member: GridMembership.Member) {
        name = member.id.name
        address = member.address.description
        zone = member.zone
        weight = member.wantsNoSlots ? 0 : Int(member.weight)
        state =
            switch member.state {
            case .alive: .alive
            case .suspect: .suspected
            case .dead, .deaf: .dead
            case .left: .left
            }
        isOnTrial = member.isOnTrial
    }
}
