import GridCollections
import Testing

@Suite("Times of answers")
struct LatencyCountsTests {
    @Test(
        "A time is known to within a sixteenth, and never too short",
        arguments: [0, 1, 15, 16, 17, 1_000, 123_456_789, 1 << 40])
    func precision(nanoseconds: UInt64) {
        var counts = LatencyCounts()
        counts.add(nanoseconds: nanoseconds)
        // The longest bounds every answer, so the other one must be longer.
        counts.add(nanoseconds: .max)

        let found = counts.percentile(perMillion: 500_000)

        #expect(found >= nanoseconds && found <= nanoseconds + nanoseconds / 16 + 1)
    }

    @Test("So many of a thousand answers came within a percentile")
    func percentiles() {
        var counts = LatencyCounts()
        #expect(counts.percentile(perMillion: 500_000) == 0)
        for number in 1...1_000 { counts.add(nanoseconds: UInt64(number < 990 ? 10 : 5_000)) }

        #expect(counts.percentile(perMillion: 500_000) == 10)
        #expect(counts.percentile(perMillion: 989_000) == 10)
        #expect(counts.percentile(perMillion: 990_000) == 5_000)
        #expect(counts.longest == 5_000)
    }
}
