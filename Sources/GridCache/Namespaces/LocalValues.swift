internal import GridCollections
internal import GridDeterminism
internal import GridDriver
internal import GridNode
internal import GridRuntime
internal import GridStore
internal import GridVersioning
private import Synchronization

/// A decoded value on the heap.
@usableFromInline
final class Decoded<Value: Sendable>: Sendable {
    @usableFromInline let value: Value

    init(_ value: Value) { self.value = value }
}

/// What a member can answer from its own memory.
@usableFromInline
enum LocalValue {
    /// A ``Decoded`` of the namespace's type.
    case decoded(any AnyObject & Sendable)
    case bytes([UInt8])
    /// Bytes whose decoded value may be kept for later hits.
    case bytesToKeep([UInt8])
    case nothing
}

/// The fast path of one namespace handle: reads from the store and the near cache, and the values decoded from them.
struct LocalValues: ~Copyable, Sendable {
    /// Which decoded values callers may share.
    private enum Sharing: UInt8, AtomicRepresentable {
        /// The type has yet to be examined.
        case unknown
        case all
        /// Each value is searched for instances of classes; once one has held any, no further value is shared.
        case searched
        case never
    }

    private let cache: GridCache
    private let replica: Replica
    private let store: ShardedStore
    private let isClockReal: Bool
    /// This many milliseconds before its expiry, a value leaves the fast path, to be refreshed or have its expiry extended.
    private let lead: UInt64
    private let decoder: DecoderID
    private let sharing: Atomic<Sharing>
    /// Whether decoded values are worth looking for.
    private let mayHaveDecoded: Atomic<Bool>

    init(of cache: GridCache, lead: Duration, decoder: DecoderID, sharing: DecodedValueSharing) {
        self.cache = cache
        (replica, store) = (cache.replica, cache.replica.store)
        isClockReal = if case .system = cache.clock { true } else { false }
        self.lead = lead.wholeMilliseconds
        self.decoder = decoder
        let isOn =
            cache.replica.decodedValues.isEnabled && cache.options.readLevel == .one && sharing != .never
        self.sharing = Atomic(!isOn ? .never : sharing == .always ? .all : .unknown)
        mayHaveDecoded = Atomic(isOn && decoder.minimumKeptByteCount == 0)
    }

    /// The value under a name, if this member holds one that is not due for a refresh or a new expiry.
    @inline(__always)
    func value(named name: Span<UInt8>) -> LocalValue {
        let fingerprint = store.fingerprint(of: name)
        var bytes: [UInt8]?
        if mayHaveDecoded.load(ordering: .relaxed), let kept = replica.decodedValues.value(of: fingerprint),
            kept.decoder == decoder.rawValue
        {
            guard copyValue(named: name, fingerprint, unless: kept.version, into: &bytes) else {
                return .nothing
            }
            if bytes == nil { return .decoded(kept.object) }
        } else if !copyValue(named: name, fingerprint, unless: nil, into: &bytes) {
            return .nothing
        }
        guard let bytes = bytes.take() else { return .nothing }
        return keeps(byteCount: bytes.count) ? .bytesToKeep(bytes) : .bytes(bytes)
    }

    @inline(__always)
    private func copyValue(
        named name: Span<UInt8>, _ fingerprint: KeyFingerprint, unless known: Version?,
        into bytes: inout [UInt8]?
    ) -> Bool {
        var isDue = false
        let isFound = replica.copyNearestValue(
            forKey: name, fingerprint, unless: known, into: &bytes,
            at: simulatedNow?.instant ?? SystemClock().coarseMonotonic,
            hasPassed: { hasPassed($0) }
        ) { expiry in
            let time = WallTime(milliseconds: expiry.milliseconds &- min(expiry.milliseconds, lead))
            guard hasPassed(time) else { return false }
            // The store removes an entry that is reported as expired, so do not report one that is only due for renewal.
            isDue = true
            return hasPassed(expiry)
        }
        return isFound && !isDue
    }

    @inline(__always)
    private var simulatedNow: Moment? { isClockReal ? nil : cache.clock.simulatedNow }

    @inline(__always)
    private func hasPassed(_ time: WallTime) -> Bool {
        simulatedNow.map { time <= $0.wall } ?? replica.hasPassed(time)
    }

    /// Whether values of this length are kept at all.
    @inline(__always)
    private func keeps(byteCount: Int) -> Bool {
        byteCount >= decoder.minimumKeptByteCount && sharing.load(ordering: .relaxed) != .never
    }

    /// Decodes `bytes`, or reuses their decoded value; it keeps the result if this member still holds those bytes under the name.
    func value<Value: Sendable>(
        of bytes: [UInt8], named name: Span<UInt8>, decode: ([UInt8]) throws -> Value
    ) rethrows -> Value {
        guard keeps(byteCount: bytes.count) else { return try decode(bytes) }
        let (values, fingerprint) = (replica.decodedValues, replica.fingerprint(of: name))
        // Until the value is decoded, and for what reflection cannot see, its size is estimated from the encoded length.
        let (boxByteCount, leastHeapByteCount) = (32 + MemoryLayout<Value>.stride, bytes.count * 3 / 2)
        guard values.admits(fingerprint, byteCount: boxByteCount + leastHeapByteCount),
            let version = replica.version(holding: bytes, forKey: name, at: cache.wall)
        else { return try decode(bytes) }
        // Callers that have missed together decode once.
        if let kept = values.value(of: fingerprint), kept.version == version,
            kept.decoder == decoder.rawValue,
            let decoded = kept.object as? Decoded<Value>
        {
            return decoded.value
        }
        let value = try decode(bytes)
        guard mayShare(value) else { return value }
        values.keep(
            DecodedValues.Value(Decoded(value), version: version, decoder: decoder.rawValue), of: fingerprint,
            byteCount: boxByteCount + max(leastHeapByteCount, HeapFootprint.byteCount(of: value)))
        if !mayHaveDecoded.load(ordering: .relaxed) { mayHaveDecoded.store(true, ordering: .relaxed) }
        return value
    }

    private func mayShare<Value>(_ value: Value) -> Bool {
        if sharing.load(ordering: .relaxed) == .unknown {
            let found: Sharing = ValueSemantics.holds(forAllOf: Value.self) ? .all : .searched
            _ = sharing.compareExchange(expected: .unknown, desired: found, ordering: .relaxed)
        }
        if sharing.load(ordering: .relaxed) == .all || ValueSemantics.holds(for: value) { return true }
        sharing.store(.never, ordering: .relaxed)
        return false
    }
}
