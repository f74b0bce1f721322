import GridTraces

/// A request of a sampled key, in 40 bytes.
struct SampledRequest: Sendable {
    /// Stands for the key, and decides whether it is in a sample.
    let keyHash: UInt64
    /// Since the first request.
    let milliseconds: Int64
    /// How many reads of all keys came before.
    let earlierReadCount: Int64
    /// Negative while it is not known.
    var valueByteCount: Int32
    /// In seconds; zero for none.
    var timeToLive: Float
    let keyByteCount: UInt16
    let slot: UInt16
    /// How often it was made in quick succession.
    var count: UInt16 = 1
    let operation: TraceRequest.Operation
    /// Whether the application stores the value when this read misses.
    var refills = true

    var stores: Bool { operation != .read && operation != .delete && operation != .expire }
}

/// A share of all keys; a smaller share is a part of a larger one.
///
/// Source: Waldspurger et al., "Efficient MRC Construction with SHARDS" (FAST 2015).
struct KeyShare: Sendable {
    let fraction: Double
    private let greatestHash: UInt64

    init(_ fraction: Double) {
        self.fraction = min(fraction, 1)
        greatestHash = fraction >= 1 ? .max : UInt64(fraction * 0x1p63) << 1
    }

    func contains(_ keyHash: UInt64) -> Bool { keyHash <= greatestHash }
}
