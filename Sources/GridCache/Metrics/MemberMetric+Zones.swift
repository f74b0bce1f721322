extension MemberMetric {
    /// The metrics by zone, which have no series while all members are in one zone.
    static let zones = [
        byZone(.gauge, "gridcache_zone_members", "Members in a zone.") { .count($0.memberCount) },
        byZone(
            .gauge, "gridcache_zone_round_trip_seconds",
            "Shortest round trip from this node to a member of a zone."
        ) { $0.roundTrip.map(MetricValue.seconds) },
        byZone(
            .counter, "gridcache_zone_sent_bytes_total",
            "Bytes sent to the members of a zone, after compression, without gossip and transport overhead."
        ) { .count($0.sentByteCount) },
        byZone(
            .counter, "gridcache_zone_received_bytes_total",
            "Bytes received from the members of a zone, counted in the same way."
        ) { .count($0.receivedByteCount) },
        byZone(
            .counter, "gridcache_zone_reads_total",
            "Reads sent to the members of a zone, including hedges and retries."
        ) { .count($0.readCount) },
        byZone(
            .counter, "gridcache_zone_writes_total",
            "Writes sent to the members of a zone, including retries."
        ) { .count($0.writeCount) },
    ]

    /// The label is not `zone`, which service discovery often gives to the scraped node itself.
    private static func byZone(
        _ kind: MetricKind, _ name: String, _ help: String,
        _ value: @escaping @Sendable (ZoneStatistics) -> MetricValue?
    ) -> MemberMetric {
        MemberMetric(kind, name, help, labels: ["peer_zone", "cross_zone"]) { snapshot in
            snapshot.cache.zones.compactMap { zone in
                value(zone).map {
                    MetricSample(
                        labels: [("peer_zone", zone.name), ("cross_zone", "\(!zone.isLocal)")], value: $0)
                }
            }
        }
    }
}
