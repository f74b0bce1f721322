import GridDeterminism
import GridIdentity
import GridLink
import GridReplication
import GridStore
import GridVersioning
import GridWire
import Testing

@testable import GridNode

@Suite("Data planes: requests that travel together")
struct RequestBatchTests {
    private let cluster = PlaneCluster()

    init() {
        cluster.warmUp()
        cluster.holdsBatches = true
    }

    private func keys(_ count: Int) -> [[UInt8]] {
        (0..<count).map { cluster.key(ownedBy: [0, 1], "k\($0)") }
    }

    private func sentCount(at number: Int) -> UInt64 {
        cluster.wire.stations[number].machine.statistics.sentMessageCount
    }

    @Test("Reads and updates for one primary go in one message, and each gets its own answer")
    func oneMessage() {
        let keys = keys(4)
        cluster.plant("found", keys[0], at: 0)
        let requests = [
            .read(key: keys[0], level: .one), .read(key: keys[1], level: .one), setting(keys[2], to: "v"),
            deleting(keys[3]),
        ]

        let operations = requests.map { cluster.begin($0, at: 2) }
        cluster.sendRequestBatches(at: 2)

        let answers = operations.map { cluster.answer(to: $0, at: 2) }
        #expect(answers.prefix(2).map(cluster.text) == ["found", "missing"])
        #expect(answers.suffix(2) == [applied, skipped])
        #expect(sentCount(at: 2) == 1)
        #expect(cluster.held(keys[2], at: 0) == "v")
    }

    @Test("A local write keeps only requests for its own key out of batches", arguments: [1, 2])
    func localWrite(entry: Int) {
        let tag = String(decoding: keys(1)[0], as: UTF8.self)
        let (written, others) = (bytes("{\(tag)}"), keys(3) + (0..<3).map { bytes("{\(tag)}\($0)") })
        cluster.wire.stations[entry].onEffects = nil
        _ = cluster.write("41", written, .local, at: entry)

        for key in others { _ = cluster.begin(incrementing(key), at: entry) }
        _ = cluster.begin(incrementing(written), at: entry)
        cluster.sendRequestBatches(at: entry)

        #expect(sentCount(at: entry) <= 2)
        #expect(others.allSatisfy { cluster.held($0, at: 0) == "1" })
        #expect(cluster.held(written, at: 0) != "1")
    }

    @Test("Conditional changes of the concern local go in one message")
    func localConcern() {
        for key in keys(4) {
            let update = EntryUpdate(key: key, value: .edit(.add(1)), expiry: .keep)
            _ = cluster.begin(.update(update, concern: .local), at: 2)
        }
        cluster.sendRequestBatches(at: 2)

        #expect(sentCount(at: 2) == 1)
        #expect(keys(4).allSatisfy { cluster.held($0, at: 0) == "1" })
    }

    @Test("A watcher of changes keeps no plain write out of batches")
    func watcher() {
        let subscription = cluster.replicas[2].changeWatch.subscribe { _ in }
        defer { cluster.replicas[2].changeWatch.cancel(subscription) }

        for key in keys(4) { _ = cluster.begin(setting(key, to: "v"), at: 2) }
        cluster.sendRequestBatches(at: 2)

        #expect(sentCount(at: 2) == 1)
    }

    @Test("An entry node that owns the key holds its write when it is told of it")
    func ownWrite() {
        let keys = keys(2)
        cluster.wire.stations[0].onEffects = nil

        let operations = [setting(keys[0], to: "v"), incrementing(keys[1])].map { cluster.begin($0, at: 1) }
        cluster.sendRequestBatches(at: 1)

        #expect(operations.allSatisfy { cluster.answer(to: $0, at: 1) == applied })
        #expect(keys.map { cluster.held($0, at: 1) } == ["v", "1"])
    }

    @Test("What the primary cannot decide alone is declined, and then decided on its own")
    func declined() {
        let key = keys(1)[0]
        for owner in 0..<2 { cluster.plant("41", key, at: owner, age: .seconds(5)) }
        cluster.evict(key, at: 0)

        let operation = cluster.begin(incrementing(key), at: 2)
        cluster.sendRequestBatches(at: 2)

        #expect(cluster.answer(to: operation, at: 2) == applied)
        #expect(cluster.held(key, at: 0) == "42")
    }

