import GridReplication
import GridStore
import Testing

@testable import GridCache

extension GridCache {
    /// Makes a collection, as a client of the Redis protocol would.
    func fill(_ key: String, as kind: CollectionKind, count: Int) async {
        var operation = CollectionOperation(kind == .list ? .push : .put, of: kind)
        for number in 0..<count {
            operation = operation.appending(Array("member number \(number)".utf8))
            if kind == .hash || kind == .sortedSet { operation.append(Score(Double(number))) }
        }
        _ = try? await sender.perform(.update(EntryUpdate(key: Array(key.utf8), operation), concern: .all))
    }

    /// The members and values of a collection; those of a hash or a set in the order of their bytes.
    func items(of key: String, as kind: CollectionKind) async -> [[UInt8]] {
        let isOrdered = kind == .list || kind == .sortedSet
        let listing = CollectionOperation.listing(of: kind)
        let answer = try? await sender.perform(
            .update(EntryUpdate(key: Array(key.utf8), listing), concern: .one))
        guard case .updated(let result) = answer, let items = result.collection?.copiedItems else {
            return []
        }
        return isOrdered ? items : items.sorted { $0.lexicographicallyPrecedes($1) }
    }
}

@Suite("Collections in the library", .timeLimit(.minutes(2)))
struct CollectionTests {
    @Test(
        "Whatever needs the value of a key that holds a collection throws, at every member, and changes nothing"
    )
    func notAString() async throws {
        let members = try await startCluster(3) { $0.replicaCount = 2 }
        for (name, count) in [("small", 3), ("large", 100)] {
            let key = "n:\(name)"
            await members[0].fill(key, as: .set, count: count)
            let before = await members[0].items(of: key, as: .set)

            for cache in members {
                let texts = cache.namespace("n", of: String.self, expiring: .after(.seconds(60)))
                #expect(await failure { try await cache.get(key) } == .notAString)
                #expect(await failure { try await cache.get(key, level: .all) } == .notAString)
                #expect(await failure { try await cache.entry(key) } == .notAString)
                #expect(await failure { try await cache.withValue(forKey: key) { $0.count } } == .notAString)
                #expect(await failure { try await cache.update(key) { _ in [1] } } == .notAString)
                #expect(await failure { try await cache.increment(key) } == .notAString)
                #expect(await failure { try await texts.get(name) } == .notAString)
                #expect(await failure { try await texts.get(name) { "loaded" } as String } == .notAString)
            }

            #expect(await members[0].items(of: key, as: .set) == before && !before.isEmpty)
            try await members[1].set(key, to: "text")
            #expect(try await members[1].get(key, as: String.self) == "text")
        }
        await shutDown(members)
    }
}
