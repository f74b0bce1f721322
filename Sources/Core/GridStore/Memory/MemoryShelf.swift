/// Free lists of blocks, one for each size class.
///
/// Sizes are divided into classes as those of places are; see ``SizeClasses``.
struct MemoryShelf {
    /// How many blocks of the matching class are examined before a larger block is split.
    private static let scanLimit = 8

    /// The address of the first block of each class, or zero.
    private var firsts: [UInt]
    /// A bit for each class that has blocks.
    private var filled: [UInt64]

    init(largestByteCount: Int) {
        let classCount = Self.number(forByteCount: largestByteCount) + 1
        firsts = [UInt](repeating: 0, count: classCount)
        filled = [UInt64](repeating: 0, count: (classCount + 63) / 64)
    }

    /// The class of a block: all in the classes above are larger.
    private static func number(forByteCount byteCount: Int) -> Int {
        SizeClasses.sizeClass(forGranules: byteCount / MemoryBlock.granuleByteCount + 1) - 1
    }

    private func first(_ number: Int) -> MemoryBlock? {
        firsts[number] == 0 ? nil : MemoryBlock(at: firsts[number])
    }

    mutating func insert(_ block: MemoryBlock) {
        let number = Self.number(forByteCount: block.byteCount)
        let next = first(number)
        block.next = next
        block.previous = nil
        next?.previous = block
        firsts[number] = block.address
        filled[number / 64] |= 1 << UInt64(number % 64)
    }

    mutating func remove(_ block: MemoryBlock) {
        block.next?.previous = block.previous
        if let previous = block.previous {
            previous.next = block.next
            return
        }
        let number = Self.number(forByteCount: block.byteCount)
        firsts[number] = block.next?.address ?? 0
        if firsts[number] == 0 { filled[number / 64] &= ~(1 << UInt64(number % 64)) }
    }

    /// Takes a block of at least `byteCount` bytes, if possible not much larger.
    mutating func take(byteCount: Int) -> MemoryBlock? {
        let number = Self.number(forByteCount: byteCount)
        var candidate = first(number)
        for _ in 0..<Self.scanLimit {
            guard let block = candidate else { break }
            if block.byteCount >= byteCount {
                remove(block)
                return block
            }
            candidate = block.next
        }
        guard let larger = firstFilled(from: number + 1), let block = first(larger) else { return nil }
        remove(block)
        return block
    }

    /// Takes a block of the largest class that has any, unless that block is smaller than `byteCount`.
    mutating func takeLargest(notBelow byteCount: Int) -> MemoryBlock? {
        guard let index = filled.lastIndex(where: { $0 != 0 }),
            let block = first(index * 64 + 63 - filled[index].leadingZeroBitCount),
            block.byteCount >= byteCount
        else { return nil }
        remove(block)
        return block
    }

    private func firstFilled(from number: Int) -> Int? {
        guard number < firsts.count else { return nil }
        var word = filled[number / 64] & (UInt64.max << UInt64(number % 64))
        var index = number / 64
        while word == 0 {
            index += 1
            guard index < filled.count else { return nil }
            word = filled[index]
        }
        return index * 64 + word.trailingZeroBitCount
    }
}
