import GridIdentity
import GridTraces

/// What is known of a whole trace: exact counts, and the requests of a sample of its keys.
package struct Traffic: Sendable {
    /// A write this soon after a read of its key is the application's own refill.
    private static let refillMilliseconds: Int64 = 1_000
    private static let standardValueByteCount = 1_024

    var requests: [SampledRequest] = []
    var share = KeyShare(1)
    /// Which share of the keys the trace itself has.
    var recordedFraction = 1.0
    package internal(set) var requestCount = 0
    package internal(set) var readCount = 0
    var (skippedReadCount, editCount) = (0, 0)
    /// From the first request to the last.
    var milliseconds: Int64 = 0
    var assumedRequestsPerSecond: Int?
    var hasValues = false
    var slotRequestCounts = [Int](repeating: 0, count: KeySlot.count)
    var hotKeys: [HotKeyFinder.Finding] = []

    /// For each slot, the position of the first request of each of its keys.
    private(set) var keysBySlot: [[Int32]] = []
    private(set) var sampledKeyCount = 0
    /// How many of those have no size anywhere in the trace, and which they got.
    private(set) var unsized = (keyCount: 0, valueByteCount: 0)
    /// About what a store needs for one copy of each sampled key at its largest.
    private(set) var sampledByteCount = 0
    /// What the sample would write if every read missed.
    private(set) var writtenByteCount = 0
    private(set) var largestValueByteCount = 0

    /// The reads of all keys, also of those that a recording has left out.
    var totalReadCount: Double {
        skippedReadCount > 0 ? Double(readCount + skippedReadCount) : Double(readCount) / recordedFraction
    }

    /// The same before a request of the sample.
    func totalReadCount(before position: Int) -> Double {
        guard position < requests.count else { return totalReadCount }
        return position == 0
            ? 0 : Double(requests[position].earlierReadCount) / (skippedReadCount > 0 ? 1 : recordedFraction)
    }

    /// Which share of all keys the sample has.
    var fraction: Double { share.fraction * recordedFraction }

    /// Gives each read the size and TTL with which the application would store its key after a miss.
    ///
    /// They are those of the key's latest request that has any, or else its first. `valueByteCount` is for keys without; it defaults to
    /// the mean of the others.
    mutating func complete(valueByteCount: Int?, refills: Bool) {
        var keys = findKeys()
        let sized = keys.known.filter { $0.byteCount >= 0 }
        let mean =
            sized.isEmpty
            ? Self.standardValueByteCount : sized.reduce(0) { $0 + Int($1.byteCount) } / sized.count
        let fallback = Int32(clamping: valueByteCount ?? mean)
        for position in requests.indices {
            var (request, key) = (requests[position], keys.known[Int(keys.numbers[position])])
            if request.operation == .read {
                request.refills = refills && request.valueByteCount != 0
                if request.timeToLive == 0 { request.timeToLive = key.timeToLive }
                key.lastRead = Int32(position)
            } else if request.operation == .write || request.operation == .add, key.lastRead >= 0 {
                let read = Int(exchange(&key.lastRead, with: -1))
                if request.milliseconds - requests[read].milliseconds <= Self.refillMilliseconds {
                    requests[read].refills = false
                }
            }
            if request.stores || request.operation == .read && request.refills {
                if request.valueByteCount < 0, key.byteCount < 0 {
                    (key.byteCount, unsized.keyCount) = (fallback, unsized.keyCount + 1)
                }
                if request.valueByteCount < 0 || request.operation == .edit {
                    request.valueByteCount = max(request.valueByteCount, key.byteCount)
                }
                key.byteCount = request.valueByteCount
                let footprint = Int32(clamping: 48 + Int(request.keyByteCount) + Int(key.byteCount) * 17 / 16)
                sampledByteCount += Int(max(0, footprint - key.footprint))
                key.footprint = max(footprint, key.footprint)
                writtenByteCount += Int(key.byteCount)
                largestValueByteCount = max(largestValueByteCount, Int(key.byteCount))
            }
            if request.operation == .read, request.valueByteCount < 0 {
                request.valueByteCount = key.byteCount
            }
            if request.operation != .edit, request.operation != .delete {
                key.timeToLive = request.timeToLive
            }
            (requests[position], keys.known[Int(keys.numbers[position])]) = (request, key)
        }
        (sampledKeyCount, unsized.valueByteCount) = (keys.known.count, Int(fallback))
    }

    private struct KnownKey {
        var byteCount: Int32 = -1
        var timeToLive: Float = 0
        var lastRead: Int32 = -1
        var footprint: Int32 = 0
    }

    /// Numbers the keys, and finds the first size and TTL of each.
    private mutating func findKeys() -> (numbers: [Int32], known: [KnownKey]) {
        var (numbersByHash, numbers, known) = ([UInt64: Int32](), [Int32](), [KnownKey]())
        keysBySlot = Array(repeating: [], count: KeySlot.count)
        for (position, request) in requests.enumerated() {
            let number = numbersByHash[request.keyHash] ?? Int32(known.count)
            if number == known.count {
                numbersByHash[request.keyHash] = number
                known.append(KnownKey())
                keysBySlot[Int(request.slot)].append(Int32(position))
            }
            numbers.append(number)
            guard known[Int(number)].byteCount < 0, request.valueByteCount > 0 else { continue }
            known[Int(number)] = KnownKey(byteCount: request.valueByteCount, timeToLive: request.timeToLive)
        }
        return (numbers, known)
    }
}
