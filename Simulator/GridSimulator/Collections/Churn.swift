import GridDeterminism
import GridDocument

/// Clients that add ever new members to small collections and remove the oldest, as feeds and rate limiters do.
package struct Churn: Hashable, Sendable {
    package var keyCount = 3
    /// How many members each has; a sliding window has so many on average.
    package var memberCount = 20
    package var memberByteCount = 2_048
    /// How long a client waits between two additions, on average.
    package var pause: Duration = .milliseconds(50)

    package init() {}

    static let fields: [Field<Churn>] = [
        Field(
            "keys", \.keyCount, .count(in: 1...1_000),
            "Number of collections, each with its own client: capped sorted sets, sliding windows and sets in turn."
        ),
        Field("members", \.memberCount, .count(in: 1...10_000), "Number of live members in each."),
        Field("member_size", \.memberByteCount, .byteCount(in: 8...64 << 10), "Size of a member."),
        Field(
            "pause", \.pause, .duration(in: .milliseconds(1) ... .seconds(3_600)),
            "Average pause of a client between two additions."),
    ]

    var accountLine: String {
        "\(keyCount) clients add members of \(ScalarSpelling.byteCount(memberByteCount)) to a collection each, "
            + "and remove all but the latest \(memberCount)"
    }

    /// `keys`: their numbers among those of `watch`.
    func start(on keys: Range<Int>, _ watch: KeyWatch, in world: World) {
        for (number, key) in keys.enumerated() {
            ChurnClient(number, key: key, self, watch, in: world).start(in: world)
        }
    }
}
