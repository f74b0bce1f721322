private import CLZ4
private import GridCollections
private import Synchronization

/// The bytes to which compressed values of one store may refer, as a view; see ``DictionaryCompressor``.
@safe struct LZ4Dictionary: Sendable {
    static let none = LZ4Dictionary(address: 0)
    fileprivate static var capacity: Int { 16 << 10 }

    // Memory safety: zero, or the address of ``capacity`` bytes that last as long as the store. No block refers to them before all are written.
    fileprivate let address: UInt

    var start: UnsafeMutablePointer<CChar>? { unsafe UnsafeMutablePointer(bitPattern: address) }
    var byteCount: Int32 { address == 0 ? 0 : Int32(Self.capacity) }

    /// Whether values of this length are compressed with it.
    @inline(__always)
    func covers(byteCount: Int) -> Bool {
        address != 0 && DictionaryCompressor.valueByteCounts.contains(byteCount)
    }
}

/// Compresses small values by what they have in common with others, such as the names of fields.
///
/// The dictionary is a sample of the first values, and never changes once it is full. It is local to its store: values that refer to
/// it are decompressed before they are sent, so members need not agree on a dictionary.
///
/// Training a dictionary with Zstandard would add a dependency for little gain. The sampled bytes stay in memory after their
/// keys are deleted, and the stored size of an entry reveals how much its value resembles the samples.
@safe final class DictionaryCompressor: Sendable {
    /// Shorter values cannot save a granule, and longer ones compress well without a dictionary.
    static var valueByteCounts: Range<Int> { 32..<1_024 }
    /// One in this many values is sampled, because consecutive values are more alike than others.
    private static let sampleDistance = 16

    let dictionary: LZ4Dictionary
    // Memory safety: the address of a state of LZ4, which is written once, before ``isTrained`` is set.
    private let stateAddress: UInt
    private let isTrained = Atomic(false)
    private let training = Locked((valueCount: 0, byteCount: 0))

    init() {
        dictionary = LZ4Dictionary(
            address: UInt(bitPattern: UnsafeMutablePointer<CChar>.allocate(capacity: LZ4Dictionary.capacity)))
        stateAddress = unsafe UInt(bitPattern: LZ4_createStream())
        precondition(stateAddress != 0, "there is no memory for a state of LZ4")
    }

    deinit {
        // Safe because `init` allocated both.
        unsafe dictionary.start?.deallocate()
        unsafe LZ4_freeStream(UnsafeMutablePointer(bitPattern: stateAddress))
    }

    /// Compresses a value, or learns from it; returns how many bytes of `target` it takes, or 0 if it is to stay as it is.
    @unsafe func compress(_ value: UnsafeRawBufferPointer, into target: UnsafeMutableBufferPointer<UInt8>)
        -> Int32
    {
        guard isTrained.load(ordering: .acquiring) else {
            unsafe learn(from: value)
            return 0
        }
        // Safe because LZ4 stays within both counts.
        return unsafe grid_compress_after(
            UnsafePointer(bitPattern: stateAddress), value.baseAddress, target.baseAddress,
            Int32(value.count), Int32(target.count))
    }

    @unsafe private func learn(from value: UnsafeRawBufferPointer) {
        training.withLock { training in
            training.valueCount += 1
            let byteCount = min(value.count, LZ4Dictionary.capacity - training.byteCount)
            guard training.valueCount.isMultiple(of: Self.sampleDistance), byteCount > 0 else { return }
            // Safe because `byteCount` is at most the dictionary's remaining capacity.
            unsafe UnsafeMutableRawBufferPointer(
                start: dictionary.start?.advanced(by: training.byteCount), count: byteCount
            ).copyBytes(from: value.prefix(byteCount))
            training.byteCount += byteCount
            guard training.byteCount == LZ4Dictionary.capacity else { return }
            unsafe LZ4_loadDict(
                UnsafeMutablePointer(bitPattern: stateAddress), dictionary.start, dictionary.byteCount)
            isTrained.store(true, ordering: .releasing)
        }
    }
}
