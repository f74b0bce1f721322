import GridDeterminism

/// How many batches may be unconfirmed on the way to one peer, and how long a change waits for others to share its batch.
///
/// A long link needs more in flight to be filled. The additional batches go only while the transport takes them, because requests share
/// the connection and wait behind them.
struct LinkWindow {
    private static let maximumBatchCount = 64

    /// How many batches may be in flight: the configured number, and one more for each millisecond of the round trip.
    let batchCount: Int
    /// The time between small batches; it grows with the round trip, so that they do not use up the window of a long link.
    let interval: Duration

    /// Batches that follow each other within this time are a steady stream; a timer may make each of them one interval late.
    var steadyInterval: Duration { interval + interval + interval }

    @inline(__always)
    init(_ configuration: borrowing DataPlaneConfiguration, roundTrip: Duration) {
        let (least, shortest) = (configuration.maximumBatchesInFlight, configuration.batchWindow)
        guard _slowPath(roundTrip != .zero) else {
            (batchCount, interval) = (least, shortest)
            return
        }
        batchCount = max(least, min(least + Int(roundTrip.wholeMilliseconds), Self.maximumBatchCount))
        interval = max(shortest, roundTrip * 2 / Self.maximumBatchCount)
    }
}
