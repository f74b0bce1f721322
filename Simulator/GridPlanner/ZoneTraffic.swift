import GridPlacement
import GridTraces

/// The bytes that requests send from one zone to another in steady state.
///
/// Clients are spread over the zones as the nodes are, so each request counts with the crossings that its slot has on average.
struct ZoneTraffic: Sendable {
    /// How often the key and the value of a request cross, on average.
    private struct Crossings {
        let read: Double
        /// The share of the reads that cross at all.
        let readShare: Double
        let orderedWrite: Double
        let localWrite: Double
    }

    /// Adds up the requests of a replay.
    struct Meter {
        private let crossings: [Crossings]
        private let writesLocally: Bool
        fileprivate var reads = (count: 0.0, crossingCount: 0.0, byteCount: 0.0)
        /// The count includes the warm-up.
        fileprivate var changes = (count: 0.0, byteCount: 0.0)
        fileprivate var refillByteCount = 0.0

        /// `nil` for a cluster without two zones.
        init?(_ shape: ClusterShape) {
            guard let zoneCount = shape.zoneCount, min(zoneCount, shape.nodeCount) > 1 else { return nil }
            var shares = [Double](repeating: 0, count: zoneCount)
            for node in 0..<shape.nodeCount { shares[shape.zone(of: node)] += 1 / Double(shape.nodeCount) }
            let askedCount = min(shape.readOwnerCount, shape.copyCount)
            writesLocally = shape.writesLocally && !shape.asksPrimaries
            crossings = shape.owners(among: Array(0..<shape.nodeCount)).map { owners in
                let zones = owners.map { shape.zone(of: Int($0)) }
                let distinct = Set(zones).sorted()
                let elsewhere = 1 - shares[zones[0]]
                let withoutCopy = max(0, distinct.reduce(1) { $0 - shares[$1] })
                var read = (count: withoutCopy * Double(askedCount), share: withoutCopy)
                for zone in distinct {
                    let farCount = max(0, askedCount - zones.count { $0 == zone })
                    read.count += shares[zone] * Double(farCount)
                    if farCount > 0 { read.share += shares[zone] }
                }
                if shape.asksPrimaries {
                    let farCount = max(0, askedCount - zones.count { $0 == zones[0] })
                    read = (elsewhere + Double(farCount), farCount > 0 ? 1 : elsewhere)
                }
                let spreading = Double(
                    shape.writesToEachCopy ? zones.count { $0 != zones[0] } : distinct.count - 1)
                return Crossings(
                    read: read.count, readShare: read.share, orderedWrite: elsewhere + spreading,
                    localWrite: withoutCopy + spreading)
            }
        }

        /// `missCount`: how many of the request's repetitions went to the origin.
        mutating func add(_ request: SampledRequest, missCount: Int, isSteady: Bool) {
            let (count, slot) = (Double(request.count), crossings[Int(request.slot)])
            if request.operation != .read { changes.count += count }
            guard isSteady else { return }
            let head = Double(ZoneTraffic.overheadByteCount + Int(request.keyByteCount))
            let value = Double(max(0, request.valueByteCount))
            let blindWrite = writesLocally ? slot.localWrite : slot.orderedWrite
            switch request.operation {
            case .read:
                reads.count += count
                reads.crossingCount += count * slot.readShare
                reads.byteCount += slot.read * (count * head + (count - Double(missCount)) * value)
                if request.refills { refillByteCount += Double(missCount) * blindWrite * (head + value) }
            case .write: changes.byteCount += count * blindWrite * (head + value)
            case .delete: changes.byteCount += count * blindWrite * head
            case .add, .replace, .edit: changes.byteCount += count * slot.orderedWrite * (head + value)
            case .expire: changes.byteCount += count * slot.orderedWrite * head
            }
        }
    }

    /// What a request and its reply, or a replicated change, take beside key and value.
    static let overheadByteCount = 40
    private static let secondsPerMonth = 30.0 * 86_400

    let readBytesPerSecond: Double
    /// Of changes, and of the values that the application stores after a miss.
    let writeBytesPerSecond: Double
    /// Which share of the reads leaves the client's zone.
    let readShare: Double

    /// Scales a sample up to all requests; `scale` is the share of the keys that it has.
    init(_ meter: Meter, of traffic: Traffic, _ replay: Replay, scale: Double) {
        let seconds = max(1, Double(traffic.milliseconds - replay.warmUpMilliseconds) / 1_000)
        let changeCount = Double(traffic.requestCount - traffic.readCount) / traffic.recordedFraction
        // A sample has a hot key or lacks it, so requests are scaled by their known number; misses are spread over the keys.
        readBytesPerSecond =
            meter.reads.byteCount / max(1, meter.reads.count) * replay.steadyReadCount / seconds
        writeBytesPerSecond =
            (meter.changes.byteCount / max(1, meter.changes.count) * changeCount + meter.refillByteCount
                / scale) / seconds
        readShare = meter.reads.crossingCount / max(1, meter.reads.count)
    }

    var bytesPerSecond: Double { readBytesPerSecond + writeBytesPerSecond }

    /// In 30 days; at most what an integer holds, whatever a trace claims.
    var bytesPerMonth: Double { min(bytesPerSecond * Self.secondsPerMonth, 0x1p62) }
}
