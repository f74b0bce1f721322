import GridDeterminism
import GridStore

/// The model of one large hash or sorted set: ballast, and a counter for each client.
///
/// It keeps no elements, so a change costs the same at any size.
final class LargeCollection {
    private static let elementByteCount = 256
    /// How many elements one call adds while the collection is filled.
    private static let batchCount = 256

    let key: CheckedKey
    private let ballastCount: Int
    private var filledCount = 0
    /// For each client, the sum that it was told last, and how many increments it has sent.
    private var counters: [(told: Int, sent: Int)]

    init(key: Int, _ workload: LargeCollections, _ watch: KeyWatch, in world: World) {
        self.key = CheckedKey(key, key % 2 == 0 ? .hash : .sortedSet, watch, in: world)
        ballastCount = workload.byteCount / Self.elementByteCount
        counters = Array(repeating: (0, 0), count: workload.clientCount)
    }

    /// The next part of the ballast that no call has confirmed, if there is any.
    var unfilled: Range<Int>? {
        filledCount < ballastCount ? filledCount..<min(filledCount + Self.batchCount, ballastCount) : nil
    }

    /// A sixth of the ballast, which is more than the journal of a collection holds.
    var bulk: Range<Int> { 0..<ballastCount / 6 }

    func noteFilled(_ members: Range<Int>) { filledCount = max(filledCount, members.upperBound) }

    func put(_ members: Range<Int>, value: Int) -> CollectionOperation {
        members.reduce(into: CollectionOperation(.put, of: key.kind)) { operation, member in
            key.append(CheckedKey.name(of: member, byteCount: Self.elementByteCount), value, to: &operation)
        }
    }

    func increment(by client: Int) -> CollectionOperation {
        counters[client].sent += 1
        var operation = CollectionOperation(.add, of: key.kind)
        key.append(name(of: client), 1, to: &operation)
        return operation
    }

    /// A client has been told the sum of its increments.
    func note(_ result: CollectionResult, of client: Int, in world: World) {
        let (sum, counter) = (result.copiedItems.first.flatMap(key.number) ?? 0, counters[client])
        counters[client].told = sum
        let finding =
            "client \(client) was told \(counter.told) and then \(sum), of \(counter.sent) increments"
        key.report(counter.told < sum && sum <= counter.sent ? nil : finding, in: world)
    }

    /// Checks that the owners end with all of the ballast and every acknowledged increment.
    func judge(in world: World) {
        guard let elements = key.agreedElements(in: world) else { return }
        let heldCount = elements.count { $0.key.count == Self.elementByteCount }
        key.report(
            heldCount < filledCount ? "\(heldCount) of \(filledCount) members are left" : nil, in: world)
        for (client, counter) in counters.enumerated() {
            let sum = elements[name(of: client)].flatMap(key.number) ?? 0
            let finding = "client \(client) was told \(counter.told), and the owners hold \(sum)"
            key.report(counter.told <= sum && sum <= counter.sent ? nil : finding, in: world)
        }
    }

    private func name(of client: Int) -> [UInt8] { Array("counter-\(client)".utf8) }
}
