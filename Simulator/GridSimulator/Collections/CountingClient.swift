import GridDeterminism
import GridSimulatedCluster
import GridStore

/// A client that helps to fill the large collections, and then increments a member of its own in each.
final class CountingClient {
    /// One call in so many rewrites more than a patch can carry.
    private static let callsPerRewrite = 400

    private let number: Int
    private let collections: [LargeCollection]
    private let pause: Duration
    private let watch: KeyWatch
    private var chance: RandomStream

    init(
        _ number: Int, _ collections: [LargeCollection], pause: Duration, _ watch: KeyWatch, in world: World
    ) {
        self.number = number
        self.collections = collections
        self.pause = pause
        self.watch = watch
        chance = world.random.stream(.collections, 3, UInt64(number))
    }

    func rest(for least: Duration = .zero, in world: World) {
        watch.workload.schedule(after: least, pausing: pause, &chance, in: world, call)
    }

    private func call(in world: World) {
        let collection = collections[chance.next(below: collections.count)]
        let isRewrite = chance.next(below: Self.callsPerRewrite) == 0
        guard let members = collection.unfilled ?? (isRewrite ? collection.bulk : nil) else {
            return collection.key.perform(collection.increment(by: number), in: world) {
                [self] result, world in
                if let result { collection.note(result, of: number, in: world) }
                rest(in: world)
            }
        }
        let operation = collection.put(members, value: chance.next(below: 1_000))
        collection.key.perform(operation, in: world) { [self] result, world in
            if result != nil { collection.noteFilled(members) }
            rest(in: world)
        }
    }
}
