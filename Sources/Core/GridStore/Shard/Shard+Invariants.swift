extension Shard {
    /// Checks that index, arena, budget and counters agree.
    ///
    /// - Complexity: O(n).
    mutating func checkInvariants() {
        reclaimAll(patience: 1_024)
        precondition(retired.isEmpty, "\(retired.waitingByteCount) bytes wait for readers")
        precondition(budget.usedByteCount <= budget.limitInBytes, "\(budget.usedByteCount) bytes are used")
        precondition(
            arena.byteCount + index.byteCount + probation.byteCount == budget.usedByteCount,
            "\(arena.byteCount) + \(index.byteCount) + \(probation.byteCount) bytes, not \(budget.usedByteCount)"
        )
        arena.checkInvariants()
        index.checkInvariants { reference in
            let entry = arena.entry(at: reference)
            precondition(
                entry.marks.contains(.held), "the index refers to a free place, \(reference.rawValue)")
            return fingerprint(of: entry)
        }
        checkCounters()
    }

    private func checkCounters() {
        var entryCount = 0
        var tombstoneCount = 0
        var tombstoneByteCount = 0
        var savedByteCount = 0
        var probationByteCount = 0
        for number in 0..<arena.pageCount {
            var placeIndex = 0
            while let reference = arena.nextEntry(inPage: number, from: &placeIndex) {
                let entry = arena.entry(at: reference)
                precondition(location(of: reference, fingerprint(of: entry)).reference == reference)
                precondition(entry.byteCount <= arena.placeByteCount(of: reference))
                entryCount += 1
                savedByteCount += entry.uncompressedByteCount - entry.storedByteCount
                if entry.marks.contains(.newcomer) {
                    probationByteCount += arena.placeByteCount(of: reference)
                }
                guard entry.isTombstone else { continue }
                tombstoneCount += 1
                tombstoneByteCount += arena.placeByteCount(of: reference)
            }
        }
        precondition(entryCount == index.count, "\(entryCount) entries, \(index.count) references")
        precondition(tombstoneCount == counters.tombstoneCount, "\(tombstoneCount) tombstones")
        precondition(tombstoneByteCount == counters.tombstoneByteCount, "\(tombstoneByteCount) bytes")
        precondition(
            probationByteCount == counters.probationByteCount, "\(probationByteCount) bytes on probation")
        precondition(savedByteCount == counters.compressionSavedByteCount, "\(savedByteCount) bytes saved")
        checkDigests()
    }
}

extension EntryArena {
    /// Checks that pages, classes and sizes agree.
    func checkInvariants() {
        var freeCounts = [Int](repeating: 0, count: classStates.count)
        var size = tableByteCount
        for number in 0..<pageCount {
            size += byteCount(ofPage: pages[number])
            var placeIndex = 0
            var occupied = 0
            while nextEntry(inPage: number, from: &placeIndex) != nil { occupied += 1 }
            precondition(
                occupied == occupiedCount(ofPage: number), "page \(number) holds \(occupied) entries")
            guard pages[number].use != .none else { continue }
            precondition(occupied > 0, "page \(number) is empty and was not released")
            if pages[number].use == .places {
                freeCounts[sizeClass(ofPage: number)] += freePlaceCount(ofPage: number)
            }
        }
        precondition(size == byteCount, "\(size) bytes in pages and tables, not \(byteCount)")
        for sizeClass in 0..<classStates.count {
            precondition(classStates[sizeClass].freeCount == freeCounts[sizeClass], "class \(sizeClass)")
            precondition(linkedFreeCount(ofClass: sizeClass) == freeCounts[sizeClass], "class \(sizeClass)")
        }
    }

    private func linkedFreeCount(ofClass sizeClass: Int) -> Int {
        var count = 0
        var next = classStates[sizeClass].firstPage
        while next != 0 {
            let number = Int(next) - 1
            precondition(self.sizeClass(ofPage: number) == sizeClass, "page \(number) is in a foreign class")
            precondition(freePlaceCount(ofPage: number) > 0, "page \(number) is full but offered")
            count += freePlaceCount(ofPage: number)
            next = pages[number].nextPage
        }
        return count
    }
}

extension HashIndex {
    /// Checks that every reference is where its fingerprint belongs, and that no bucket is lost.
    func checkInvariants(fingerprintOf: (EntryReference) -> KeyFingerprint) {
        var referenceCount = 0
        var overflowCount = 0
        for number in 0..<homeCount {
            var next: HashBucket? = directory.homes.bucket(number)
            while let bucket = next {
                for lane in 0..<bucket.count {
                    let fingerprint = fingerprintOf(bucket.reference(at: lane))
                    precondition(
                        homeNumber(of: fingerprint.hash) == number, "a reference in bucket \(number)")
                    precondition(bucket.tag(at: lane) == fingerprint.tag, "a tag in bucket \(number)")
                }
                referenceCount += bucket.count
                next = directory.overflow(of: bucket)
                guard let next else { continue }
                overflowCount += 1
                precondition(
                    bucket.count == HashBucket.laneCount, "bucket \(number) has a gap before its overflow")
                precondition(next.count > 0, "bucket \(number) has an empty overflow bucket")
            }
        }
        precondition(referenceCount == count, "\(referenceCount) references, not \(count)")
        precondition(
            overflowCount + freeOverflowCount == usedOverflowCount,
            "\(overflowCount) + \(freeOverflowCount) overflow buckets, not \(usedOverflowCount)")
        precondition(!isSparse || !canMerge, "\(homeCount) buckets for \(count) references")
    }
}

extension MemoryShelves {
    /// Checks that the blocks of every region lie side by side, and that no two free ones do.
    func checkInvariants() {
        for region in regions {
            var block = region.firstBlock
            var sum = MemoryBlock.granuleByteCount
            while block.byteCount > 0 {
                sum += block.byteCount
                let following = block.following
                precondition(
                    following.preceding?.address == block.address, "a block does not know its neighbour")
                precondition(!block.isFree || !following.isFree, "two free blocks lie side by side")
                block = following
            }
            precondition(sum == MemoryPool.regionByteCount, "the blocks of a region have \(sum) bytes")
        }
    }
}
