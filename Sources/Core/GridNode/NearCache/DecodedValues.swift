package import GridStore
package import GridVersioning

/// Values as the app uses them, each beside the version of the entry that it was decoded from.
///
/// Nothing is invalidated here. A read finds the entry first, in the store or the near cache, and takes the decoded value only if
/// the versions are the same.
package final class DecodedValues: Sendable {
    package struct Value: Sendable {
        package let object: any AnyObject & Sendable
        package let version: Version
        /// Tells apart the ways to decode one entry.
        package let decoder: UInt64

        package init(_ object: any AnyObject & Sendable, version: Version, decoder: UInt64) {
            self.object = object
            self.version = version
            self.decoder = decoder
        }
    }

    private let store: ShardedStore
    private let chosenLimitInBytes: Int?
    /// By the store's hash of the key, which is keyed with a secret.
    private let values: BoundedTable<Value>

    init(limitInBytes: Int?, beside store: ShardedStore) {
        self.store = store
        chosenLimitInBytes = limitInBytes
        values = BoundedTable(seed: store.configuration.hashSeed)
        followMemoryLimit()
    }

    package var isEnabled: Bool { chosenLimitInBytes != 0 }

    /// How much memory the values take, as their keepers have estimated it.
    package var byteCount: Int { values.byteCount }

    package func value(of fingerprint: KeyFingerprint) -> Value? { values.use(fingerprint.hash) { $0 } }

    /// Whether a value of this size is worth keeping; notes the attempt if it is not.
    package func admits(_ fingerprint: KeyFingerprint, byteCount: Int) -> Bool {
        byteCount <= values.maximumValueByteCount && values.admits(fingerprint.hash)
    }

    package func keep(_ value: Value, of fingerprint: KeyFingerprint, byteCount: Int) {
        guard byteCount <= values.maximumValueByteCount else { return }
        values.put(fingerprint.hash, byteCount: byteCount) { _ in value }
    }

    /// Gives the memory of those values in one segment back that were not read since the last such call.
    func removeAll(unusedInSegment index: Int) { values.removeAll(inSegment: index, keepingUsed: true) }

    func followMemoryLimit() {
        values.setLimit(
            min(chosenLimitInBytes ?? store.memoryLimitInBytes / 16, store.memoryLimitInBytes / 8))
    }
}
