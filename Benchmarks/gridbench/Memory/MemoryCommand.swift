import GridCommandLine
import GridDeterminism
import GridIdentity
import GridStore
import GridVersioning

/// Shows what becomes of memory: of the limit while the sizes of values shift, and of entries whose time is over.
struct MemoryCommand {
    private var limitInMebibytes = 256

    init(_ arguments: ParsedCommand) throws(CommandProblem) {
        limitInMebibytes = try arguments.number("--limit", in: 16...16_384) ?? limitInMebibytes
    }

    func run() throws(CommandProblem) {
        try fillWithShiftingSizes()
        try letEntriesExpire()
    }

    /// Writes twice as much as fits and reads it once, in one size after the other.
    private func fillWithShiftingSizes() throws(CommandProblem) {
        print("a limit of \(limitInMebibytes) MiB, while the sizes of values shift")
        print(line("bytes of a value", "entries", "accounted MiB", "most MiB resident"))
        let store = ShardedStore(limitInBytes: limitInMebibytes << 20)
        let residentBefore = peakResidentByteCount
        for (phase, byteCount) in [100, 1_000, 10_240, 100, 40_000, 500].enumerated() {
            let value = [UInt8](repeating: UInt8(phase), count: byteCount)
            let count = 2 * (limitInMebibytes << 20) / (byteCount + 60)
            try write(value, count: count, from: phase << 28, to: store)
            let statistics = store.statistics
            print(
                line(
                    "\(byteCount)", "\(statistics.liveEntryCount)",
                    "\(statistics.accountedByteCount >> 20)",
                    "\((peakResidentByteCount - residentBefore) >> 20)"))
        }
    }

    /// Fills a store with entries that live for up to a minute, and sweeps it every second.
    private func letEntriesExpire() throws(CommandProblem) {
        let store = ShardedStore(limitInBytes: limitInMebibytes << 20)
        let count = (limitInMebibytes << 20) / 200
        let value = [UInt8](repeating: 7, count: 100)
        try write(value, count: count, from: 0, to: store, lifetime: 60_000)
        print("\n\(count) entries that expire within a minute, swept every second")
        print(line("after seconds", "expired", "still held", "accounted MiB", "ms of sweeping"))
        for second in stride(from: 10, through: 60, by: 10) {
            var time = Duration.zero
            for step in second - 9...second {
                let now = StoreWorkbench.now + .seconds(step)
                let start = ProcessorTime.now
                while !store.sweep(budget: 2_048, at: now).didCompleteRound {}
                time += ProcessorTime.now - start
            }
            let statistics = store.statistics
            print(
                line(
                    "\(second)", "\(statistics.expirationCount)", "\(statistics.liveEntryCount)",
                    "\(statistics.accountedByteCount >> 20)", (time.inSeconds * 100).rounded(to: 1)))
        }
    }

    /// Writes entries under new keys; with a `lifetime`, each has a part of it in milliseconds.
    private func write(
        _ value: [UInt8], count: Int, from firstKey: Int, to store: ShardedStore, lifetime: Int? = nil
    ) throws(CommandProblem) {
        var key = BenchmarkKey(0)
        var random = SeededRandom(seed: 1)
        do throws(StoreError) {
            for number in 0..<count {
                key.set(to: firstKey + number)
                let expiry = lifetime.map { StoreWorkbench.now + .milliseconds(random.next(below: $0)) }
                // The stamp is old, so that nothing has to be remembered of an entry that has expired.
                _ = try store.store(
                    value.span, forKey: key.bytes.span, in: KeySlot(of: key.bytes.span),
                    version: Version(stamp: 1), expiry: expiry, at: StoreWorkbench.now)
                _ = store.visitValue(
                    forKey: key.bytes.span, store.fingerprint(of: key.bytes.span), hasPassed: { _ in false }
                ) { _ in }
            }
        } catch {
            throw CommandProblem(message: "the store does not take its entries: \(error)")
        }
    }

    private func line(_ columns: String...) -> String {
        columns.map { String(repeating: " ", count: max(1, 19 - $0.count)) + $0 }.joined()
    }
}
