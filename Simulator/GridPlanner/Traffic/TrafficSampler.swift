import GridDeterminism
import GridIdentity
package import GridNode
import GridStore
package import GridTraces
import GridVersioning

/// Keeps as much of a trace as a fixed amount of memory holds: all requests of a share of the keys, which shrinks as the trace goes on.
package struct TrafficSampler {
    /// The latest requests of a key, to which further ones are added while the key is hot.
    private struct Burst {
        var keyHash: UInt64 = 0
        var start = 0
        var count = 0
        var lastRead: Int?
        var lastWrite: Int?
    }

    package static let standardCapacity = 1_200_000
    /// Of a key's requests among this many, the first ``keptCount`` are kept singly: enough for every owner to see some.
    private static let (burstLength, keptCount) = (4_096, 16)
    /// Requests that are further apart are not merged, because the entry may expire between them.
    private static let mergingMilliseconds: Int64 = 100

    private let capacity: Int
    private let requestsPerSecond: Int
    /// Tells what is left of a value after compression.
    private let scratch: ShardedStore
    private var traffic = Traffic()
    private var hotKeys = HotKeyFinder()
    private var bursts = [Burst](repeating: Burst(), count: 1_024)
    private var firstNanoseconds: Int64?

    /// Makes an empty sample.
    ///
    /// `requestsPerSecond`: for a trace without times. `capacity`: how many requests are kept at most.
    package init(for settings: MemberSettings, requestsPerSecond: Int, capacity: Int = standardCapacity) {
        (self.capacity, self.requestsPerSecond) = (capacity, requestsPerSecond)
        scratch = ShardedStore(
            StoreConfiguration(
                shardCount: 1, memoryLimitInBytes: 64 << 20,
                compressionThresholdInBytes: settings.compressionThresholdInBytes, hashSeed: 0))
        traffic.requests.reserveCapacity(capacity)
    }

    package mutating func add(_ request: TraceRequest) {
        // Another hash than the one by which a recording has sampled.
        let hash = StableHash.mix(request.key.stableHash)
        let slot = request.slot ?? Int(KeySlot(of: request.key.span).index)
        if let time = request.nanoseconds {
            firstNanoseconds = firstNanoseconds ?? time
            traffic.milliseconds = (time - (firstNanoseconds ?? 0)) / 1_000_000
        } else {
            traffic.milliseconds = Int64(traffic.requestCount * 1_000 / requestsPerSecond)
            traffic.assumedRequestsPerSecond = requestsPerSecond
        }
        traffic.skippedReadCount += request.skippedReadCount
        traffic.slotRequestCounts[slot] += 1
        hotKeys.add(request.key, hash: hash)
        if traffic.share.contains(hash), !merge(request, hash: hash) { keep(request, hash: hash, slot: slot) }
        traffic.requestCount += 1
        if request.operation == .read { traffic.readCount += 1 }
        if request.operation == .edit { traffic.editCount += 1 }
    }

    /// `recordedPartsPerMillion`: which share of the keys the trace itself has.
    package consuming func finish(recordedPartsPerMillion: Int) -> Traffic {
        traffic.recordedFraction = Double(recordedPartsPerMillion) / 1e6
        traffic.hotKeys = hotKeys.hottest(10)
        return traffic
    }

    /// Adds the request to an equal one just before, so that one hot key does not crowd the others out of the sample.
    private mutating func merge(_ request: TraceRequest, hash: UInt64) -> Bool {
        let (place, end) = (Int(hash % UInt64(bursts.count)), traffic.requests.count)
        if end - bursts[place].start > Self.burstLength
            || bursts[place].keyHash != hash && bursts[place].count < 2
        {
            bursts[place] = Burst(keyHash: hash, start: end)
        }
        guard bursts[place].keyHash == hash else { return false }
        let isRead = request.operation == .read
        guard isRead || request.operation == .write || request.operation == .edit else {
            bursts[place] = Burst(keyHash: hash, start: end)
            return false
        }
        bursts[place].count += 1
        if bursts[place].count > Self.keptCount,
            let last = isRead ? bursts[place].lastRead : bursts[place].lastWrite,
            traffic.milliseconds - traffic.requests[last].milliseconds < Self.mergingMilliseconds,
            traffic.requests[last].count < .max, traffic.requests[last].operation == request.operation
        {
            traffic.requests[last].count += 1
            return true
        }
        if isRead { bursts[place].lastRead = end } else { bursts[place].lastWrite = end }
        return false
    }

    private mutating func keep(_ request: TraceRequest, hash: UInt64, slot: Int) {
        let byteCount = request.value.flatMap(storedByteCount) ?? request.valueByteCount
        if request.value != nil { traffic.hasValues = true }
        traffic.requests.append(
            SampledRequest(
                keyHash: hash, milliseconds: traffic.milliseconds,
                earlierReadCount: Int64(traffic.readCount + traffic.skippedReadCount),
                valueByteCount: Int32(clamping: byteCount ?? -1),
                timeToLive: Float((request.timeToLive ?? .zero) / .seconds(1)),
                keyByteCount: UInt16(clamping: request.keyByteCount ?? request.key.count), slot: UInt16(slot),
                operation: request.operation))
        while traffic.requests.count >= capacity {
            let share = KeyShare(traffic.share.fraction * 0.8)
            traffic.requests.removeAll { !share.contains($0.keyHash) }
            (traffic.share, bursts) = (share, bursts.map { _ in Burst() })
        }
    }

    private func storedByteCount(of value: ArraySlice<UInt8>) -> Int? {
        guard value.count >= scratch.configuration.compressionThresholdInBytes ?? .max else { return nil }
        let (key, slot) = ([UInt8(0)], KeySlot(index: 0))
        let stamp = HybridTimestamp(packed: UInt64(traffic.requestCount + 1))
        let version = Version(timestamp: stamp, origin: OriginTag(rawValue: 0))
        guard
            (try? scratch.store(value.span, forKey: key.span, in: slot, version: version, at: stamp.wall))
                != nil
        else { return nil }
        var byteCount: Int?
        _ = scratch.visitStoredEntry(forKey: key.span, in: slot) { byteCount = $1.count }
        return byteCount
    }
}
