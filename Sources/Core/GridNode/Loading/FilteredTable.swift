import GridCollections
import GridIdentity
private import Synchronization

/// A table by 64-bit hash for lookups on every write; a lock-free filter answers for most hashes that are absent.
final class FilteredTable<Value: Sendable>: Sendable {
    private struct State: Sendable {
        var values = OrderedKeyMap<(hash: UInt64, value: Value)>()
        /// How many hashes each bit of the filter stands for; empty until there is one.
        var counts: [UInt32] = []
    }

    private let state = Locked(State())
    private let filter = AtomicSlotSet()
    private let total = Atomic(0)

    var count: Int { @inline(__always) get { total.load(ordering: .sequentiallyConsistent) } }

    /// All values, in the order in which they were added.
    var values: [Value] { state.withLock { $0.values.elements.map(\.value.value) } }

    subscript(hash: UInt64) -> Value? {
        filter.contains(Self.bit(of: hash)) ? state.withLock { $0.values[hash.keyBytes]?.value } : nil
    }

    func mayContain(_ hash: UInt64) -> Bool { filter.contains(Self.bit(of: hash)) }

    /// Changes, adds or removes the value of a hash.
    func update(_ hash: UInt64, _ change: (inout Value?) -> Void) {
        let key = hash.keyBytes
        state.withLock { state in
            var value = state.values[key]?.value
            change(&value)
            if let value {
                if state.values.updateValue((hash, value), forKey: key) == nil {
                    count(hash, by: 1, in: &state)
                }
            } else if state.values.removeValue(forKey: key) != nil {
                count(hash, by: -1, in: &state)
            }
        }
    }

    /// - Complexity: O(n).
    func removeAll(where isObsolete: (Value) -> Bool) {
        guard count > 0 else { return }
        state.withLock { state in
            for (key, element) in state.values.elements where isObsolete(element.value) {
                state.values.removeValue(forKey: key)
                count(element.hash, by: -1, in: &state)
            }
        }
    }

    private func count(_ hash: UInt64, by step: Int, in state: inout State) {
        let bit = Self.bit(of: hash)
        if state.counts.isEmpty { state.counts = Array(repeating: 0, count: KeySlot.count) }
        let count = Int(state.counts[Int(bit.index)]) + step
        state.counts[Int(bit.index)] = UInt32(count)
        if count == 0 { filter.remove(bit) } else { filter.insert(bit) }
        total.add(step, ordering: .sequentiallyConsistent)
    }

    private static func bit(of hash: UInt64) -> KeySlot {
        KeySlot(index: UInt16((hash >> 16) % UInt64(KeySlot.count)))
    }
}

extension UInt64 {
    /// The number as a key of an ``GridCollections/OrderedKeyMap``.
    var keyBytes: [UInt8] { (0..<8).map { UInt8(truncatingIfNeeded: self >> (8 * $0)) } }
}
