import GridDeterminism
import GridIdentity
import GridLink
import GridReplication
import GridStore
import GridVersioning
import Testing

@testable import GridNode

/// Member 0 is the primary of the key, member 1 its other owner, and member 2 holds no copy.
@Suite("Data planes: chains of requests for one key")
struct RequestChainTests {
    /// A client's requests for one key; those that are deferred are offered again.
    private final class Client {
        private let cluster: PlaneCluster
        private let entry: Int
        private let requests: [CacheRequest]
        private var names: [OperationID?]
        private(set) var roundCount = 0

        init(_ requests: [CacheRequest], at entry: Int, of cluster: PlaneCluster) {
            (self.cluster, self.entry, self.requests) = (cluster, entry, requests)
            names = requests.map { _ in nil }
            offer()
        }

        private var answers: [CacheAnswer?] { names.map { $0.flatMap { cluster.answers[entry]?[$0] } } }

        private func offer() {
            let answers = answers
            guard roundCount == 0 || !answers.contains(nil),
                let first = answers.firstIndex(where: { $0?.isDeferred ?? true })
            else { return }
            roundCount += 1
            cluster.wire.run(entry) { plane, now, effects in
                for index in first..<(requests[first].isUpdate ? requests.count : first + 1) {
                    guard let (action, operand) = requests[index].action(reading: .whole) else { continue }
                    let (key, name) = (
                        requests[index].key, OperationID(rawValue: UInt64(roundCount << 20 + index))
                    )
                    var request = KeyRequest(action, cluster.replicas[entry].fingerprint(of: key.span))
                    request.chainPlace = index == first ? .first(followerCount: 127) : .follower
                    names[index] = name
                    plane.begin(
                        request, key: key.span, operand: operand.span, named: name, at: now, into: &effects)
                }
            }
        }

        /// Lets time pass; returns the answers so far.
        @discardableResult
        func wait(milliseconds: Int) -> [String?] {
            for _ in 0..<milliseconds / 10 {
                cluster.wire.advance(by: .milliseconds(10))
                offer()
            }
            return answers.map { if case .failed(.timedOut) = $0 { "timeout" } else { cluster.text($0) } }
        }
    }

    private let cluster = PlaneCluster()
    private let key: [UInt8]

    init() {
        cluster.warmUp()
        key = cluster.key(ownedBy: [0, 1])
    }

    /// `+a` appends, `=a` stores, and `?` reads.
    private func requests(_ text: String) -> [CacheRequest] {
        text.split(separator: " ").map { word in
            let operand = Array(word.utf8.dropFirst())
            guard word != "?" else { return .read(key: key, level: .one) }
            let update =
                word.hasPrefix("=")
                ? EntryUpdate(key: key, value: .store(operand))
                : EntryUpdate(key: key, value: .edit(.append(operand)), expiry: .keep)
            return .update(update, concern: .one)
        }
    }

    private func reads(_ answers: [String?]) -> [String?] { answers.filter { $0 != "updated" } }

    @Test("Writes and reads take effect in order in one round trip", arguments: [1, 2])
    func oneRoundTrip(entry: Int) {
        cluster.wire.stations[0].onEffects = nil

        let client = Client(requests("+a ? +b +c ? =x ? +y"), at: entry, of: cluster)

        #expect(reads(client.wait(milliseconds: 0)) == ["a", "abc", "x"])
        #expect(cluster.wire.stations[entry].machine.statistics.sentMessageCount == 1)
        #expect(cluster.held(key, at: 0) == "xy")
        #expect(cluster.held(key, at: entry) == (entry == 1 ? "xy" : nil))
    }

    @Test("A change that spares a lock has no effect, and neither have its followers", arguments: [1, 2])
    func sparedLock(entry: Int) {
        let taking = EntryUpdate(key: key, condition: .ifAbsent, value: .store(Array("mine".utf8)))
        Client([.update(taking, concern: .one)], at: entry, of: cluster).wait(milliseconds: 10)
        var release = EntryUpdate(key: key, value: .store(Array("free".utf8)))
        release.sparesLock = true

        let client = Client([.update(release, concern: .one)] + requests("+a"), at: entry, of: cluster)
        client.wait(milliseconds: 0)

        #expect(cluster.answers[entry]?.values.count(where: \.hasSparedLock) == 1)
        #expect(cluster.held(key, at: 0) == "mine")
    }

    @Test("An entry node that owns the key gets a small value back only at both ends of a chain")
    func fewCopies() {
        for owner in 0..<2 { cluster.plant(String(repeating: "x", count: 100), key, at: owner) }
        cluster.wire.stations[0].onEffects = nil
        var byteCount = 0
        cluster.wire.onWritten = { byteCount += $1.count }

        _ = Client(requests(String(repeating: "+a ", count: 50)), at: 1, of: cluster)

        #expect(cluster.held(key, at: 1)?.count == 150)
        #expect(byteCount < 50 * 80)
    }

