/// Free memory that a ``MemoryShelf`` can link into a list, as a view.
protocol ShelvedBlock {
    /// Sizes are multiples of this.
    static var granuleByteCount: Int { get }

    init(at address: UInt)

    var address: UInt { get }
    var byteCount: Int { get }
    var next: Self? { get nonmutating set }
    var previous: Self? { get nonmutating set }
}

/// Free lists of blocks, one for each class of sizes.
///
/// Up to 64 granules every size is a class of its own; above, each doubling is cut into sixteen classes.
///
/// Source: Masmano, Ripoll, Crespo, Real, "TLSF: a New Dynamic Memory Allocator for Real-Time Systems" (ECRTS 2004).
struct MemoryShelf<Block: ShelvedBlock> {
    /// How many blocks of the matching class are examined before a larger block is split.
    private static var scanLimit: Int { 8 }

    /// The address of the first block of each class, or zero.
    private var firsts: [UInt]
    /// A bit for each class that has blocks.
    private var filled: [UInt64]

    init(largestByteCount: Int) {
        let classCount = Self.number(forByteCount: largestByteCount) + 1
        firsts = [UInt](repeating: 0, count: classCount)
        filled = [UInt64](repeating: 0, count: (classCount + 63) / 64)
    }

    /// The bytes allocated.
    var byteCount: Int { (firsts.count + filled.count) * 8 }

    /// The class of a block: all in the classes above are larger.
    private static func number(forByteCount byteCount: Int) -> Int {
        let granules = byteCount / Block.granuleByteCount
        guard granules > 64 else { return granules }
        let exponent = Int.bitWidth - 1 - granules.leadingZeroBitCount
        return 64 + (exponent - 6) * 16 + granules >> (exponent - 4) - 16
    }

    private func first(_ number: Int) -> Block? {
        firsts[number] == 0 ? nil : Block(at: firsts[number])
    }

    mutating func insert(_ block: Block) {
        let number = Self.number(forByteCount: block.byteCount)
        let next = first(number)
        block.next = next
        block.previous = nil
        next?.previous = block
        firsts[number] = block.address
        filled[number / 64] |= 1 << UInt64(number % 64)
    }

    mutating func remove(_ block: Block) {
        block.next?.previous = block.previous
        if let previous = block.previous {
            previous.next = block.next
            return
        }
        let number = Self.number(forByteCount: block.byteCount)
        firsts[number] = block.next?.address ?? 0
        if firsts[number] == 0 { filled[number / 64] &= ~(1 << UInt64(number % 64)) }
    }

    /// A block of at least `byteCount` bytes, if possible not much larger.
    func fit(byteCount: Int) -> Block? {
        let number = Self.number(forByteCount: byteCount)
        var candidate = first(number)
        for _ in 0..<Self.scanLimit {
            guard let block = candidate else { break }
            if block.byteCount >= byteCount { return block }
            candidate = block.next
        }
        return firstFilled(from: number + 1).flatMap(first)
    }

    /// Takes the block that ``fit(byteCount:)`` finds.
    mutating func take(byteCount: Int) -> Block? {
        guard let block = fit(byteCount: byteCount) else { return nil }
        remove(block)
        return block
    }

    /// Takes a block of the largest class that has any, unless that block is smaller than `byteCount`.
    mutating func takeLargest(notBelow byteCount: Int) -> Block? {
        guard let index = filled.lastIndex(where: { $0 != 0 }),
            let block = first(index * 64 + 63 - filled[index].leadingZeroBitCount),
            block.byteCount >= byteCount
        else { return nil }
        remove(block)
        return block
    }

    /// Checks the lists; returns how many blocks they have.
    func checkedCount() -> Int {
        var count = 0
        for number in firsts.indices {
            precondition((firstFilled(from: number) == number) == (firsts[number] != 0), "class \(number)")
            var (previous, candidate): (Block?, Block?) = (nil, first(number))
            while let block = candidate {
                precondition(Self.number(forByteCount: block.byteCount) == number, "class \(number)")
                precondition(block.previous?.address == previous?.address, "a block is linked one way")
                (previous, candidate) = (block, block.next)
                count += 1
            }
        }
        return count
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
