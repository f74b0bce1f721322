import GridDeterminism
import GridIdentity
import GridReplication
import GridStore
import GridWire

/// Two owners whose copies differ in some keys, reduced to what a comparison sees, and the messages between them.
///
/// They share 1,092 slots, as any two of ten members do that keep three copies. Of each key that differs one of the two
/// holds an older version. The messages are those of the data lane, with their headers; entries are not sent.
struct DivergedOwners {
    private static let slotCount = 1_092
    /// A frame's header, a request number and a clock.
    private static let headerByteCount = 28

    private let keysPerSlot: Int
    /// For each slot the positions of the keys that differ.
    private var differing: [[Int]]
    private(set) var byteCount = 0
    private(set) var messageCount = 0

    init(keyCount: Int, differingCount: Int) {
        keysPerSlot = keyCount / Self.slotCount
        differing = Array(repeating: [], count: Self.slotCount)
        var random = SeededRandom(seed: 1)
        for _ in 0..<differingCount {
            let slot = random.next(below: Self.slotCount)
            let key = random.next(below: keysPerSlot)
            if !differing[slot].contains(key) { differing[slot].append(key) }
        }
    }

    /// What one side holds of a slot: the same random versions, but for the older ones.
    private func versions(of slot: Int, isAsker: Bool) -> [KeyVersion] {
        var random = SeededRandom(seed: UInt64(slot) + 1)
        var versions = (0..<keysPerSlot).map { _ in
            KeyVersion(
                timestamp: random.next() >> 1, keyHash: UInt32(truncatingIfNeeded: random.next()), origin: 1)
        }
        for key in differing[slot] where (key % 2 == 0) == isAsker {
            let held = versions[key]
            versions[key] = KeyVersion(timestamp: held.timestamp / 2, keyHash: held.keyHash, origin: 2)
        }
        return versions.sorted()
    }

    private func digest(isAsker: Bool) -> SharedDigest {
        var sums = [UInt64](repeating: 0, count: KeySlot.count)
        for slot in 0..<Self.slotCount {
            for version in versions(of: slot, isAsker: isAsker) { sums[slot] &+= version.hash }
        }
        return SharedDigest(
            of: (0..<Self.slotCount).map { KeySlot(index: UInt16($0)) },
            SlotDigests(sums: sums, evicting: SlotSet()),
            asOf: WallTime(milliseconds: 1), placement: 1)
    }

    private mutating func send(_ write: (inout WireWriter) -> Void) {
        var writer = WireWriter()
        write(&writer)
        byteCount += writer.count + Self.headerByteCount
        messageCount += 1
    }

    /// Lets one owner find out everything.
    mutating func compare() {
        let (own, other) = (digest(isAsker: true), digest(isAsker: false))
        send { writer in
            writer.write(UInt32(0))
            writer.write(own.root)
        }
        guard own.root != other.root else { return send { $0.write(DigestAnswer.same) } }
        send { $0.write(DigestAnswer.different(basis: other.basis, marks: other.marks)) }
        compare(SlotSet(own.differences(from: other.marks).map { KeySlot(index: UInt16($0)) }))
    }

    private mutating func compare(_ slots: SlotSet) {
        var comparison = ReplicaComparison()
        comparison.begin(repairing: slots)
        var requests: [EntryRequest] = []
        while !comparison.isEmpty {
            let questions = comparison.ask()
            send { writer in
                writer.write(UInt64(0))
                writer.write(questions)
            }
            let answers = questions.map { answer(to: $0) }
            send { $0.write(answers) }
            let outcomes = comparison.receive(
                answers, ownEvictedStamp: { _ in 0 },
                ownVersions: { versions(of: Int($0.index), isAsker: true) })
            for outcome in outcomes where outcome.difference.toRequest != .nothing {
                requests.append(EntryRequest(slot: outcome.slot, selection: outcome.difference.toRequest))
            }
            guard comparison.isEmpty || requests.count >= EntryRequest.gatheredCount else { continue }
            send { $0.write(requests) }
            requests.removeAll()
        }
    }

    private func answer(to question: SlotQuestion) -> SlotAnswer {
        guard case .symbols(let slot, let start, let count) = question else { return .different }
        return SlotAnswer(
            holding: versions(of: Int(slot.index), isAsker: false), evictedStamp: 0, to: start..<start + count
        )
    }
}
