/// One access to one key, as a trace has it.
package struct TraceRequest: Hashable, Sendable {
    /// What happens to the key; the raw value is the word in a table.
    package enum Operation: String, Hashable, Sendable, CaseIterable {
        case read, write, delete
        /// A write if the key is absent.
        case add
        /// A write if the key is present.
        case replace
        /// A change of a part of the value, which keeps the TTL.
        case edit
        /// A new TTL, or none.
        case expire
    }

    package var operation: Operation
    package var key: ArraySlice<UInt8>
    /// The request's time, from the trace's own origin; `nil` in a trace without times.
    package var nanoseconds: Int64?
    /// Equal for the requests of one client.
    package var client: UInt64 = 0
    /// The length of the original key, if ``key`` is a substitute such as a hash.
    package var keyByteCount: Int?
    /// The slot of the original key.
    package var slot: Int?
    /// Zero in a read means that the traced cache had no value.
    package var valueByteCount: Int?
    /// The value, if the trace has it.
    package var value: ArraySlice<UInt8>?
    package var timeToLive: Duration?
    /// How many reads of keys outside of the sample came since the previous request.
    package var skippedReadCount = 0

    package init(_ operation: Operation, of key: ArraySlice<UInt8>) {
        self.operation = operation
        self.key = key
    }
}
