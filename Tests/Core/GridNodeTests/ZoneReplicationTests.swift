import GridDeterminism
import GridIdentity
import GridLink
import GridMembership
import GridPlacement
import GridReplication
import GridStore
import GridVersioning
import GridWire
import Testing

@testable import GridNode

@Suite("Replication between zones")
struct ZoneReplicationTests {
    private let cluster = PlaneCluster.inTwoZones()
    /// Its primary is in the east, and member 3 is the gateway of member 4 in the west.
    private let key: [UInt8]
    private let noise: [UInt8]

    init() {
        key = cluster.key(ownedBy: [0, 3, 4])
        var random = SeededRandom(seed: 1)
        noise = (0..<4_000).map { _ in UInt8(truncatingIfNeeded: random.next()) }
    }

    /// How many bytes a member sends to the other zone for a change.
    private func cost(of update: EntryUpdate, _ concern: WriteConcern = .one, at number: Int = 0) -> UInt64 {
        let before = cluster.crossings(from: number)?.sentByteCount ?? 0
        cluster.wait(for: .update(update, concern: concern), at: number)
        cluster.wire.advance(by: DelayedAcknowledgements.maximumDelay + .milliseconds(40))
        return (cluster.crossings(from: number)?.sentByteCount ?? 0) - before
    }

    private var heldVersions: [Version?] {
        [0, 3, 4].map {
            cluster.replicas[$0].store.metadata(forKey: key.span, in: KeySlot(of: key.span))?.version
        }
    }

    private var isConfirmed: Bool {
        cluster.replicas.flatMap(\.ownership.outboxes).allSatisfy { $0?.statistics.isEmpty ?? true }
    }

    @Test(
        "A value, an appended part and a member of a set cost as little for two copies as for one",
        arguments: 0..<3)
    func once(kind: Int) {
        let member = CollectionOperation(.put, of: .set)
        let costs = [cluster.key(ownedBy: [0, 3, 1]), key].map { key in
            let values: [EntryUpdate.ValueChange] =
                switch kind {
                case 0: [.store(noise.reversed()), .store(noise)]
                case 1: [.store(noise + noise), .edit(.append(noise))]
                default:
                    [
                        (0..<1_000).reduce(member) { $0.appending(bytes("member \($1)")) },
                        member.appending(noise),
                    ]
                    .map { .edit(.operate($0.bytes, isRead: false)) }
                }
            return values.map { cost(of: EntryUpdate(key: key, value: $0, expiry: .keep)) }[1]
        }

        #expect(costs[0] >= 4_000)
        #expect(costs[1] < costs[0] + 400)
        #expect(heldVersions[0] != nil)
        #expect(heldVersions == [heldVersions[0], heldVersions[0], heldVersions[0]])
        #expect(isConfirmed)
    }

