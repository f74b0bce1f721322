internal import GridDeterminism
import GridDriver
internal import GridNode
internal import GridRuntime
internal import GridStore

// Reads of this member's own memory: synchronous, on the caller's thread.
//
// The generic methods are inlinable, or each call would look up its type metadata; `gridbench embedded` shows the cost.
extension GridCache {
    /// Calls `body` with the value of `key` if this member owns it: synchronously, on this thread, copying nothing.
    ///
    /// The value is borrowed until `body` returns. As with ``withValue(forKey:level:_:)``, `body` should take microseconds,
    /// and it must not call the cache.
    @inlinable
    public func withLocalValue<Result, Failure: Error>(
        forKey key: some CacheBytes, _ body: (Span<UInt8>) throws(Failure) -> Result
    ) throws(Failure) -> LocalRead<Result> {
        var outcome: Swift.Result<Result, Failure>?
        let isKnown = visitLocalValue(of: key) { value in
            outcome = Swift.Result { () throws(Failure) in try body(value) }
        }
        guard let outcome else { return isKnown ? .missing : .elsewhere }
        return .hit(try outcome.get())
    }

    /// Copies the value of `key` to the beginning of `buffer` if this member owns it: synchronously, on this thread.
    ///
    ///     var buffer = [UInt8](repeating: 0, count: 4_096)
    ///     var target = buffer.mutableSpan
    ///     if case .copied(let byteCount) = cache.copyLocalValue(forKey: "photo:7", into: &target) {
    ///         send(buffer.span.extracting(first: byteCount))
    ///     }
    ///
    /// It normally takes no lock; <doc:Store> lists the exceptions, such as a transaction on the key's shard.
    /// It allocates nothing, except to expand a compressed value.
    ///
    /// - Returns: what was copied, or why nothing was; `buffer` is as it was then.
    @inlinable
    public func copyLocalValue(
        forKey key: some CacheBytes, into buffer: inout MutableSpan<UInt8>
    ) -> LocalCopy {
        var copy = LocalCopy.missing
        let isKnown = visitLocalValue(of: key) { value in
            guard value.count <= buffer.count else {
                copy = .tooLong(byteCount: value.count)
                return
            }
            unsafe value.withUnsafeBufferPointer { source in
                unsafe buffer.withUnsafeMutableBufferPointer { target in
                    // The target is no shorter than the source, and nobody else has the caller's buffer.
                    _ = unsafe target.update(fromContentsOf: source)
                }
            }
            copy = .copied(byteCount: value.count)
        }
        return isKnown ? copy : .elsewhere
    }

    /// Whether one owner may answer a read at this level.
    @usableFromInline
    func isOneEnough(at level: ReadLevel?) -> Bool { level ?? options.readLevel == .one }

    /// Calls `body` with the value of `key` if this member owns it; returns `false` when others have to be asked.
    @inlinable
    func visitLocalValue(of key: some CacheBytes, _ body: (Span<UInt8>) -> Void) -> Bool {
        key.withCacheBytes { visitLocalValue(forKey: $0, body) }
    }

    @usableFromInline
    func visitLocalValue(forKey key: Span<UInt8>, _ body: (Span<UInt8>) -> Void) -> Bool {
        naming.withName(ofBytes: key) { visitLocalValue(forKey: $0, replica.store.fingerprint(of: $0), body) }
    }

    @inline(__always)
    func visitLocalValue(
        forKey key: Span<UInt8>, _ fingerprint: KeyFingerprint, _ body: (Span<UInt8>) -> Void
    ) -> Bool {
        guard case .system = clock else {
            let wall = wall
            return replica.visitLocalValue(forKey: key, fingerprint, hasPassed: { $0 <= wall }, body).isAnswer
        }
        return replica.visitLocalValue(forKey: key, fingerprint, hasPassed: { replica.hasPassed($0) }, body)
            .isAnswer
    }
}

/// What a read of this member's own memory found.
public enum LocalRead<Result> {
    /// The key has a value; `body` returned this.
    case hit(Result)
    /// This member owns the key, and there is no value.
    case missing
    /// Other members have to be asked.
    case elsewhere
}

/// The result of copying a value into a buffer.
public enum LocalCopy: Hashable, Sendable {
    /// The value was copied to the start of the buffer; the payload is its length in bytes.
    case copied(byteCount: Int)
    /// The value, of this length in bytes, does not fit into the buffer; nothing was copied.
    case tooLong(byteCount: Int)
    /// This member owns the key, and there is no value.
    case missing
    /// Other members have to be asked, as ``GridCache/GridCache/get(_:level:atLeast:)`` does.
    case elsewhere
}
