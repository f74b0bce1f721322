import GridIdentity
import GridReplication
import GridVersioning
import GridWire

/// Narrows the replica query of a transaction on a full primary down to the keys that another owner holds.
///
/// Its first round names the keys that the primary lacks in the messages of ``SharedPolls``, many in each. Usually no owner holds
/// any of them, and there is no second round.
struct HolderScreening: Sendable {
    /// For each respondent, the positions of the keys that it is asked about.
    private var lists: [(node: UInt16, indices: [Int])] = []
    /// For each key, how many respondents may hold it.
    private var holderCounts: [Int]
    /// Whether the lists are those of the second round.
    private(set) var isOver = false

    init(of queryRequests: [ReplicaQueryRequest], in ownership: Ownership, over rpc: borrowing PeerRPC) {
        holderCounts = Array(repeating: 0, count: queryRequests.count)
        for (index, queryRequest) in queryRequests.enumerated()
        where queryRequest.known?.standsForLoss ?? true {
            for node in ownership.respondents(of: queryRequest.slot, limit: 0) {
                let position = lists.firstIndex { $0.node == node } ?? lists.count
                if position == lists.count { lists.append((node, [])) }
                lists[position].indices.append(index)
                holderCounts[index] += 1
            }
        }
        for node in nodes where !rpc.member(node, of: ownership, supports: .sharedPolls) { isOver = true }
    }

    var nodes: [UInt16] { lists.map(\.node) }

    func indices(for node: UInt16) -> [Int] { lists.first { $0.node == node }?.indices ?? [] }

    /// Where each message to a respondent begins in its ``indices(for:)``.
    func starts(for node: UInt16) -> [Int] {
        Array(stride(from: 0, to: indices(for: node).count, by: RequestBatch.maximumCount))
    }

    func write(
        _ queryRequests: [ReplicaQueryRequest], for node: UInt16, from start: Int,
        into writer: inout WireWriter
    ) {
        let indices = indices(for: node)[start...].prefix(RequestBatch.maximumCount)
        writer.writeCount(indices.count)
        for key in indices.map({ queryRequests[$0].key }) { writer.writeCountedBytes(key.span) }
    }

    /// Takes the answer to one message; a key for which `holdings` has no byte counts as held.
    mutating func receive(_ holdings: [UInt8], of node: UInt16, from start: Int) {
        for (index, holding) in zip(indices(for: node)[start...].prefix(RequestBatch.maximumCount), holdings)
        where holding == 0 {
            holderCounts[index] -= 1
        }
    }

    /// Keeps the keys that may be held; all their owners are asked again, because one that lacks a key may have a veto.
    mutating func end() {
        isOver = true
        lists = lists.map { ($0.node, $0.indices.filter { holderCounts[$0] > 0 }) }.filter {
            !$0.indices.isEmpty
        }
    }
}
