import GridDocument
import GridIdentity

/// Clients that make several requests about one key back to back, each through a node of its own.
///
/// Each request begins as the one before is answered, while its replication is still under way. They use every kind of
/// change, on keys of their own: counters and texts, in pairs that share a slot, in two key spaces.
package struct Sequences: Hashable, Sendable {
    package var clientCount = 4
    package var keyCount = 40
    /// How long a client waits between two sequences, on average.
    package var pause: Duration = .milliseconds(100)
    /// How much time passes between two flushes, and two listings, on average; `nil` for none.
    package var flushInterval: Duration?
    package var listingInterval: Duration?
    /// How many of a hundred requests are writes of concern `local`, each of which is read back at once.
    package var localPercentage = 0
    /// How many further clients send pipelines on one of these keys; see ``PipelineClient``.
    package var pipelineClientCount = 0

    package init() {}

    static let fields: [Field<Sequences>] = [
        Field("clients", \.clientCount, .count(in: 1...1_000), "Number of sequence clients."),
        Field(
            "keys", \.keyCount, .count(in: 1...100_000),
            "Number of their keys, numbered after those of the other clients."),
        Field(
            "pause", \.pause, .duration(in: .milliseconds(1) ... .seconds(3_600)),
            "Average pause of a client between two sequences."),
        Field(
            "flush_every", \.flushInterval, .optional(.duration(in: .milliseconds(10) ... .seconds(3_600))),
            "Average interval between flushes of one of their logical databases; all databases are flushed "
                + "only if there are no other clients."
        ),
        Field(
            "list_every", \.listingInterval, .optional(.duration(in: .milliseconds(10) ... .seconds(3_600))),
            "Average interval between listings of all keys."),
        Field(
            "local_percent", \.localPercentage, .percentage,
            "Share of their requests that set, set with tags or delete with the concern `local`; the same node "
                + "is then asked for the key at once."),
        Field(
            "pipeline_clients", \.pipelineClientCount, .count(in: 0...1_000),
            "Number of further clients that send a pipeline of requests on one of these keys through one node."
        ),
    ]
}

extension Workload {
    /// The key spaces of the sequences; number 0 only if no other clients use it.
    var sequenceSpaces: [KeySpace] { Array(KeySpace.all.dropFirst(clientCount == 0 ? 0 : 1).prefix(2)) }

    /// The keys of all clients, by number: those of the sequences come last.
    var allKeys: [[UInt8]] {
        let spaces = sequenceSpaces
        return (0..<keyCount).map(World.keyBytes)
            + (0..<(sequences?.keyCount ?? 0)).map { key in
                spaces[key / 2 % spaces.count].name(
                    of: Array("{pair-\(key / 2)}".utf8) + World.keyBytes(keyCount + key))
            }
    }
}
