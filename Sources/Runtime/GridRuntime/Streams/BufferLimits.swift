/// The limits that a ``BufferLedger`` enforces.
package struct BufferLimits: Hashable, Sendable {
    package static var none: BufferLimits { BufferLimits(byteCount: .max, requestsByteCount: .max) }

    /// The limit on the backlog of all clients.
    package let byteCount: Int
    /// The limit on the large requests in transit, which one request may exceed; it is lower, because each is copied several times.
    package let requestsByteCount: Int

    package init(byteCount: Int, requestsByteCount: Int) {
        (self.byteCount, self.requestsByteCount) = (byteCount, requestsByteCount)
    }
}
