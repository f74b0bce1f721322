import GridDeterminism
import GridIdentity
import GridReplication
import GridSimulatedCluster
import GridStore
import GridVersioning

/// One client of ``Sequences``: decides what it asks next, and through which node.
struct SequenceClient {
    private static let lengths = 2...6

    private let workload: Workload
    private let sequences: Sequences
    private let keys: [[UInt8]]
    private var chance: RandomStream
    /// The key of the sequence, counted from the first key of the sequences.
    private var key = 0
    private var remainingCount = 0
    private var member = 0
    /// The latest version of the key that a reply named.
    private var knownVersion: Version?
    /// Whether the last request was a write of concern `local`.
    private var readsBack = false

    /// `keys`: those of all clients, by number.
    init(_ workload: Workload, _ sequences: Sequences, keys: [[UInt8]], chance: RandomStream) {
        self.workload = workload
        self.sequences = sequences
        self.keys = keys
        self.chance = chance
    }

    /// How long to wait before the next request: not at all within a sequence.
    mutating func nextPause() -> Duration {
        remainingCount > 0 ? .zero : chance.exponential(mean: sequences.pause)
    }

    /// One of `members`; one time in three the same as before, so that a node is asked for its own write.
    mutating func nextMember(of members: [Int]) -> Int {
        if !readsBack && chance.next(below: 3) > 0 || !members.contains(member) {
            member = members[chance.next(below: members.count)]
        }
        return member
    }

    /// Whether a thread of the node's process makes the next request.
    mutating func isNextEmbedded() -> Bool { chance.next(below: 100) < workload.embeddedPercentage }

    mutating func hear(_ answer: CacheAnswer) {
        if case .found(let entry) = answer { knownVersion = entry.version }
        if case .updated(let result) = answer { knownVersion = result.version ?? knownVersion }
    }

    /// The next call; `wall` is what the clock of its node says.
    mutating func nextCall(at wall: WallTime) -> ClientCall {
        if remainingCount == 0 {
            remainingCount = Self.lengths.lowerBound + chance.next(below: Self.lengths.count)
            (key, knownVersion) = (chance.next(below: sequences.keyCount), nil)
        }
        remainingCount -= 1
        let number = workload.keyCount + key
        let read = ClientCall.request(
            .read(key: keys[number], level: workload.readLevel ?? .one), keys: [number])
        if exchange(&readsBack, with: false) { return read }
        if sequences.localPercentage > 0, chance.next(below: 100) < sequences.localPercentage {
            (readsBack, remainingCount) = (true, remainingCount + 1)
            return .request(.update(localUpdate(of: keys[number]), concern: .local), keys: [number])
        }
        if isDue(sequences.listingInterval) { return .listing }
        if isDue(sequences.flushInterval) {
            let spaces: [KeySpace?] = workload.sequenceSpaces + (workload.clientCount == 0 ? [nil] : [])
            return .flush(spaces[chance.next(below: spaces.count)])
        }
        let concern = workload.writeConcern.flatMap { $0 == .local ? nil : $0 } ?? .one
        switch chance.next(below: 20) {
        case 0..<6: return read
        case 6: return .request(.orderedRead(key: keys[number]), keys: [number])
        case 7..<9: return transaction(concern, at: wall)
        default: return .request(.update(update(of: key, at: wall), concern: concern), keys: [number])
        }
    }

    /// The requests of a pipeline on one key, and the number of that key.
    mutating func nextPipeline(at wall: WallTime) -> (requests: [CacheRequest], key: Int) {
        (key, knownVersion) = (chance.next(below: sequences.keyCount), nil)
        let (name, onlyEdits) = (keys[workload.keyCount + key], chance.next(below: 2) == 0)
        let requests = (0..<2 + chance.next(below: 12)).map { _ -> CacheRequest in
            guard chance.next(below: 4) > 0 else { return .read(key: name, level: .one) }
            let edit = EntryUpdate(key: name, value: edit(of: key), expiry: .keep)
            return .update(onlyEdits ? edit : update(of: key, at: wall), concern: .one)
        }
        return (requests, workload.keyCount + key)
    }

    /// Whether this request is one of those that all clients together make every `interval`.
    private mutating func isDue(_ interval: Duration?) -> Bool {
        guard let interval else { return false }
        let meanLength = (Self.lengths.lowerBound + Self.lengths.upperBound) / 2
        return chance.duration(in: .zero...interval) < sequences.pause / (sequences.clientCount * meanLength)
    }

