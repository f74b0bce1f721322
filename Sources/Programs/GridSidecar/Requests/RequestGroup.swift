import GridDeterminism
import GridDriver
import GridReplication
import GridRuntime
import GridStore

/// The requests of one command that names many keys, carried out side by side.
///
/// A bounded number is under way at a time, so that one client with a million keys leaves room for others, and so is a bounded
/// number of bytes, so that no connection to a peer fills up. A large group is begun in turns, between which its loop serves others.
final class RequestGroup: @unchecked Sendable {
    // `@unchecked Sendable`: it is confined to the thread of the plane's loop, to which it submits its next turn.

    /// For how many keys requests are begun in one turn, and are under way together.
    private static let maximumKeyCount = 4_096
    /// How many requests of one group are under way at most.
    private static let maximumPendingCount = 256
    /// About how many bytes of values are under way at most.
    private static let maximumPendingByteCount = 4 << 20
    /// What a value is taken to weigh until the first one has come from another node.
    private static let assumedValueByteCount = 128 << 10

    private let requests: [CacheRequest]
    /// What is needed of the values that are read.
    private let part: ValuePart
    private let plane: PlaneDriver
    private let node: NodeDriver
    private let wall: WallTime
    private let completion: ([CacheAnswer]) -> Void
    /// In the order of the requests; what is not answered yet is missing.
    private var answers: [CacheAnswer]
    private var begunCount = 0
    private var answeredCount = 0
    /// Whether a turn is in progress, or submitted.
    private var isBeginning = false
    private var pendingByteCount = 0
    private var pendingKeyCount = 0
    /// The longest value that another node has answered with.
    private var longestByteCount: Int?
    /// Reads that are to be made once more, because they timed out behind long values.
    private var repetitions: [Int] = []

    private init(
        _ requests: [CacheRequest], part: ValuePart, on plane: PlaneDriver, of node: NodeDriver,
        at wall: WallTime,
        _ completion: @escaping ([CacheAnswer]) -> Void
    ) {
        self.requests = requests
        self.part = part
        self.plane = plane
        self.node = node
        self.wall = wall
        self.completion = completion
        answers = Array(repeating: .missing, count: requests.count)
    }

    /// Carries out `requests`, and calls `completion` with their answers in the same order.
    static func perform(
        _ requests: [CacheRequest], part: ValuePart, on plane: PlaneDriver, of node: NodeDriver,
        at wall: WallTime,
        _ completion: @escaping ([CacheAnswer]) -> Void
    ) {
        let group = RequestGroup(requests, part: part, on: plane, of: node, at: wall, completion)
        // Preparing it has taken time, and the loop reads its clock once in an iteration.
        let isLarge = requests.reduce(0) { $0 + $1.keyCount } > maximumKeyCount
        if isLarge { group.submitTurn() } else { group.beginMore() }
    }

    private func submitTurn() {
        isBeginning = true
        // The connections of a loop that stops are closed.
        plane.loop.submit { self.beginMore() }
    }

    private func beginMore() {
        isBeginning = true
        var keyCount = 0
        while pendingCount < Self.maximumPendingCount, pendingByteCount < Self.maximumPendingByteCount,
            pendingKeyCount < Self.maximumKeyCount
        {
            if let index = repetitions.popLast() {
                ask(index, mayRepeat: false)
                continue
            }
            guard begunCount < requests.count else { break }
            guard keyCount < Self.maximumKeyCount else { return submitTurn() }
            let index = begunCount
            begunCount += 1
            keyCount += requests[index].keyCount
            if let answer = node.performLocally(requests[index], part: part, at: wall) {
                receive(answer, at: index)
            } else {
                ask(index, mayRepeat: !requests[index].isUpdate)
            }
        }
        isBeginning = false
        if answeredCount == requests.count { completion(answers) }
    }

    private var pendingCount: Int { begunCount - answeredCount - repetitions.count }

    private func ask(_ index: Int, mayRepeat: Bool) {
        let byteCount =
            requests[index].isUpdate
            ? requests[index].byteCount : longestByteCount ?? Self.assumedValueByteCount
        pendingByteCount += byteCount
        pendingKeyCount += requests[index].keyCount
        plane.perform(requests[index], part: part) { [self] answer in
            pendingByteCount -= byteCount
            pendingKeyCount -= requests[index].keyCount
            let answerByteCount = if case .found(let entry) = answer { entry.value.count } else { 0 }
            longestByteCount = max(longestByteCount ?? 0, answerByteCount)
            if mayRepeat, case .failed(.timedOut) = answer, longestByteCount ?? 0 > Self.assumedValueByteCount
            {
                repetitions.append(index)
            } else {
                receive(answer, at: index)
            }
            // What is answered at once is looked at by the loop that began it.
            if !isBeginning { beginMore() }
        }
    }

    private func receive(_ answer: CacheAnswer, at index: Int) {
        answers[index] = answer
        answeredCount += 1
    }
}

extension CacheRequest {
    fileprivate var keyCount: Int {
        if case .transaction(let transaction, _) = self { transaction.steps.count } else { 1 }
    }
}
