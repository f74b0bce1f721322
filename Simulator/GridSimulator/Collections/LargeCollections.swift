import GridDeterminism
import GridDocument

/// Clients that count in hashes and sorted sets so large that sending one whole takes noticeable time.
package struct LargeCollections: Hashable, Sendable {
    package var keyCount = 4
    /// The size of the elements of each.
    package var byteCount = 1 << 20
    package var clientCount = 4
    /// How long a client waits between two calls, on average.
    package var pause: Duration = .milliseconds(20)

    package init() {}

    static let fields: [Field<LargeCollections>] = [
        Field("keys", \.keyCount, .count(in: 1...100), "Number of large collections."),
        Field("size", \.byteCount, .byteCount(in: 10_000...64 << 20), "Size of each."),
        Field("clients", \.clientCount, .count(in: 1...1_000), "Number of clients."),
        Field(
            "pause", \.pause, .duration(in: .milliseconds(1) ... .seconds(3_600)),
            "Average pause of a client between two calls."),
    ]

    var accountLine: String {
        "\(clientCount) clients increment members of \(keyCount) hashes and sorted sets "
            + "of \(ScalarSpelling.byteCount(byteCount)) each"
    }

    /// `keys`: their numbers among those of `watch`.
    func start(on keys: Range<Int>, _ watch: KeyWatch, in world: World) {
        let collections = keys.map { LargeCollection(key: $0, self, watch, in: world) }
        for number in 0..<clientCount {
            CountingClient(number, collections, pause: pause, watch, in: world)
                .rest(for: world.scenario.workload.beginning, in: world)
        }
        world.model.finalChecks += collections.map { $0.judge }
    }
}
