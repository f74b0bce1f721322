import GridCollections
import GridIdentity
private import Synchronization

/// A table by 64-bit hash for lookups on every write; a lock-free filter answers for most hashes that are absent.
final class FilteredTable<Value: Sendable>: Sendable {
    private struct Node: Sendable {
        let hash: UInt64
        /// `nil` in a free node.
        var value: Value?
        var next: Int32
    }

    /// The hashes that share a bit of the filter form a chain, which ends with −1; so do the free nodes.
    private struct State: Sendable {
        var nodes: [Node] = []
        /// For each bit; empty until there is a value.
        var firsts: [Int32] = []
        var firstFree: Int32 = -1

        func index(of hash: UInt64) -> Int? {
            var index = firsts.isEmpty ? -1 : Int(firsts[Int(bit(of: hash).index)])
            while index >= 0, nodes[index].hash != hash { index = Int(nodes[index].next) }
            return index < 0 ? nil : index
        }
    }

    private let state = Locked(State())
    private let filter = AtomicSlotSet()
    private let total = Atomic(0)

    var count: Int { @inline(__always) get { total.load(ordering: .sequentiallyConsistent) } }

    /// All values, in an order that depends only on the table's history.
    var values: [Value] { state.withLock { $0.nodes.compactMap(\.value) } }

    subscript(hash: UInt64) -> Value? {
        guard mayContain(hash) else { return nil }
        return state.withLock { state in state.index(of: hash).flatMap { state.nodes[$0].value } }
    }

    func mayContain(_ hash: UInt64) -> Bool { filter.contains(Self.bit(of: hash)) }

    /// Changes, adds or removes the value of a hash.
    func update(_ hash: UInt64, _ change: (inout Value?) -> Void) {
        state.withLock { state in
            if let index = state.index(of: hash) {
                change(&state.nodes[index].value)
                if state.nodes[index].value == nil { unlink(index, in: &state) }
            } else {
                var value: Value?
                change(&value)
                if let value { insert(value, for: hash, in: &state) }
            }
        }
    }

    /// - Complexity: O(n).
    func removeAll(where isObsolete: (Value) -> Bool) {
        guard count > 0 else { return }
        state.withLock { state in
            for index in state.nodes.indices
            where count > 0 && state.nodes[index].value.map(isObsolete) == true {
                state.nodes[index].value = nil
                unlink(index, in: &state)
            }
        }
    }

    private func insert(_ value: Value, for hash: UInt64, in state: inout State) {
        let bit = Self.bit(of: hash)
        if state.firsts.isEmpty { state.firsts = Array(repeating: -1, count: KeySlot.count) }
        let node = Node(hash: hash, value: value, next: state.firsts[Int(bit.index)])
        if state.firstFree < 0 {
            state.firsts[Int(bit.index)] = Int32(state.nodes.count)
            state.nodes.append(node)
        } else {
            state.firsts[Int(bit.index)] = state.firstFree
            state.firstFree = exchange(&state.nodes[Int(state.firstFree)], with: node).next
        }
        filter.insert(bit)
        total.add(1, ordering: .sequentiallyConsistent)
    }

    private func unlink(_ index: Int, in state: inout State) {
        let bit = Self.bit(of: state.nodes[index].hash)
        let next = exchange(&state.nodes[index].next, with: exchange(&state.firstFree, with: Int32(index)))
        var earlier = Int(state.firsts[Int(bit.index)])
        if earlier == index {
            state.firsts[Int(bit.index)] = next
            if next < 0 { filter.remove(bit) }
        } else {
            while state.nodes[earlier].next != index { earlier = Int(state.nodes[earlier].next) }
            state.nodes[earlier].next = next
        }
        guard total.subtract(1, ordering: .sequentiallyConsistent).newValue == 0 else { return }
        state.nodes.removeAll(keepingCapacity: state.nodes.capacity <= 2_048)
        state.firstFree = -1
    }

    private static func bit(of hash: UInt64) -> KeySlot {
        KeySlot(index: UInt16((hash >> 16) % UInt64(KeySlot.count)))
    }
}
