import GridCommands
import GridDeterminism
import GridDriver
import GridReplication
import GridRuntime
import GridStore

/// The requests of one command that names many keys, executed concurrently.
///
/// A bounded number is in flight at a time, so that one client with a million keys leaves room for others. A large group is
/// started in batches ("turns"), between which its loop serves other clients.
final class RequestGroup: @unchecked Sendable {
    // `@unchecked Sendable`: it is confined to the thread of the plane's loop, to which it submits its next turn.

    /// What is read for the command.
    struct Reading {
        /// What is needed of each value.
        let part: ValuePart
        /// Once the values exceed this, the remaining reads fail, because a command may name a long value a million times.
        let maximumByteCount: Int
        let values: CommandValues
        let locks: LockingCommand
    }

    /// The most keys whose requests are started in one turn, and the most that are in flight together.
    private static let maximumKeyCount = 4_096
    /// How many requests of one group are under way at most.
    private static let maximumPendingCount = 256

    private let requests: [CacheRequest]
    private let reading: Reading
    private let plane: PlaneDriver
    private let node: NodeDriver
    private let wall: WallTime
    private let completion: ([CacheAnswer]) -> Void
    /// The answers in the order of the requests, with `.missing` as a placeholder for those still pending.
    private var answers: [CacheAnswer]
    private var begunCount = 0
    private var answeredCount = 0
    /// Whether a turn is in progress, or submitted.
    private var isBeginning = false
    private var pendingKeyCount = 0
    private var valueByteCount = 0
    private lazy var makesChanges = requests.contains(where: \.isUpdate)

    private init(
        _ requests: [CacheRequest], _ reading: Reading, on plane: PlaneDriver, of node: NodeDriver,
        at wall: WallTime,
        _ completion: @escaping ([CacheAnswer]) -> Void
    ) {
        self.requests = requests
        self.reading = reading
        self.plane = plane
        self.node = node
        self.wall = wall
        self.completion = completion
        answers = Array(repeating: .missing, count: requests.count)
    }

    /// Carries out `requests`, and calls `completion` with their answers in the same order.
    static func perform(
        _ requests: [CacheRequest], _ reading: Reading, on plane: PlaneDriver, of node: NodeDriver,
        at wall: WallTime,
        _ completion: @escaping ([CacheAnswer]) -> Void
    ) {
        let group = RequestGroup(requests, reading, on: plane, of: node, at: wall, completion)
        let isLarge = requests.reduce(0) { $0 + $1.keyCount } > maximumKeyCount
        group.begin(isLarge: isLarge)
    }

    private func begin(isLarge: Bool) {
        if requests.first?.attemptsLocks == true {
            let byteCount = requests.reduce(0) { $0 + reading.values.lockedReadSize(of: $1.key).byteCount }
            guard byteCount <= maximumLockedByteCount else {
                return completion(requests.map { _ in refusal(byteCount) })
            }
        }
        // A transaction that was postponed waits before it takes its locks again.
        guard requests.first?.attemptsLocks != true || reading.values.admitsLockedReads() else {
            _ = plane.loop.schedule(after: ClientBuffers.retryInterval) {
                if $0 { self.begin(isLarge: isLarge) }
            }
            return
        }
        // Start a large group in the next iteration: preparing it took time, and the loop's cached clock is stale until then.
        if isLarge { submitTurn() } else { beginMore() }
    }

    private func submitTurn() {
        isBeginning = true
        // A failed submission needs no handling, because a loop that stops closes its connections.
        plane.loop.submit { self.beginMore() }
    }

    private func beginMore() {
        isBeginning = true
        var keyCount = 0
        while pendingCount < Self.maximumPendingCount, pendingKeyCount < Self.maximumKeyCount {
            guard begunCount < requests.count else { break }
            guard keyCount < Self.maximumKeyCount else { return submitTurn() }
            let index = begunCount
            begunCount += 1
            keyCount += requests[index].keyCount
            if valueByteCount > reading.maximumByteCount, requests[index].onlyReads {
                receive(refusal(valueByteCount), at: index)
            } else if let answer = performLocally(requests[index]) {
                receive(answer, at: index)
            } else {
                ask(index)
            }
        }
        isBeginning = false
        guard answeredCount == requests.count else { return }
        reading.locks.endRound()
        completion(answers)
    }

    /// A transaction may read more than a reply holds, because a script need not return what it reads.
    private var maximumLockedByteCount: Int { min(reading.maximumByteCount, .max / 2) * 2 }

    private func refusal(_ byteCount: Int) -> CacheAnswer {
        .failed(.valueTooLarge(byteCount: byteCount, maximum: reading.maximumByteCount))
    }

    private var pendingCount: Int { begunCount - answeredCount }

    /// During a shortage the plane takes the reads that a change may build on, because it postpones large ones even at their primary.
    private func performLocally(_ request: CacheRequest) -> CacheAnswer? {
        if _slowPath(node.bufferBudget.clients.isShort), request.onlyReads {
            guard case .read = request else { return nil }
        }
        return node.performLocally(request, part: reading.part, at: wall)
    }

    private func ask(_ index: Int) {
        pendingKeyCount += requests[index].keyCount
        // A change waits only once it has been postponed, because it may be what frees the command's values.
        let admits = { [values = reading.values, request = requests[index]] (byteCount: Int) in
            byteCount == 0 && !request.onlyReads
                || values.admitsRead(ofByteCount: byteCount * request.copyCount)
        }
        let size =
            requests[index].attemptsLocks ? reading.values.lockedReadSize(of: requests[index].key) : .unknown
        let start = plane.loop.now
        plane.perform(requests[index], part: reading.part, size: size, admittedBy: admits) { [self] answer in
            reading.locks.note(answer, to: requests[index], since: start)
            pendingKeyCount -= requests[index].keyCount
            receive(answer, at: index)
            // If the answer came synchronously, the running `beginMore()` continues by itself.
            if !isBeginning { beginMore() }
        }
    }

    private func receive(_ answer: CacheAnswer, at index: Int) {
        // The parts of a locked transaction must all run. Their values may each be too small to be postponed, so they are dropped here.
        let isDropped =
            valueByteCount > maximumLockedByteCount && requests[index].usesLocks && answer.valueByteCount > 0
        let answer = isDropped ? withoutValues(answer, to: requests[index]) : answer
        valueByteCount += answer.valueByteCount
        reading.values.add(byteCount: answer.valueByteCount * requests[index].copyCount)
        if let size = answer.postponedSize { reading.values.expect(size, ofLockedReads: requests[index].key) }
        answers[index] = answer
        answeredCount += 1
    }

    /// A transaction that has made changes must say so, and so only its reads fail, as they do at a single primary.
    private func withoutValues(_ answer: CacheAnswer, to request: CacheRequest) -> CacheAnswer {
        let refusal = refusal(valueByteCount)
        guard makesChanges, case .transaction(let transaction, _) = request,
            case .decided(let results?) = answer,
            !zip(transaction.steps, results).contains(where: { $0.isUpdate && $1.valueByteCount > 0 })
        else { return refusal }
        return .decided(results.map { $0.valueByteCount > 0 ? refusal : $0 })
    }
}

extension CacheRequest {
    fileprivate var keyCount: Int {
        if case .transaction(let transaction, _) = self { transaction.steps.count } else { 1 }
    }

    fileprivate var attemptsLocks: Bool { locking?.act == .attempt || locking?.act == .take }

    /// Whether it neither changes nor locks anything, so that it can be refused at any moment.
    fileprivate var onlyReads: Bool { !usesLocks && !isUpdate }
}
