import GridCollections
import GridSnapshotFormat

final class MemoryStore: ObjectStore {
    private let objects = Locked<[String: [UInt8]]>([:])

    var description: String { "memory" }

    func write(_ bytes: [UInt8], to name: String) { objects.withLock { $0[name] = bytes } }

    func read(_ name: String, in range: Range<Int>?) -> [UInt8]? {
        objects.withLock { $0[name] }.map { Array($0[(range ?? $0.indices).clamped(to: $0.indices)]) }
    }

    func list(_ folder: String) -> [ListedObject] {
        objects.withLock { $0 }.filter { $0.key.hasPrefix(folder) }.map {
            ListedObject(name: String($0.key.dropFirst(folder.count)), byteCount: $0.value.count)
        }
    }

    func remove(_ name: String) { objects.withLock { $0[name] = nil } }
}
