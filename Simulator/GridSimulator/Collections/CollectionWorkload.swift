import GridDeterminism
import GridDocument
import GridSimulatedCluster

/// Clients that change and read collections, and others that transfer amounts between keys of different primaries.
package struct CollectionWorkload: Hashable, Sendable {
    package var clientCount = 4
    package var keyCount = 12
    package var transferClientCount = 3
    package var accountCount = 4
    /// How long a client waits between two calls, on average.
    package var pause: Duration = .milliseconds(40)
    package var large: LargeCollections?
    package var churn: Churn?

    package init() {}

    static let fields: [Field<CollectionWorkload>] = [
        Field("clients", \.clientCount, .count(in: 0...1_000), "Number of clients that use collections."),
        Field("keys", \.keyCount, .count(in: 1...1_000), "Number of collections."),
        Field(
            "transfer_clients", \.transferClientCount, .count(in: 0...1_000),
            "Number of clients that transfer between accounts, change them and audit them."),
        Field("accounts", \.accountCount, .count(in: 2...100), "Number of accounts."),
        Field(
            "pause", \.pause, .duration(in: .milliseconds(1) ... .seconds(3_600)),
            "Average pause of a client between two calls."),
        Field(
            optionalMap: "large", \.large, LargeCollections.fields, standard: LargeCollections(),
            "Further clients that increment members of large hashes and sorted sets."),
        Field(
            optionalMap: "churn", \.churn, Churn.fields, standard: Churn(),
            "Further clients that add ever new members to small collections and remove the oldest."),
    ]

    var accountLines: [String] {
        [
            "\(clientCount) clients change and read \(keyCount) hashes, sets, sorted sets and lists",
            "\(transferClientCount) clients transfer between \(accountCount) accounts",
        ] + [large?.accountLine, churn?.accountLine].compactMap(\.self)
    }

    // Keys are numbered in this order, after the first collections.
    var accountKeys: Range<Int> { keyCount..<keyCount + accountCount }
    private var largeKeys: Range<Int> { accountKeys.endIndex..<accountKeys.endIndex + (large?.keyCount ?? 0) }
    private var churnKeys: Range<Int> { largeKeys.endIndex..<largeKeys.endIndex + (churn?.keyCount ?? 0) }

    /// How many keys all of these clients use.
    package var totalKeyCount: Int { churnKeys.endIndex }

    /// The name of a collection or an account.
    func name(of key: Int) -> String { accountKeys.contains(key) ? "account-\(key)" : "collection-\(key)" }

    /// The clients live in the events of the world from now on.
    func start(in world: World) {
        let watch = KeyWatch(self)
        let (history, ledger) = (CollectionHistory(self, watch, in: world), Ledger(watch))
        for number in 0..<clientCount {
            CollectionClient(number, history, in: world).start(in: world)
        }
        for number in 0..<transferClientCount {
            TransferClient(number, ledger, in: world).rest(for: world.scenario.workload.beginning, in: world)
        }
        watch.start(in: world, looking: history.look)
        world.model.finalChecks += [history.judge, ledger.judge]
        large?.start(on: largeKeys, watch, in: world)
        churn?.start(on: churnKeys, watch, in: world)
    }

    /// Plans the next call of a client, unless the clients have stopped by then.
    func schedule(
        after least: Duration, pausing mean: Duration? = nil, _ chance: inout RandomStream, in world: World,
        _ call: @escaping (World) -> Void
    ) {
        let time = world.now + least + chance.exponential(mean: mean ?? pause)
        guard time < .zero + (world.scenario.workload.end ?? world.scenario.duration) else { return }
        world.schedule(at: time, call)
    }
}
