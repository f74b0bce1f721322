/// The end of what an ``Outbox`` held at one moment.
package struct OutboxPosition: Hashable, Sendable {
    /// The number of the next changed key.
    let keys: UInt64
    /// The number of the message that carries the last invalidation.
    let invalidations: UInt64
    /// How many changes had overflowed, and so have no number.
    let overflowCount: UInt64
}
