private import GridCollections
package import GridIdentity
package import GridWire

/// What a member tells another one about its service of Redis clients, whenever that changes.
///
/// On the wire it is the sender as a node; the number in 64 bits; a byte of flags (1 starts over, 2 asks for all, 4 is ready, 8
/// is draining, 16 an address follows, 32 is always set, 64 hands over, 128 is complete); the address; the Sentinel port and
/// the replica port in 16 bits each; a count; and for each subscriber count its kind in 8 bits, its name as bytes, and the count.
/// There follow the data port in 16 bits, the failover count in 32 bits, a count, and each ``MasterAssignment``.
/// After those may follow the ``Seniority``: the rank in 32 bits, and a byte that is 1 if a slot map is in use.
package struct ClientReport: Hashable, Sendable {
    package struct Status: Hashable, Sendable {
        /// Where clients reach it; `nil` with a Unix socket only.
        package var address: NodeAddress?
        /// Its further ports at the same host; 0 for one that it does not have.
        package var sentinelPort: UInt16 = 0
        package var replicaPort: UInt16 = 0
        /// The port that is named to Sentinel clients instead of that of the address.
        package var dataPort: UInt16 = 0
        package var isReady = false
        /// Whether it is about to leave, and sends its clients away.
        package var isDraining = false
        /// Whether it is closing the connections of Sentinel clients, which must not learn of their next master yet.
        package var isHandingOver = false
        /// How often its Sentinel port was asked for a failover.
        package var failoverCount: UInt32 = 0
        /// `nil` unless it serves cluster clients, and from 0.5.0.
        package var seniority: Seniority?

        package init() {}
    }

    /// For how long a member has been in the slot maps of cluster clients.
    package struct Seniority: Hashable, Sendable {
        package static let unranked = UInt32.max

        /// A slot map that has this member also has those of a lower or equal rank.
        package var rank = Self.unranked
        /// Whether any member is known to have given a client a slot map.
        package var isMapInUse = false

        package init() {}
    }

    /// How many of its clients subscribe to something now.
    package struct SubscriberCount: Hashable, Sendable {
        /// 0 for a channel, 1 for a pattern and 2 for a shard channel.
        package let kind: UInt8
        package let name: [UInt8]
        package let count: Int

        package init(kind: UInt8, name: [UInt8], count: Int) {
            (self.kind, self.name, self.count) = (kind, name, count)
        }
    }

    package static let maximumCount = 4_096

    package let sender: NodeID
    /// It rises with each report of the sender, so that one which has been overtaken is ignored; see also ``NumberedMessage``.
    package let number: UInt64
    package private(set) var status: Status
    /// Whether the counts of earlier reports are void.
    package var startsOver = false
    /// Whether the sender knows nothing of the receiver, which then has to start over.
    package var asksForAll = false
    /// Whether no counts are left for the next report.
    package var isComplete = false
    package var counts: [SubscriberCount] = []
    /// Those that have changed, or all if the report starts over.
    package var assignments: [MasterAssignment] = []

    package init(sender: NodeID, number: UInt64, status: Status) {
        (self.sender, self.number, self.status) = (sender, number, status)
    }
}

extension WireWriter {
    package mutating func write(_ report: ClientReport) {
        let status = report.status
        let flags = [
            report.startsOver, report.asksForAll, status.isReady, status.isDraining, status.address != nil,
            true, status.isHandingOver, report.isComplete,
        ]
        write(report.sender)
        write(report.number)
        write(flags.reversed().reduce(UInt8(0)) { $0 << 1 | ($1 ? 1 : 0) })
        if let address = status.address { write(address) }
        write(status.sentinelPort)
        write(status.replicaPort)
        writeCount(report.counts.count)
        for entry in report.counts {
            write(entry.kind)
            writeCountedBytes(entry.name.span)
            writeCount(entry.count)
        }
        write(status.dataPort)
        write(status.failoverCount)
        writeCount(report.assignments.count)
        for assignment in report.assignments { write(assignment) }
        if let seniority = status.seniority {
            write(seniority.rank)
            write(UInt8(seniority.isMapInUse ? 1 : 0))
        }
    }
}

extension ClientReport {
    static func read(from reader: inout WireReader) throws(WireError) -> ClientReport {
        let (sender, number, flags) = (
            try reader.readNodeID(), try reader.readUInt64(), try reader.readUInt8()
        )
        var status = ClientReport.Status()
        (status.isReady, status.isDraining) = (flags & 4 != 0, flags & 8 != 0)
        status.isHandingOver = flags & 64 != 0
        if flags & 16 != 0 { status.address = try reader.readNodeAddress() }
        (status.sentinelPort, status.replicaPort) = (try reader.readUInt16(), try reader.readUInt16())
        var report = ClientReport(sender: sender, number: number, status: status)
        (report.startsOver, report.asksForAll) = (flags & 1 != 0, flags & 2 != 0)
        report.isComplete = flags & 128 != 0
        for _ in 0..<(try reader.readCount(of: "subscriber counts", maximum: ClientReport.maximumCount)) {
            let kind = try reader.readUInt8()
            let name = [UInt8](copying: try reader.readCountedBytes("channel", maximum: Int(UInt32.max)))
            let count = try reader.readCount(of: "subscribers", maximum: Int(UInt32.max))
            report.counts.append(ClientReport.SubscriberCount(kind: kind, name: name, count: count))
        }
        report.status.dataPort = try reader.readUInt16()
        report.status.failoverCount = try reader.readUInt32()
        for _ in 0..<(try reader.readCount(of: "assignments", maximum: MasterAssignment.maximumCount)) {
            report.assignments.append(try MasterAssignment.read(from: &reader))
        }
        if reader.remainingByteCount > 0 {
            var seniority = Seniority()
            (seniority.rank, seniority.isMapInUse) = (
                try reader.readUInt32(), try reader.readUInt8() & 1 != 0
            )
            report.status.seniority = seniority
        }
        return report
    }
}
