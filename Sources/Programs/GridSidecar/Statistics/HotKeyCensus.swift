import GridCollections
import GridDeterminism
import GridDriver
import GridIdentity
import GridNode
import GridReplication
import GridRuntime

/// How often the hot keys of all members are read, for `OBJECT FREQ`; from any thread.
///
/// The members are asked once for a whole scan, whose own reads would displace the hot keys from their samples.
final class HotKeyCensus: Sendable {
    private struct Counts {
        let byHash: [UInt64: UInt64]
        let takenAt: Instant
        var usedAt: Instant
    }

    /// A longer pause between two `OBJECT FREQ` commands ends a scan, and the members are asked again.
    private static let longestPause = Duration.seconds(1)
    private static let maximumAge = Duration.seconds(600)

    private let node: NodeDriver
    private let latest = Locked<Counts?>(nil)

    init(of node: NodeDriver) { self.node = node }

    /// `completion` runs on the plane's loop, with a number from 0 to 255.
    func findFrequency(ofKey name: [UInt8], on plane: PlaneDriver, _ completion: @escaping (Int) -> Void) {
        let (hash, now) = (MemberHealth.HotKey.hash(of: name), plane.loop.now)
        if let count = recentCount(of: hash, at: now) { return completion(Self.frequency(of: count)) }
        RollCall.ask(node.replica.ownership.peers, .load, on: plane) { [self] answers in
            var counts: [UInt64: UInt64] = [:]
            for case .load(let load) in answers.values + [.load(node.replica.load)] {
                for key in load.health.hotKeys { counts[key.hash, default: 0] &+= key.sampledCount }
            }
            let now = plane.loop.now
            latest.withLock { $0 = Counts(byHash: counts, takenAt: now, usedAt: now) }
            completion(Self.frequency(of: counts[hash] ?? 0))
        }
    }

    private func recentCount(of hash: UInt64, at now: Instant) -> UInt64? {
        latest.withLock { latest in
            guard let counts = latest, now < counts.usedAt + Self.longestPause,
                now < counts.takenAt + Self.maximumAge
            else { return nil }
            latest?.usedAt = now
            return counts.byHash[hash] ?? 0
        }
    }

    /// Maps a sample count to Redis's logarithmic scale of 0 to 255, adding about 12 for each doubling.
    private static func frequency(of count: UInt64) -> Int {
        let number = Double(count) + 1
        return min(255, Int((Double(number.exponent) + number.significand - 1) * 12))
    }
}