    @Test("So does a value that another node of the primary's zone has stamped")
    func carried() {
        #expect(
            (4_000..<4_400).contains(cost(of: EntryUpdate(key: key, value: .store(noise)), .local, at: 1)))
        #expect(heldVersions.allSatisfy { $0 != nil })
        #expect(isConfirmed)
    }

    @Test("A change stays unconfirmed while the gateway does not pass it on, and is then sent directly")
    func silentGateway() throws {
        let outbox = try #require(cluster.replicas[0].ownership.outboxes[4])
        cluster.wire.stations[3].isDeaf = true

        _ = cost(of: EntryUpdate(key: key, value: .store(noise)))
        #expect(heldVersions[2] == nil)
        #expect(outbox.isSending(key))

        cluster.wire.advance(by: .milliseconds(500))
        #expect(heldVersions[2] == heldVersions[0])
        #expect(!outbox.isSending(key))
    }

    @Test("Messages are compressed for another zone only")
    func compression() {
        let text = [UInt8](repeating: 97, count: 4_000)

        #expect(cost(of: EntryUpdate(key: key, value: .store(text))) < 400)
        #expect(cluster.held(key, at: 4)?.utf8.count == 4_000)
        #expect(
            cluster.replicas[3].ownership.proximity.zones.first(where: \.isLocal)?.sentByteCount ?? 0 > 4_000)
    }

    @Test("A compressed message is refused if it is cut short, too large, or contains another")
    func forgedCompression() throws {
        let text = [UInt8](repeating: 97, count: 1_000)
        let sound = try #require(CompressedMessage.payload(kind: DataKind.replicate, text))
        let nested = try #require(CompressedMessage.payload(kind: DataKind.compressed, text))
        #expect(try CompressedMessage(sound.span, maximumByteCount: 1_000).payload == text)

        let forgeries =
            sound.indices.map { (Array(sound.prefix($0)), 1_000) } + [(sound, 999), (nested, 1_000)]
        for (payload, maximum) in forgeries {
            #expect(throws: WireError.self) { try CompressedMessage(payload.span, maximumByteCount: maximum) }
        }
    }

    @Test("More batches are in flight on a long link", arguments: [(0, 4), (20, 24), (150, 64)])
    func window(milliseconds: Int, expected: Int) throws {
        let ownership = cluster.replicas[0].ownership
        ownership.proximity.note(roundTrip: .milliseconds(milliseconds), to: 3)
        cluster.wire.stations[3].isDeaf = true

        for _ in 0..<80 {
            let update = EntryUpdate(key: key, value: .store(noise))
            #expect(cluster.ask(.update(update, concern: .one), at: 0) == applied)
            cluster.wire.advance(by: .milliseconds(6))
        }

        #expect(ownership.outboxes[3]?.statistics.batchesInFlight == expected)
    }

    /// Whether member 3 counts as silent after `limit - 1` and after `limit` milliseconds.
    private func silenceVerdicts(around limit: Int) -> [Bool] {
        [limit - 1, 1].map { milliseconds in
            cluster.wire.advance(by: .milliseconds(milliseconds))
            return cluster.wire.run(0) { plane, now, _ in plane.rpc.isSilent(identity(3).address, at: now) }
        }
    }

    @Test(
        "A member gets two more round trips before it counts as silent if the connection is new",
        arguments: [(true, 75, 300), (false, 75, 450), (true, 200, 400), (false, 200, 800), (false, 0, 500)])
    func silence(isConnected: Bool, roundTrip: Int, limit: Int) {
        let address = identity(3).address
        cluster.replicas[0].ownership.proximity.note(roundTrip: .milliseconds(roundTrip), to: 3)
        if !isConnected { cluster.wire.cut(3) }
        cluster.wire.stations[3].isDeaf = true
        cluster.wire.run(0) { $0.links.probe(address, at: $1.instant, into: &$2.links) }

        #expect(silenceVerdicts(around: limit) == [false, true])
    }

    @Test(
        "The round trips of a handshake count from its start, not from a later probe",
        arguments: [(50, 400), (500, 300)])
    func silenceOfEarlierHandshake(age: Int, limit: Int) {
        let address = identity(3).address
        cluster.replicas[0].ownership.proximity.note(roundTrip: .milliseconds(75), to: 3)
        cluster.wire.cut(3)
        cluster.wire.stations[3].isDeaf = true
        cluster.wire.run(0) { plane, now, effects in
            _ = plane.links.send(kind: DataKind.trace, to: address, at: now.instant, into: &effects.links) {
                _ in
            }
        }
        cluster.wire.advance(by: .milliseconds(age))
        cluster.wire.run(0) { $0.links.probe(address, at: $1.instant, into: &$2.links) }

        #expect(silenceVerdicts(around: limit) == [false, true])
    }

    @Test("A reset does not start the wait for a silent member again", arguments: [false, true])
    func silenceAcrossReset(isKilled: Bool) throws {
        let address = identity(3).address
        cluster.wire.stations[3].isDeaf = true
        let sent = cluster.wire.run(0) { plane, now, effects in
            plane.links.probe(address, at: now.instant, into: &effects.links)
            return plane.links.send(
                kind: HandshakeKind.ping, to: address, at: now.instant, into: &effects.links
            ) { _ in }
        }
        let link = try #require(sent)
        cluster.wire.advance(by: .seconds(1))

        cluster.wire.run(0) { plane, now, effects in
            guard let lost = plane.links.lose(link, reason: .reset, at: now.instant, into: &effects.links)
            else { return }
            plane.linkWasLost(lost, at: now, into: &effects)
        }
        if !isKilled { cluster.wire.undeafen(3) }

        let isSilent = cluster.wire.run(0) { plane, now, _ in plane.rpc.isSilent(address, at: now) }
        #expect(isSilent == isKilled)
    }

    @Test("A joining node is handed its slots by its own zone, and other zones wait")
    func handoff() throws {
        let zones = ["east", "east", "east", "west", "west", "west", "west"]
        var offered: [Int] = []

        for number in 0..<6 {
            let old = makeOwnership(local: number, count: 6, replicaCount: 3, zones: zones)
            let new = makeOwnership(local: number, count: 7, replicaCount: 3, replacing: old, zones: zones)
            _ = OwnershipChange(from: old, to: new).enqueueHandoffs(
                of: old.localSlots, postponedUntil: .zero + .seconds(3))
            let outbox = try #require(new.outboxes[6])
            offered.append(outbox.beginComparison(at: .zero)?.slots.count ?? 0)
            if number < 3 { #expect(outbox.beginComparison(at: .zero + .seconds(3))?.slots.isEmpty == false) }
        }

        let gained = makeOwnership(local: 6, count: 7, replicaCount: 3, zones: zones).localSlots.count
        #expect(offered[..<3] == [0, 0, 0])
        #expect(offered.reduce(0, +) == gained)
    }

    @Test("Round trips to another zone are known right after a join")
    func measurement() {
        var zones = ["east", "west", "west"]
        let nodes = NodeCluster(3) {
            $0.zone = zones.removeFirst()
            $0.membership.probeInterval = .seconds(60)
        }

        nodes.startAll()

        #expect(nodes.replicas[0].ownership.proximity.zones.map { $0.roundTrip != nil } == [false, true])
    }

    @Test(
        "The table of written keys never names an earlier version, however small it is",
        arguments: [0, 1 << 14, 1 << 22])
    func writtenKeys(limitInBytes: Int) {
        let keys = WrittenKeys(limitInBytes: limitInBytes)
        var random = SeededRandom(seed: 7)
        let hashes = (0..<5_000).map { _ in random.next() }
        var latest: [UInt64: Version] = [:]

        for _ in 0..<20_000 {
            let hash = hashes[random.next(below: hashes.count)]
            let version = Version(
                timestamp: HybridTimestamp(packed: random.next() >> 1), origin: OriginTag(rawValue: 1))
            keys.note(version, for: hash, keepingAfter: .least)
            latest[hash] = max(latest[hash] ?? version, version)
        }

        #expect(latest.allSatisfy { keys.version(for: $0) >= $1 })
        #expect(latest.allSatisfy { keys.version(for: $0) == $1 } == (limitInBytes == 1 << 22))
        #expect(keys.byteCount <= max(limitInBytes, 4_096))
        keys.removeAll(
            upTo: Version(timestamp: HybridTimestamp(packed: .max), origin: OriginTag(rawValue: 0)))
        #expect(keys.byteCount == 0)
    }
}
