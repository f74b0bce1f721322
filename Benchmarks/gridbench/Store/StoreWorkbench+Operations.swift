import GridDeterminism
import GridIdentity
import GridStore
import GridVersioning

/// What is measured: each function goes through an order of keys once and returns how many operations that were.
extension StoreWorkbench {
    func readMemory() -> Int {
        let stepCount = uniform.count / 2
        let end = memory.walk(stepCount: stepCount)
        precondition(end % 8 == 0, "the walk has left its way")
        return stepCount
    }

    /// The number of the key that a thread asks for next; the second thread begins in the middle.
    @inline(__always)
    private static func key(_ order: [UInt32], _ position: Int, _ thread: Int) -> Int {
        Int(order[(position + thread * order.count / 2) & (order.count - 1)])
    }

    /// Copies values into one buffer.
    func get(_ order: [UInt32], from thread: Int = 0) -> Int {
        var key = BenchmarkKey(0)
        var buffer = [UInt8](repeating: 0, count: value.count)
        var target = buffer.mutableSpan
        var byteCount = 0
        for position in order.indices {
            key.set(to: Self.key(order, position, thread))
            byteCount += get(key.bytes.span, into: &target)
        }
        precondition(byteCount == order.count * value.count, "a value is not what was stored")
        return order.count
    }

    func getUncounted(_ order: [UInt32]) -> Int {
        store.countsReads = false
        defer { store.countsReads = true }
        return get(order)
    }

    /// How long single reads take, a look at the clock included.
    func latencyLine() -> String {
        var buffer = [UInt8](repeating: 0, count: value.count)
        var times = uniform.map { number in
            let key = BenchmarkKey(Int(number))
            var target = buffer.mutableSpan
            let start = ContinuousClock.now
            _ = get(key.bytes.span, into: &target)
            return (ContinuousClock.now - start).wholeNanoseconds
        }
        times.sort()
        return
            "of single reads half took up to \(times[times.count / 2]) ns, 99 % up to \(times[times.count * 99 / 100]) ns"
    }

    /// Returns how long the value is; zero when there is none.
    @inline(__always)
    private func get(_ key: Span<UInt8>, into buffer: inout MutableSpan<UInt8>) -> Int {
        store.copyValue(forKey: key, store.fingerprint(of: key), at: Self.now, into: &buffer) ?? 0
    }

    /// Copies the values of sixteen keys at a time.
    func getTogether(_ order: [UInt32]) -> Int {
        var keys = InlineArray<16, BenchmarkKey>(repeating: BenchmarkKey(0))
        var fingerprints = InlineArray<16, KeyFingerprint>(repeating: .placeholder)
        var buffer = [UInt8](repeating: 0, count: value.count)
        var target = buffer.mutableSpan
        var hitCount = 0
        for start in stride(from: 0, to: order.count, by: 16) {
            for index in 0..<16 {
                keys[index].set(to: Int(order[start + index]))
                fingerprints[index] = store.fingerprint(of: keys[index].bytes.span)
            }
            store.prefetch(fingerprints.span)
            for index in 0..<16 {
                let byteCount = store.copyValue(
                    forKey: keys[index].bytes.span, fingerprints[index], at: Self.now, into: &target)
                if byteCount != nil { hitCount += 1 }
            }
        }
        precondition(hitCount == order.count, "\(hitCount) of \(order.count) keys have a value")
        return order.count
    }

    /// Looks at values where they are.
    func borrow(_ order: [UInt32]) -> Int {
        var key = BenchmarkKey(0)
        var byteCount = 0
        for number in order {
            key.set(to: Int(number))
            let span = key.bytes.span
            _ = store.visitValue(forKey: span, store.fingerprint(of: span), hasPassed: { $0 <= Self.now }) {
                byteCount += $0.count
            }
        }
        precondition(byteCount == order.count * value.count, "a value is not what was stored")
        return order.count
    }

