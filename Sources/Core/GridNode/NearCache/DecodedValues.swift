package import GridStore
package import GridVersioning

/// A cache of decoded values, each with the version of the entry that it was decoded from.
///
/// Nothing is invalidated here. A read finds the entry first, in the store or the near cache, and takes the decoded value only if
/// the versions are the same.
package final class DecodedValues: Sendable {
    package struct Value: Sendable {
        package let object: any AnyObject & Sendable
        package let version: Version
        /// Identifies the decoder, since one entry can be decoded in several ways.
        package let decoder: UInt64

        package init(_ object: any AnyObject & Sendable, version: Version, decoder: UInt64) {
            self.object = object
            self.version = version
            self.decoder = decoder
        }
    }

    private let store: ShardedStore
    private let chosenLimitInBytes: Int?
    /// Indexed by the store's hash of the key, which is keyed with a secret.
    private let values: BoundedTable<Value>

    init(limitInBytes: Int?, beside store: ShardedStore) {
        self.store = store
        chosenLimitInBytes = limitInBytes
        values = BoundedTable(seed: store.configuration.hashSeed)
        followMemoryLimit()
    }

    package var isEnabled: Bool { chosenLimitInBytes != 0 }

    /// How much memory the values take, as the callers of `keep` have estimated it.
    package var byteCount: Int { values.byteCount }

    package func value(of fingerprint: KeyFingerprint) -> Value? { values.use(fingerprint.hash) { $0 } }

    /// Whether to admit a value of this size; a key that is refused for lack of room is remembered for its next attempt.
    package func admits(_ fingerprint: KeyFingerprint, byteCount: Int) -> Bool {
        byteCount <= values.maximumValueByteCount && values.admits(fingerprint.hash)
    }

    package func keep(_ value: Value, of fingerprint: KeyFingerprint, byteCount: Int) {
        guard byteCount <= values.maximumValueByteCount else { return }
        values.put(fingerprint.hash, byteCount: byteCount) { _ in value }
    }

    /// Frees the values of one segment that were not read since the last such call.
    func removeAll(unusedInSegment index: Int) { values.removeAll(inSegment: index, keepingUsed: true) }

    func followMemoryLimit() {
        values.setLimit(
            min(chosenLimitInBytes ?? store.memoryLimitInBytes / 16, store.memoryLimitInBytes / 8))
    }
}
