import GridCollections
import GridIdentity
import Testing

@testable import GridStore

@Suite("Reads beside a writer that stands still")
struct StalledWriterTests {
    @Test(
        "Hits and misses are answered at every step of a split, while the lock is held",
        arguments: [7, 56, 448])
    func split(keyCount: Int) throws {
        let store = makeStore(shardCount: 1)
        let keys = (0..<keyCount).map { bytes("{a}key-\($0)") }
        for key in keys { try store.put(key, key, version(0)) }

        // A read that asked for the lock would end the process, because this thread has it.
        let answers = store.shards[0].withLock { shard in
            var answers: [Bool] = []
            shard.table.splitBucket(near: slot(of: keys[0]).index) { entry in
                answers.append(
                    keys.allSatisfy { store.get($0) == $0 } && store.get(bytes("{a}absent")) == nil)
                return store.settings.hasher.hash(entry.keyBytes.span)
            }
            return answers
        }

        #expect(!answers.isEmpty && !answers.contains(false))
        store.checkInvariants()
    }
}
