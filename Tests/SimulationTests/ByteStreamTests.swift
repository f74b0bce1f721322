import GridDeterminism
import Testing

@testable import GridSimulatedCluster
@testable import GridSimulator

@Suite("Streams in the simulated network")
struct ByteStreamTests {
    /// Sends bytes in pieces of odd sizes, then the end; returns what arrives, and whether the end came last.
    private func passage(
        of bytes: [UInt8], seed: UInt64, _ conditions: NetworkConditions
    ) -> (received: [UInt8], endsLast: Bool) {
        var stream = ByteStream(from: 0, to: 1, ordinal: 0, random: KeyedRandom(seed: seed))
        var way = Way()
        var now = Instant(nanoseconds: 1_000_000_000)
        for start in stride(from: 0, to: bytes.count, by: 9_973) {
            let piece = Array(bytes[start..<min(start + 9_973, bytes.count)])
            let isSent = stream.send(piece, on: &way, at: now, conditions)
            #expect(isSent, "seed \(seed)")
            now = now + .microseconds(50)
        }
        stream.close(at: now, conditions)
        var received: [UInt8] = []
        while let arrival = stream.nextArrival {
            now = max(now, arrival)
            while let item = stream.takeArrived(at: now) {
                guard case .bytes(let more) = item else { return (received, stream.nextArrival == nil) }
                received += more
            }
        }
        return (received, false)
    }

    private let bytes = (0..<300_000).map { UInt8(truncatingIfNeeded: $0 ^ ($0 >> 8)) }

    @Test(
        "What was written arrives in order and unchanged, then the end, whatever is lost or overtaken",
        arguments: 1...20 as ClosedRange<UInt64>)
    func order(seed: UInt64) {
        var conditions = NetworkConditions()
        conditions.lossPartsPerMillion = 100_000
        conditions.reorderingPartsPerMillion = 200_000

        let (received, endsLast) = passage(of: bytes, seed: seed, conditions)

        #expect(received == bytes, "seed \(seed)")
        #expect(endsLast, "seed \(seed)")
    }

    @Test("A scenario with damage changes bits, but never the number of bytes")
    func damage() {
        var conditions = NetworkConditions()
        conditions.corruptionPartsPerMillion = 500_000

        let (received, _) = passage(of: bytes, seed: 1, conditions)

        #expect(received.count == bytes.count)
        #expect(received != bytes)
    }
}
