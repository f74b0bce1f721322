private import GridCollections

/// A key that is read often.
package struct HotKey: Hashable, Sendable {
    package let key: [UInt8]
    /// How many reads of the sample were of this key.
    package let sampledCount: Int
    /// How many recent reads that found a value are in the sample.
    package let sampleSize: Int

    package var sharePerThousand: Int { sampledCount * 1_000 / max(1, sampleSize) }
}

/// Counts the keys that are read most, in a sample of the reads.
///
/// A count-min sketch estimates how often each key was read, in a few steps. Only a key that it takes for frequent gets one of the
/// few counters, the lowest if none is free, and is counted exactly from then on. Counts are halved now and then: what was hot is
/// forgotten.
///
/// Source: Cormode and Muthukrishnan, "An Improved Data Stream Summary: The Count-Min Sketch and its Applications" (2005).
struct HotKeys: ~Copyable {
    private struct Counter: BitwiseCopyable {
        let hash: UInt64
        var count: Int
    }

    private static let capacity = 64
    /// Longer keys are not noted: the counters would hold too much memory.
    private static let maximumKeyByteCount = 1_024
    private static let windowLength = 8_192
    /// How many cells each of the two rows of the sketch has.
    private static let width = 1_024
    /// A key is frequent when it makes up more than one of so many reads.
    private static let rarity = 256

    /// No cell exceeds ``windowLength``.
    private var sketch = RawTable<UInt16>(repeating: 0, count: 2 * width)
    private var counters = RawTable<Counter>()
    /// The key of each counter.
    private var keys: [[UInt8]] = []
    private var noteCount = 0

    /// Whether the read with this number is among those that ``note(_:hash:)`` gets, which one in 64 is.
    @inline(__always)
    static func isNoted(_ number: UInt64) -> Bool { isSampled(number, oneInTwoToThe: 6) }

    /// Whether the read with this number is in a sample; a smaller sample is a part of a larger one.
    ///
    /// Multiples of the golden ratio select the reads at irregular intervals. So a program that reads its keys in a cycle has all of
    /// them sampled, whatever the length of the cycle.
    @inline(__always)
    static func isSampled(_ number: UInt64, oneInTwoToThe power: Int) -> Bool {
        (number &* 0x9E37_79B9_7F4A_7C15) >> (64 - power) == 0
    }

    /// Counts a sampled read of `key`.
    mutating func note(_ key: Span<UInt8>, hash: UInt64) {
        guard key.count <= Self.maximumKeyByteCount else { return }
        noteCount += 1
        if noteCount >= Self.windowLength { halve() }
        let (first, second) = (Int(hash >> 32) % Self.width, Self.width + Int(hash >> 48) % Self.width)
        sketch[first] += 1
        sketch[second] += 1
        let estimate = Int(min(sketch[first], sketch[second]))
        if estimate * Self.rarity > noteCount { count(key, hash: hash, estimate: estimate) }
    }

    private mutating func count(_ key: Span<UInt8>, hash: UInt64, estimate: Int) {
        for index in 0..<counters.count where counters[index].hash == hash {
            counters[index].count += 1
            return
        }
        // Subtracts the expected contribution of other keys to the sketch's cells.
        let counter = Counter(hash: hash, count: estimate - noteCount / Self.width)
        guard counters.count == Self.capacity else {
            counters.append(counter)
            return keys.append([UInt8](copying: key))
        }
        var lowest = 0
        for index in 0..<counters.count where counters[index].count < counters[lowest].count {
            lowest = index
        }
        guard counters[lowest].count < counter.count else { return }
        counters[lowest] = counter
        keys[lowest] = [UInt8](copying: key)
    }

    private mutating func halve() {
        noteCount /= 2
        for index in 0..<sketch.count { sketch[index] /= 2 }
        for index in 0..<counters.count { counters[index].count /= 2 }
    }

    /// The keys that were read most, the hottest first.
    func hottest(limit: Int) -> [HotKey] {
        let counted = keys.indices.map { index in
            HotKey(key: keys[index], sampledCount: counters[index].count, sampleSize: noteCount)
        }
        return Array(
            counted.filter { $0.sharePerThousand > 0 }
                .sorted { ($0.sharePerThousand, $1.key.count) > ($1.sharePerThousand, $0.key.count) }
                .prefix(limit))
    }
}
