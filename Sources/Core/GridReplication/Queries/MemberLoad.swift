import GridDeterminism
import GridWire

/// What a member holds, what it has done since it started, and how far it is from each zone.
///
/// On the wire it is seven variable integers: entries, memory used, memory limit, hits, misses, accepted writes and evictions. A
/// count of up to 256 zones follows, each with its name as text and its shortest round trip in nanoseconds, and then a
/// ``MemberHealth``.
package struct MemberLoad: Hashable, Sendable {
    /// The shortest round trip to a member of a zone.
    package struct RoundTrip: Hashable, Sendable {
        package let zone: String
        package let duration: Duration

        package init(zone: String, duration: Duration) {
            self.zone = zone
            self.duration = duration
        }
    }

    /// Round trips to further zones are not sent.
    private static let maximumRoundTripCount = 256
    private static let maximumZoneByteCount = 255

    package var entryCount: UInt64 = 0
    package var memoryByteCount: UInt64 = 0
    package var memoryLimitInBytes: UInt64 = 0
    package var hitCount: UInt64 = 0
    package var missCount: UInt64 = 0
    package var acceptedWriteCount: UInt64 = 0
    package var evictionCount: UInt64 = 0
    package var roundTrips: [RoundTrip] = []
    package var health: MemberHealth

    package init(health: MemberHealth) { self.health = health }

    init(from reader: inout WireReader) throws(WireError) {
        entryCount = try reader.readVariableInteger()
        memoryByteCount = try reader.readVariableInteger()
        memoryLimitInBytes = try reader.readVariableInteger()
        hitCount = try reader.readVariableInteger()
        missCount = try reader.readVariableInteger()
        acceptedWriteCount = try reader.readVariableInteger()
        evictionCount = try reader.readVariableInteger()
        for _ in 0..<(try reader.readCount(of: "zones", maximum: Self.maximumRoundTripCount)) {
            let zone = try reader.readText("zone", maximumByteCount: Self.maximumZoneByteCount)
            roundTrips.append(RoundTrip(zone: zone, duration: .nanoseconds(try reader.readVariableInteger())))
        }
        health = try MemberHealth(from: &reader)
    }

    func write(to writer: inout WireWriter) {
        let counts = [
            entryCount, memoryByteCount, memoryLimitInBytes, hitCount, missCount, acceptedWriteCount,
            evictionCount,
        ]
        for count in counts { writer.writeVariableInteger(count) }
        let sent = roundTrips.prefix(Self.maximumRoundTripCount)
        writer.writeCount(sent.count)
        for roundTrip in sent {
            writer.writeText(roundTrip.zone)
            writer.writeVariableInteger(roundTrip.duration.wholeNanoseconds)
        }
        health.write(to: &writer)
    }
}