    @Test(
        "Each increment of a request batch counts once, however long the primary is silent",
        arguments: [30, 100, 400, 2_000])
    func silence(milliseconds: Int) {
        let keys = keys(5)
        cluster.wire.stations[0].isDeaf = true
        let operations = keys.map { cluster.begin(incrementing($0), at: 2) }
        cluster.sendRequestBatches(at: 2)

        cluster.wire.advance(by: .milliseconds(milliseconds))
        cluster.wire.undeafen(0)
        cluster.wire.advance(by: .seconds(2))

        #expect(operations.allSatisfy { cluster.answer(to: $0, at: 2) == applied })
        #expect(keys.flatMap { [cluster.held($0, at: 0), cluster.held($0, at: 1)] }.allSatisfy { $0 == "1" })
        #expect(cluster.leftovers == [0, 0, 0])
    }

    @Test("The reads of a request batch go to the next owner when the primary is silent")
    func hedged() {
        let keys = keys(3)
        for key in keys { cluster.plant("v", key, at: 1) }
        cluster.wire.stations[0].isDeaf = true
        let operations = keys.map { cluster.begin(.read(key: $0, level: .one), at: 2) }
        cluster.sendRequestBatches(at: 2)

        cluster.wire.advance(by: .milliseconds(51))

        #expect(operations.map { cluster.text(cluster.answer(to: $0, at: 2)) } == ["v", "v", "v"])
    }

    @Test("A request that is copied keeps the part that it asks for")
    func copiedPart() {
        let (key, part) = (keys(1)[0], ValuePart(start: 1, end: 3))
        let request = KeyRequest(.read(.owners(.one), part), cluster.replicas[2].fingerprint(of: key.span))

        let copies = CacheRequest.copies { _ = $0(request, key.span, Span(), 7) }

        #expect(copies.map(\.request) == [.read(key: key, level: .one)] && copies.map(\.part) == [part])
    }

    @Test("Only the part of a value that is asked for travels")
    func part() {
        let key = keys(1)[0]
        cluster.plant("start" + String(repeating: "x", count: 100_000), key, at: 0)
        var byteCount = 0
        cluster.wire.onWritten = { byteCount += $1.count }

        let operation = cluster.wire.run(2) {
            $0.begin(.read(key: key, level: .one), part: ValuePart(start: 1, end: 3), at: $1, into: &$2)
        }
        cluster.sendRequestBatches(at: 2)

        let answer = cluster.answer(to: operation, at: 2)
        #expect(cluster.text(answer) == "tar")
        if case .found(let entry) = answer { #expect(entry.wholeByteCount == 100_005) }
        #expect(byteCount < 200)
    }

    @Test("A request batch that is cut anywhere, or has a wrong byte, ends no process")
    func damage() {
        let key = keys(1)[0]
        var writer = WireWriter()
        writer.write(UInt64.max)
        var batch = RequestBatch()
        let actions: [KeyRequest.Action] = [
            .read(.owners(.one), .whole), .read(.ordered, .whole),
            .update(UpdateRule(.overwrite(offset: 3)), .one),
        ]
        for (index, action) in (actions + actions).enumerated() {
            var request = KeyRequest(action, cluster.replicas[0].fingerprint(of: key.span))
            if index >= actions.count { request.chainPlace = .follower }
            batch.append(
                request, key: key.span,
                operand: key.span,
                named: OperationID(rawValue: 0), wantsCopy: true)
        }
        writer.write(batch)
        let whole = writer.bytes
        for position in whole.indices {
            var changed = whole
            changed[position] ^= 0x85
            for message in [Array(whole[..<position]), changed] {
                cluster.inject(kind: DataKind.requestBatch, request: 1, at: 0) { $0.writeBytes(message.span) }
            }
        }
        cluster.wire.advance(by: .seconds(1))

        #expect(cluster.leftovers == [0, 0, 0])
    }
}
