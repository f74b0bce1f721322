import GridCache
import GridDeterminism
import GridDocument
import GridDriver
import GridIdentity
import GridMembership
import GridMonitoring
import GridNode
import GridReplication
import GridRuntime

/// The response of `/v1/load`: the figures of each live member, their sums, and the round trips between zones.
struct LoadReport {
    /// One live member.
    struct Row {
        let node: NodeID
        let zone: String
        /// `nil` when the member has not answered.
        var answer: MemberAnswer?
        var answeredAt = WallTime(milliseconds: 0)

        var load: MemberLoad? { if case .load(let load) = answer { load } else { nil } }
    }

    /// The timeout for the members' answers, independent of `read_timeout`.
    private static let timeout = Duration.seconds(2)

    var rows: [Row]
    let replicas: ReplicaCensus
    /// When the members were asked.
    let askedAt: WallTime

    var document: DocumentValue {
        .map([
            .init("now_ms", .number(askedAt.milliseconds)),
            .init("total", .map(Self.sums(of: rows.compactMap(\.load)))),
            .init("members", .list(rows.map(document))),
            .init("round_trips", .list(roundTrips)),
            .init("sync", sync.document),
            .init(
                "duration_bounds_seconds",
                .list(
                    FamilyCounts.boundsInMicroseconds.map { .literal(Duration.microseconds($0).secondsText) })
            ),
        ])
    }

    var sync: SyncReport { SyncReport(rows: rows, replicas: replicas) }

    /// From each zone to each zone, the shortest that a member has measured.
    private var roundTrips: [DocumentValue] {
        Dictionary(grouping: rows, by: \.zone).sorted { $0.key < $1.key }.flatMap { source, rows in
            let measured = rows.flatMap { $0.load?.roundTrips ?? [] }.map { ($0.zone, $0.duration) }
            return Dictionary(measured, uniquingKeysWith: min).sorted { $0.key < $1.key }.map {
                DocumentValue.map([
                    .init("from", .text(source)), .init("to", .text($0.key)),
                    .init("seconds", .literal($0.value.secondsText)),
                ])
            }
        }
    }

    private func document(of row: Row) -> DocumentValue {
        let status = row.load != nil ? "answered" : "silent"
        let head: [DocumentValue.Field] = [
            .init("name", .text(row.node.name)), .init("epoch", .text("\(row.node.epoch)")),
            .init("zone", .text(row.zone)), .init("status", .text(status)),
        ]
        guard let load = row.load else { return .map(head) }
        let room: [DocumentValue.Field] = [
            .init("can_take_over", .boolean(!load.health.syncStatus.lacksRoom)),
            .init("is_address_wrong", .boolean(load.health.syncStatus.isAddressWrong)),
        ]
        let program = load.health.program.map { fields(of: $0, answeredAt: row.answeredAt) }
        return .map(head + Self.sums(of: [load]) + room + (program ?? []))
    }

    private func fields(of program: MemberHealth.Program, answeredAt: WallTime) -> [DocumentValue.Field] {
        // The member read its clock between the request and the answer, so its offset is at least the distance from that interval.
        let time = Int64(clamping: program.wallMilliseconds)
        let nearest = min(max(time, Int64(askedAt.milliseconds)), Int64(answeredAt.milliseconds))
        let expiry = program.certificateExpiryInMilliseconds
        return [
            .init("version", .text(program.version)), .init("clock_offset_ms", .number(time - nearest)),
            .init("estimated_leave_seconds", .number(program.leaveSeconds)),
            .init("leave_limit_seconds", .number(program.leaveLimitInSeconds)),
            .init("certificate_expires_at_ms", expiry == 0 ? .literal("null") : .number(expiry)),
            .init("is_snapshot_failing", .boolean(program.isSnapshotFailing)),
            .init("command_errors", .number(program.errorCount)),
            .init("command_durations", .list(program.durationCounts.map { .number($0) })),
            .init("settings", .map(program.settings.map { .init($0.name, .text($0.value)) })),
        ]
    }

    /// The summed figures, under the names that `/v1/stats` uses.
    private static func sums(of loads: [MemberLoad]) -> [DocumentValue.Field] {
        func sum(_ name: String, _ figure: (MemberLoad) -> UInt64) -> DocumentValue.Field {
            DocumentValue.Field(name, .number(loads.reduce(UInt64.zero) { $0 &+ figure($1) }))
        }
        return [
            sum("entries", \.entryCount), sum("memory_used_bytes", \.memoryByteCount),
            sum("memory_limit_bytes", \.memoryLimitInBytes), sum("hits", \.hitCount),
            sum("misses", \.missCount), sum("accepted_writes", \.acceptedWriteCount),
            sum("evictions", \.evictionCount),
        ]
    }
}

extension LoadReport {
    /// Asks all members concurrently, so that unresponsive ones cost only one timeout in total.
    init(of cache: GridCache) async {
        let host = cache.host
        let live = host.overview.members.filter { $0.state == .alive || $0.state == .suspect }
        self.init(
            rows: live.map { Row(node: $0.id, zone: $0.zone) }, replicas: ReplicaCensus(of: cache),
            askedAt: SystemClock().wall)
        let (answers, answered) = AsyncStream.makeStream(of: (Int, MemberAnswer?).self)
        for (index, member) in live.enumerated() {
            // Read this node's figures directly, because a node that is not serving yet cannot send requests.
            guard !member.id.name.hasSameBytes(as: cache.memberName) else {
                answered.yield((index, .load(host.replica.load)))
                continue
            }
            host.perform(.member(member.id, .load)) { result in
                let answer: MemberAnswer? = if case .success(let found) = result { found.answer } else { nil }
                answered.yield((index, answer))
            }
        }
        let cancel = host.schedule(after: Self.timeout) { answered.finish() }
        for await (index, answer) in answers.prefix(live.count) {
            (rows[index].answer, rows[index].answeredAt) = (answer, SystemClock().wall)
        }
        cancel()
    }
}
