import GridDeterminism
import GridSimulatedCluster
import GridSimulator

/// A sequence of keys that are asked for, as numbers; a key that is missing is stored at once.
struct RequestTrace {
    let name: String
    let keys: [UInt32]

    private static let requestCount = 2_000_000
    /// How many keys the skewed requests are about.
    private static let keyCount = 280_000

    /// What caches meet: popular keys, scans among them, rounds through more than fits, and fashions.
    ///
    /// `capacity`: about how many entries the cache holds.
    static func all(capacity: Int) -> [RequestTrace] {
        let zipf = ZipfTable(count: keyCount, skewPartsPerMillion: 990_000)
        var stream = KeyedRandom(seed: 1).stream(.request)
        let popular = (0..<requestCount).map { _ in UInt32(zipf.draw(&stream)) }
        return [
            RequestTrace(name: "zipf 0.99", keys: popular),
            RequestTrace(name: "zipf, every other key once", keys: mixing(popular) { UInt32(keyCount + $0) }),
            RequestTrace(name: "zipf, scans in a row", keys: interruptingWithScans(popular)),
            RequestTrace(
                name: "zipf and a loop", keys: mixing(popular) { UInt32(keyCount + $0 % (capacity * 3 / 2)) }),
            RequestTrace(name: "loop", keys: (0..<requestCount).map { UInt32($0 % (capacity * 5 / 4)) }),
            RequestTrace(name: "zipf, shifting", keys: shifting(popular)),
            RequestTrace(name: "zipf, new prefix", keys: changingPrefix(popular)),
            RequestTrace(name: "written, read later", keys: readLater(after: capacity / 4)),
        ]
    }

    private static func mixing(_ popular: [UInt32], with other: (Int) -> UInt32) -> [UInt32] {
        popular.indices.map { $0 % 2 == 0 ? popular[$0] : other($0 / 2) }
    }

    /// After a hundred thousand requests each, fifty thousand keys are asked for once.
    private static func interruptingWithScans(_ popular: [UInt32]) -> [UInt32] {
        popular.indices.map { position in
            position % 150_000 < 100_000 ? popular[position] : UInt32(keyCount + position)
        }
    }

    /// Three times, all keys are replaced by new ones.
    private static func changingPrefix(_ popular: [UInt32]) -> [UInt32] {
        popular.indices.map { popular[$0] + UInt32($0 * 4 / popular.count * keyCount) }
    }

    /// Each key is asked for twice, with `distance` new keys in between; the first time is its write.
    private static func readLater(after distance: Int) -> [UInt32] {
        (0..<requestCount).map { (position: Int) in
            let lead = position.isMultiple(of: 2) ? distance : 0
            return UInt32(position / 2 + lead)
        }
    }

    /// Ten times, other keys become the popular ones.
    private static func shifting(_ popular: [UInt32]) -> [UInt32] {
        popular.indices.map { position in
            (popular[position] + UInt32(position * 10 / popular.count * 7_919)) % UInt32(keyCount)
        }
    }
}
