import GridDeterminism

/// How many batches may be unconfirmed on the way to one peer, and how long a change waits for company.
///
/// A long link needs more in flight to be filled. The additional batches go only while the transport takes them, because requests share
/// the connection and wait behind them.
struct LinkWindow {
    private static let maximumBatchCount = 64

    /// One more for each millisecond of the round trip.
    let batchCount: Int
    /// Small batches then spread over the round trip, and leave room in the window of a long link.
    let interval: Duration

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
