private import GridCollections

/// The callers at this member that hold or want a lock, or a turn at a counter, in the order of their arrival.
///
/// Only the first caller of a lock talks to the cluster, so a release wakes one caller per member. Empty queues are removed.
final class LockQueues: Sendable {
    let held = HeldLocks()

    private let queues = Locked<[[UInt8]: [Alarm]]>([:])

    /// `alarm` rings when the caller becomes the first.
    func add(_ alarm: Alarm, for key: [UInt8]) { queues.withLock { $0[key, default: []].append(alarm) } }

    func isFirst(_ alarm: Alarm, for key: [UInt8]) -> Bool { queues.withLock { $0[key]?.first === alarm } }

    func remove(_ alarm: Alarm, for key: [UInt8]) {
        let next = queues.withLock { queues -> Alarm? in
            guard let index = queues[key]?.firstIndex(where: { $0 === alarm }) else { return nil }
            queues[key]?.remove(at: index)
            if queues[key]?.isEmpty == true { queues[key] = nil }
            return index == 0 ? queues[key]?.first : nil
        }
        next?.ring()
    }
}
