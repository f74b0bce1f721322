import GridCommandLine

/// A server's counts of the events that can make a scan silently miss keys.
struct SourceDisruptions {
    private let name: String
    /// Calls of `SWAPDB`; 0 if the server does not report them.
    private var swapCount = 0
    /// For GridCache: members that are dead now; the others answer for their slots, with or without the keys.
    private var deadCount = 0
    /// For GridCache: how often a member has failed so far.
    private var failureCount = 0
    /// For GridCache: its `replica_count`.
    private var replicaCount = 1

    init(of connection: RedisConnection) throws(CommandProblem) {
        name = connection.name
        guard try connection.isGridCache() else {
            // Such as `calls=2,usec=9`.
            let swaps = try connection.facts(of: "commandstats")?["cmdstat_swapdb"]
            swapCount = swaps?.split { !$0.isNumber }.first.flatMap { Int($0) } ?? 0
            return
        }
        guard let facts = try connection.facts(of: "gridcache") else {
            throw CommandProblem(
                message: "cannot tell whether all members of \(name) are up; allow the user INFO")
        }
        deadCount = facts.count { key, value in
            // Such as `member0:name=a,epoch=1,address=10.0.0.1:7946,state=dead,zone=,weight=1,trial=0`.
            let fields = value.split(separator: ",")
            return key.hasPrefix("member") && !fields.contains("weight=0")
                && fields.contains { $0 == "state=dead" || $0 == "state=deaf" }
        }
        failureCount = facts["member_failures"].flatMap { Int($0) } ?? 0
        replicaCount = facts["replica_count"].flatMap { Int($0) } ?? 1
    }

    /// Throws if a scan that began at `earlier`, and has ended now, may have missed keys.
    func requireNone(since earlier: SourceDisruptions) throws(CommandProblem) {
        guard swapCount <= earlier.swapCount else {
            throw CommandProblem(
                message: "\(name) has swapped databases during the import; empty the target and import again")
        }
        let absentCount = max(deadCount, earlier.deadCount + failureCount - earlier.failureCount)
        guard absentCount < replicaCount else {
            throw CommandProblem(
                message:
                    "\(absentCount) of the source's members were dead during the import, so keys that only "
                    + "they hold may be missing; import again when they are back, or ignore this if they are gone for good"
            )
        }
    }
}