    @Test(
        "An entry node that owns a large value merges the edits of all followers at once",
        arguments: ["append", "scattered", "set", "large members"])
    func oneCopy(kind: String) {
        let updates = (0..<400).map { number in
            let member = bytes(
                "\(number) " + String(repeating: "x", count: kind == "set" && number >= 360 ? 30 : 400))
            return switch kind {
            case "append": EntryUpdate(key: key, value: .edit(.append(member)), expiry: .keep)
            case "scattered":
                EntryUpdate(
                    key: key, value: .edit(.overwrite([1], offset: 200_000 - number * 400)), expiry: .keep)
            default: EntryUpdate(key: key, CollectionOperation(.put, of: .set).appending(member))
            }
        }
        for update in updates[..<360] { cluster.wait(for: .update(update, concern: .all), at: 0) }
        cluster.wire.stations[0].onEffects = nil
        var byteCount = 0
        cluster.wire.onWritten = { byteCount += $1.count }
        let mergeCount = cluster.replicas[1].statistics.appliedEntryCount

        let client = Client(updates[360...].map { .update($0, concern: .one) }, at: 1, of: cluster)

        #expect(client.wait(milliseconds: 0) == Array(repeating: "updated", count: 40))
        let versions = cluster.replicas.map {
            $0.store.metadata(forKey: key.span, in: KeySlot(of: key.span))?.version
        }
        #expect(versions[0] != nil && versions[0] == versions[1])
        #expect(cluster.replicas[1].statistics.appliedEntryCount - mergeCount <= 3)
        #expect(byteCount < 40 * (["set", "scattered"].contains(kind) ? 250 : 1_100))
    }

    @Test("An entry node gets patches, not the whole set, although a chain outgrows the set's journal")
    func shortJournal() {
        let adding = { (numbers: Range<Int>) -> CacheRequest in
            let operation = numbers.reduce(CollectionOperation(.put, of: .set)) {
                $0.appending(bytes("member \($1)"))
            }
            return .update(EntryUpdate(key: key, operation), concern: .one)
        }
        cluster.wait(for: adding(0..<1_500), at: 1)
        cluster.wire.advance(by: .seconds(1))
        cluster.wire.stations[0].onEffects = nil
        var byteCount = 0
        cluster.wire.onWritten = { byteCount += $1.count }

        let client = Client((1_500..<1_628).map { adding($0..<$0 + 1) }, at: 1, of: cluster)

        #expect(client.wait(milliseconds: 0) == Array(repeating: "updated", count: 128))
        #expect(byteCount < 128 * 200)
    }

    @Test("No follower overtakes a request that the primary declines", arguments: [1, 2])
    func declined(entry: Int) {
        cluster.plant("old", key, at: 1, age: .seconds(5))
        cluster.plant("old", key, at: 0, age: .seconds(5))
        cluster.evict(key, at: 0)

        let client = Client(requests("+a =b +c ?"), at: entry, of: cluster)

        #expect(reads(client.wait(milliseconds: 100)) == ["bc"])
        #expect(client.roundCount == 2)
        cluster.wire.advance(by: DelayedAcknowledgements.maximumDelay)
        #expect(cluster.leftovers == [0, 0, 0])
    }

    @Test("A chain that is longer than a batch goes on in the next")
    func long() {
        let client = Client(requests(String(repeating: "+a ", count: 300)), at: 2, of: cluster)

        #expect(reads(client.wait(milliseconds: 100)).isEmpty)
        #expect(client.roundCount == 3)
        #expect(cluster.held(key, at: 0)?.count == 300)
    }

    @Test("A chain for a slot that its primary has yet to confirm keeps its order")
    func unconfirmed() {
        let cluster = PlaneCluster(isSynced: false)
        cluster.warmUp()

        let client = Client(requests("+a +b +c ?"), at: 2, of: cluster)

        #expect(reads(client.wait(milliseconds: 1_000)) == ["abc"])
    }

    @Test(
        "Each request counts once and in order, however long the primary does not listen",
        arguments: [30, 200, 400, 720, 2_000], [1, 2])
    func deafPrimary(milliseconds: Int, entry: Int) {
        for (text, expected, last) in [
            ("+a ? +b +c ?", ["a", "abc"], "abc"), ("=a +b ? =c +d ?", ["ab", "cd"], "cd"),
            ("+a ? =b +c ?", ["a", "bc"], "bc"),
        ] {
            let cluster = PlaneCluster()
            cluster.warmUp()
            cluster.wire.stations[0].isDeaf = true
            let client = Client(requests(text), at: entry, of: cluster)

            client.wait(milliseconds: milliseconds)
            cluster.wire.undeafen(0)

            #expect(reads(client.wait(milliseconds: 2_000)) == expected)
            #expect([cluster.held(key, at: 0), cluster.held(key, at: 1)] == [last, last])
            #expect(cluster.leftovers == [0, 0, 0])
        }
    }

    @Test("A chain whose replies are late or lost is not executed again", arguments: [200, 500, 800, 3_000])
    func lateReplies(milliseconds: Int) {
        cluster.wire.stations[2].isDeaf = true
        let client = Client(requests("+a ? +b +c ?"), at: 2, of: cluster)

        client.wait(milliseconds: milliseconds)
        cluster.wire.undeafen(2)

        let answers = reads(client.wait(milliseconds: 2_000))
        #expect(
            answers == ["a", "abc"]
                || milliseconds > 1_000 && answers.starts(with: Array(repeating: "timeout", count: 4)))
        #expect([cluster.held(key, at: 0), cluster.held(key, at: 1)] == ["abc", "abc"])
        #expect(cluster.leftovers == [0, 0, 0])
    }

    @Test("An owner that has missed an edit holds the whole chain's result when it is answered")
    func missingBase() {
        let large = String(repeating: "x", count: 20_000)
        cluster.plant(large, key, at: 0)
        cluster.wire.stations[0].onEffects = nil

        let client = Client(requests("+a +b +c"), at: 1, of: cluster)

        #expect(reads(client.wait(milliseconds: 0)).isEmpty)
        #expect(cluster.held(key, at: 1) == large + "abc")
        #expect(cluster.wire.stations[1].machine.statistics.sentMessageCount == 2)
    }
}