    // MARK: Changes

    /// Changes the key, perhaps only if it is as it was last seen, and reads or changes the other key of its slot.
    private mutating func transaction(_ concern: WriteConcern, at wall: WallTime) -> ClientCall {
        let (number, other) = (workload.keyCount + key, workload.keyCount + (key ^ 1))
        let first = EntryUpdate(key: keys[number], value: edit(of: key), expiry: .keep)
        let requirement = SlotTransaction.Requirement(key: keys[number], version: knownVersion)
        var steps: [SlotTransaction.Step] = [.update(first)]
        if other < keys.count {
            steps.append(
                chance.next(below: 2) == 0 ? .read(key: keys[other]) : .update(update(of: key ^ 1, at: wall)))
        }
        let transaction = SlotTransaction(
            requiring: chance.next(below: 2) == 0 ? [requirement] : [], steps: steps)
        return .request(
            .transaction(transaction, concern: concern), keys: Array([number, other].prefix(steps.count)))
    }

    private mutating func update(of key: Int, at wall: WallTime) -> EntryUpdate {
        let name = keys[workload.keyCount + key]
        let deadline = wall + chance.duration(in: workload.timeToLive)
        let expiry: EntryUpdate.ExpiryChange =
            chance.next(below: 100) < workload.expiringPercentage ? .at(deadline) : .never
        switch chance.next(below: 20) {
        case 0..<5: return EntryUpdate(key: name, value: value(of: key), expiry: expiry)
        case 5..<9: return EntryUpdate(key: name, value: edit(of: key), expiry: .keep)
        case 9: return EntryUpdate(key: name, value: edit(of: key), expiry: .keepOrBegin(at: deadline))
        case 10: return EntryUpdate(key: name, value: .delete)
        case 11, 12: return EntryUpdate(key: name, condition: .ifPresent, value: .delete)
        case 13: return EntryUpdate(key: name, condition: .ifAbsent, value: value(of: key), expiry: expiry)
        case 14: return EntryUpdate(key: name, condition: .ifPresent, value: value(of: key), expiry: .keep)
        case 15:
            let condition: EntryUpdate.Condition = knownVersion.map { .ifVersion($0) } ?? .ifAbsent
            return EntryUpdate(
                key: name, condition: condition, value: chance.next(below: 3) == 0 ? .delete : value(of: key))
        case 16: return EntryUpdate(key: name, value: value(of: key), expiry: expiry, reportsPrevious: true)
        case 17: return EntryUpdate(key: name, value: .keep, expiry: .at(deadline))
        case 18: return EntryUpdate(key: name, value: .keep, expiry: .never)
        default:
            let conditions = EntryUpdate.ExpiryCondition.allCases
            let condition = conditions[chance.next(below: conditions.count)]
            return EntryUpdate(
                key: name, condition: .ifExpiry(condition), value: .keep, expiry: .at(deadline))
        }
    }

    private mutating func localUpdate(of name: [UInt8]) -> EntryUpdate {
        let text = Array("\(chance.next(below: 1 << 40))".utf8)
        return switch chance.next(below: 4) {
        case 0: EntryUpdate(key: name, value: .store(text))
        case 1:
            EntryUpdate(
                key: name, value: text, behind: EntryLabel(tags: [TagID(tag: name.span)]), expiry: .never)
        case 2: EntryUpdate(key: name, value: .delete)
        default: EntryUpdate(key: name, condition: .ifPresent, value: .delete)
        }
    }

    /// Keys with even numbers are counters, the others texts.
    private mutating func value(of key: Int) -> EntryUpdate.ValueChange {
        let name = chance.next(below: 1 << 40)
        guard key % 2 == 1 else { return .store(Array("\(name)".utf8)) }
        let sizes = workload.valueSizes.draw(&chance)
        return .store(
            ValueContent(operation: name, key: key).bytes(
                count: sizes.lowerBound + chance.next(below: sizes.count)))
    }

    private mutating func edit(of key: Int) -> EntryUpdate.ValueChange {
        let amount = 1 + chance.next(below: 1_000)
        return .edit(key % 2 == 0 ? .add(Int64(amount)) : .append(Array("+\(amount)".utf8)))
    }
}
