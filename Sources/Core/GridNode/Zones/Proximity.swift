import GridDeterminism
import GridIdentity
import GridPlacement
private import Synchronization

/// What this node knows of one zone.
package struct ZoneReport: Hashable, Sendable {
    package var zone: String
    /// Whether this node is in it.
    package var isLocal: Bool
    package var memberCount: Int
    /// The shortest round trip to one of its members; `nil` until one is measured.
    package var roundTrip: Duration?
    /// The bytes of data messages after compression, without gossip and the transport's overhead.
    package var sentByteCount: UInt64 = 0
    package var receivedByteCount: UInt64 = 0
    /// The requests that were sent to its members, hedges and retries included.
    package var readCount: UInt64 = 0
    package var writeCount: UInt64 = 0

    package init(zone: String, isLocal: Bool, memberCount: Int, roundTrip: Duration? = nil) {
        self.zone = zone
        self.isLocal = isLocal
        self.memberCount = memberCount
        self.roundTrip = roundTrip
    }
}

/// One zone as this node sees it; it outlives placements for as long as it has members.
final class Zone: Sendable {
    let name: String
    let isLocal: Bool

    private let sentBytes = Atomic<UInt64>(0)
    private let receivedBytes = Atomic<UInt64>(0)
    private let reads = Atomic<UInt64>(0)
    private let writes = Atomic<UInt64>(0)

    init(name: String, isLocal: Bool) {
        self.name = name
        self.isLocal = isLocal
    }

    func count(sentByteCount: Int) { sentBytes.wrappingAdd(UInt64(sentByteCount), ordering: .relaxed) }

    func count(receivedByteCount: Int) {
        receivedBytes.wrappingAdd(UInt64(receivedByteCount), ordering: .relaxed)
    }

    func count(readCount: Int, writeCount: Int) {
        reads.wrappingAdd(UInt64(readCount), ordering: .relaxed)
        writes.wrappingAdd(UInt64(writeCount), ordering: .relaxed)
    }

    fileprivate func report(memberCount: Int, roundTrip: Duration?) -> ZoneReport {
        var report = ZoneReport(zone: name, isLocal: isLocal, memberCount: memberCount, roundTrip: roundTrip)
        report.sentByteCount = sentBytes.load(ordering: .relaxed)
        report.receivedByteCount = receivedBytes.load(ordering: .relaxed)
        report.readCount = reads.load(ordering: .relaxed)
        report.writeCount = writes.load(ordering: .relaxed)
        return report
    }
}

/// How far the members of one placement are from this node: their zones, and the round trips that the control plane measures.
///
/// Members are named by their index in the placement. Those without a zone share the zone "".
package final class Proximity: Sendable {
    private final class Distance: Sendable {
        let home: Zone
        let nanoseconds = Atomic<Int64>(0)
        /// Until this is set, the round trip is copied from another member of the same zone.
        let isMeasured = Atomic(false)

        init(_ zone: Zone) { home = zone }

        var roundTrip: Duration { .nanoseconds(nanoseconds.load(ordering: .relaxed)) }
    }

    static let none = Proximity(members: [], addresses: [], localIndex: nil)

    /// Whether the members are in more than one zone.
    let spansZones: Bool

    /// In the order of their names.
    private let allZones: [Zone]
    private let distances: [Distance]
    /// In the order of the hashes.
    private let byAddress: [(hash: UInt64, member: UInt16)]
    private let isFar = Atomic(false)

    /// The zones of the `former` placement keep their counters.
    init(members: [RingMember], addresses: [NodeAddress], localIndex: UInt16?, former: Proximity? = nil) {
        let localZone = localIndex.map { members[Int($0)].zone }
        var zones: [Zone] = []
        distances = members.map { member in
            if let zone = zones.first(where: { $0.name.hasSameBytes(as: member.zone) }) {
                return Distance(zone)
            }
            let isLocal = localZone?.hasSameBytes(as: member.zone) ?? false
            let zone =
                former?.allZones.first { $0.name.hasSameBytes(as: member.zone) && $0.isLocal == isLocal }
                ?? Zone(name: member.zone, isLocal: isLocal)
            zones.append(zone)
            return Distance(zone)
        }
        allZones = zones.sorted { $0.name.precedesInBytes($1.name) }
        spansZones = zones.count > 1
        byAddress = addresses.enumerated().map { (hash: $1.stableHash, member: UInt16($0)) }.sorted {
            $0 < $1
        }
    }

    /// Every zone, unless there is only one.
    package var zones: [ZoneReport] {
        guard spansZones else { return [] }
        return allZones.map { zone in
            let members = distances.filter { $0.home === zone }
            let measured = members.filter { $0.isMeasured.load(ordering: .relaxed) }
            return zone.report(memberCount: members.count, roundTrip: measured.map(\.roundTrip).min())
        }
    }

    /// - Complexity: O(members).
    package var longestRoundTrip: Duration { distances.map(\.roundTrip).max() ?? .zero }

    /// Whether a round trip of a millisecond or more was measured; shorter ones change no timeout.
    var hasFarMembers: Bool { @inline(__always) get { isFar.load(ordering: .relaxed) } }

    func zone(of member: UInt16) -> Zone { distances[Int(member)].home }

    /// Zero until it is measured, for this member or for another in its zone.
    func roundTrip(to member: UInt16) -> Duration { distances[Int(member)].roundTrip }

    /// The same for the member at an address, and zero if there is none or no member is far.
    @inline(__always)
    func roundTrip(to address: @autoclosure () -> NodeAddress) -> Duration {
        guard _slowPath(hasFarMembers), let member = member(at: address()) else { return .zero }
        return roundTrip(to: member)
    }

    func member(at address: NodeAddress) -> UInt16? {
        var (lower, upper) = (0, byAddress.count)
        while lower < upper {
            let middle = (lower + upper) / 2
            if byAddress[middle].hash < address.stableHash { lower = middle + 1 } else { upper = middle }
        }
        return lower < byAddress.count && byAddress[lower].hash == address.stableHash
            ? byAddress[lower].member : nil
    }

    /// Whether `member` is to be asked before `other`: this node's zone comes first, and the others follow by round trip.
    func isNearer(_ member: UInt16, than other: UInt16) -> Bool {
        let (first, second) = (distances[Int(member)], distances[Int(other)])
        guard first.home !== second.home, !second.home.isLocal else { return false }
        return first.home.isLocal
            || first.nanoseconds.load(ordering: .relaxed) < second.nanoseconds.load(ordering: .relaxed)
    }

    /// Records a measured round trip; only the control plane calls this.
    ///
    /// - Complexity: O(members) for the first measurement of a member, if there are zones.
    func note(roundTrip: Duration, to member: UInt16) {
        let (distance, nanoseconds) = (distances[Int(member)], Int64(roundTrip.wholeNanoseconds))
        distance.nanoseconds.store(nanoseconds, ordering: .relaxed)
        if roundTrip >= .milliseconds(1) { isFar.store(true, ordering: .relaxed) }
        guard !distance.isMeasured.exchange(true, ordering: .relaxed), !distance.home.isLocal else { return }
        for other in distances
        where other.home === distance.home && !other.isMeasured.load(ordering: .relaxed) {
            other.nanoseconds.store(nanoseconds, ordering: .relaxed)
        }
    }
}