    func getArrays(_ order: [UInt32]) -> Int {
        var key = BenchmarkKey(0)
        for number in order {
            key.set(to: Int(number))
            let span = key.bytes.span
            let found = store.value(forKey: span, store.fingerprint(of: span), at: Self.now)
            precondition(found?.count == value.count, "a value is not what was stored")
        }
        return order.count
    }

    func miss() -> Int {
        var key = BenchmarkKey(0)
        var buffer: [UInt8] = []
        var target = buffer.mutableSpan
        for number in uniform {
            // No other operation adds so many keys.
            key.set(to: Int(number) + 1 << 30)
            precondition(get(key.bytes.span, into: &target) == 0, "a key that was never written has a value")
        }
        return uniform.count
    }

    func overwrite(_ order: [UInt32]) -> Int {
        mix(order, from: 0, writeEvery: 1)
    }

    /// Reads, and overwrites every so many keys.
    func mix(_ order: [UInt32], from thread: Int, writeEvery period: Int) -> Int {
        var key = BenchmarkKey(0)
        var buffer = [UInt8](repeating: 0, count: value.count)
        var target = buffer.mutableSpan
        let value = value
        let firstStamp = firstStamp()
        defer { finishRound() }
        for position in order.indices {
            key.set(to: Self.key(order, position, thread))
            if position % period == 0 {
                let isTaken = overwrite(
                    key.bytes.span, with: value.span, stamp: firstStamp + UInt64(position))
                precondition(isTaken, "the store refused to overwrite a value")
            } else {
                _ = get(key.bytes.span, into: &target)
            }
        }
        return order.count
    }

    /// Reads popular keys, and overwrites every other one after it was read.
    func readAndModify(_ order: [UInt32]) -> Int {
        var key = BenchmarkKey(0)
        var buffer = [UInt8](repeating: 0, count: value.count)
        let firstStamp = firstStamp()
        defer { finishRound() }
        for position in order.indices {
            key.set(to: Int(order[position]))
            var target = buffer.mutableSpan
            _ = get(key.bytes.span, into: &target)
            guard position % 2 == 0 else { continue }
            let isTaken = overwrite(key.bytes.span, with: buffer.span, stamp: firstStamp + UInt64(position))
            precondition(isTaken, "the store refused to overwrite a value")
        }
        return order.count
    }

    /// Reads mostly the latest keys, and adds one every twenty requests.
    func readLatest() -> Int {
        var key = BenchmarkKey(0)
        var buffer = [UInt8](repeating: 0, count: value.count)
        var target = buffer.mutableSpan
        let value = value
        for position in ranks.indices {
            if position % 20 == 0 {
                key.set(to: nextNewKey())
                let isTaken = overwrite(key.bytes.span, with: value.span, stamp: 1)
                precondition(isTaken, "the store refused a new value")
            } else {
                key.set(to: latestKey - Int(ranks[position]))
                _ = get(key.bytes.span, into: &target)
            }
        }
        return ranks.count
    }

    /// Returns whether the store took the value.
    private func overwrite(_ key: Span<UInt8>, with value: Span<UInt8>, stamp: UInt64) -> Bool {
        do throws(StoreError) {
            _ = try store.store(
                value, forKey: key, in: KeySlot(of: key), version: Version(stamp: stamp), at: Self.now)
            return true
        } catch {
            return false
        }
    }

    func getFromDictionary(_ order: [UInt32]) -> Int {
        var key = BenchmarkKey(0)
        for number in order {
            key.set(to: Int(number))
            precondition(dictionary.get(key.text)?.count == value.count, "the dictionary has lost a value")
        }
        return order.count
    }

    func overwriteInDictionary(_ order: [UInt32]) -> Int {
        var key = BenchmarkKey(0)
        for number in order {
            key.set(to: Int(number))
            dictionary.set(key.text, to: value)
        }
        return order.count
    }
}
