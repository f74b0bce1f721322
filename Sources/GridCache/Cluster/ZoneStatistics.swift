internal import GridNode

/// What this member has exchanged with the members of one zone since it started.
///
/// Bytes are those of data messages after compression, without gossip and the overhead of TLS, TCP and QUIC.
public struct ZoneStatistics: Hashable, Sendable {
    /// The name of the zone; empty for members without one.
    public var name = ""
    /// Whether it is this member's zone.
    public var isLocal = false
    /// How many members it has.
    public var memberCount = 0
    /// The shortest round trip to a member there; `nil` until one is measured.
    public var roundTrip: Duration?
    /// Bytes sent to its members.
    public var sentByteCount: UInt64 = 0
    /// Bytes received from its members.
    public var receivedByteCount: UInt64 = 0
    /// Reads sent to its members, including hedges and retries.
    public var readCount: UInt64 = 0
    /// Writes sent to its members, including retries.
    public var writeCount: UInt64 = 0
}

extension ZoneStatistics {
    init(_ report: ZoneReport) {
        self.init(
            name: report.zone, isLocal: report.isLocal, memberCount: report.memberCount,
            roundTrip: report.roundTrip, sentByteCount: report.sentByteCount,
            receivedByteCount: report.receivedByteCount, readCount: report.readCount,
            writeCount: report.writeCount)
    }
}
