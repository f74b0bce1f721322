public import Synchronization

/// How many bytes the connections of a node, to clients and to peers, hold in buffers together.
///
/// While it is exhausted, the node reads less from its clients. What that cannot bound is limited by ``clients``.
@usableFromInline
package final class BufferBudget: Sendable {
    /// The bytes that one connection has charged to the budget.
    package struct Share {
        package private(set) var byteCount = 0

        package init() {}

        /// Replaces the connection's charge with `byteCount`.
        @inline(__always)
        package mutating func set(_ byteCount: Int, in budget: @autoclosure () -> BufferBudget?) {
            let counted = byteCount < BufferBudget.smallByteCount ? 0 : byteCount
            guard counted != self.byteCount else { return }
            budget()?.usedByteCount.add(counted - self.byteCount, ordering: .relaxed)
            self.byteCount = counted
        }
    }

    /// A connection that holds less is not counted, so that threads share no memory for small requests.
    package static var smallByteCount: Int { 8 << 10 }

    @usableFromInline package let limitInBytes: Int
    @usableFromInline let usedByteCount = Atomic(0)

    package let clients = ClientBuffers()

    package init(memoryLimitInBytes: Int) { limitInBytes = max(memoryLimitInBytes / 64, 2 << 20) }

    /// Inlinable for `.ci/run requests`.
    @inlinable
    package var isExhausted: Bool { usedByteCount.load(ordering: .relaxed) >= limitInBytes }

    package var isHalfUsed: Bool { usedByteCount.load(ordering: .relaxed) >= limitInBytes / 2 }
}
