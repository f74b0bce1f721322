import GridDeterminism
import GridDocument
import GridSimulatedCluster

/// Clients that get values or load them under leases, change their origin and invalidate them, and others that watch the changes.
package struct Loaders: Hashable, Sendable {
    package var clientCount = 6
    package var keyCount = 8
    package var tagCount = 2
    package var watcherCount = 1
    package var announcerCount = 0
    /// How long a client waits between two calls, and how long a load takes, on average.
    package var pause: Duration = .milliseconds(60)
    package var loadTime: Duration = .milliseconds(30)

    package init() {}

    static let fields: [Field<Loaders>] = [
        Field("clients", \.clientCount, .count(in: 1...1_000), "Number of loading clients."),
        Field("keys", \.keyCount, .count(in: 1...100_000), "Number of their keys."),
        Field("tags", \.tagCount, .count(in: 1...100_000), "Number of tags; each key has one."),
        Field("watchers", \.watcherCount, .count(in: 0...100), "Number of clients that watch these keys."),
        Field(
            "announcers", \.announcerCount, .count(in: 0...100),
            "Number of clients that change a key, announce that by a message or a watcher, and read it."),
        Field(
            "pause", \.pause, .duration(in: .milliseconds(1) ... .seconds(3_600)),
            "Average pause of a client between two calls."),
        Field(
            "load_time", \.loadTime, .duration(in: .milliseconds(1) ... .seconds(1)),
            "Average time that the origin takes for a value."),
    ]

    var accountLines: [String] {
        [
            "\(clientCount) clients load \(keyCount) keys with \(tagCount) tags, delete and invalidate them",
            "\(watcherCount) clients watch the changes",
        ] + (announcerCount > 0 ? ["\(announcerCount) clients read after messages and change events"] : [])
    }

    /// The clients live in the events of the world from now on.
    func start(in world: World) {
        let origin = Origin(keyCount: keyCount, tagCount: tagCount)
        let watchers = (0..<watcherCount).map {
            WatchingClient($0, chance: world.random.stream(.loading, 1, UInt64($0)))
        }
        for number in 0..<clientCount {
            let chance = world.random.stream(.loading, 0, UInt64(number))
            LoadingClient(number, self, origin, telling: watchers, chance: chance)
                .rest(for: world.scenario.workload.beginning, in: world)
        }
        for watcher in watchers { watcher.start(among: watchers, in: world) }
        for number in 0..<announcerCount {
            NoticeClient(number, chance: world.random.stream(.loading, 2, UInt64(number))).start(in: world)
        }
        if announcerCount > 0 { MessageClient(chance: world.random.stream(.loading, 3, 0)).start(in: world) }
    }
}

extension RandomStream {
    /// A process that can take a request now.
    mutating func runningLife(in world: World) -> MemberLife? {
        let running = world.members.filter { !$0.isPaused(at: world.now) }.compactMap(\.life)
        return running.isEmpty ? nil : running[next(below: running.count)]
    }
}
