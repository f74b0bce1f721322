import GridCommandLine
import GridIdentity
import GridStore
import GridVersioning

#if canImport(Glibc)
    import Glibc
#else
    import Darwin
#endif

/// What it took to fill a store: memory for each entry, and how long single writes lasted while it grew.
struct StoreFootprint {
    private let accounted: Int
    private let resident: Int
    private let slowest: Double
    private let slowInTenThousand: Double

    init(filling store: ShardedStore, keyCount: Int, with value: [UInt8]) throws(CommandProblem) {
        var key = BenchmarkKey(0)
        var times = [UInt32](repeating: 0, count: keyCount)
        let residentBefore = peakResidentByteCount
        // Processor time, so that what else the machine does is not taken for a pause of the store.
        var last = ProcessorTime.now
        do throws(StoreError) {
            for number in 0..<keyCount {
                key.set(to: number)
                _ = try store.store(
                    value.span, forKey: key.bytes.span, in: KeySlot(of: key.bytes.span),
                    version: Version(stamp: 1), at: StoreWorkbench.now)
                let now = ProcessorTime.now
                times[number] = UInt32(clamping: Int((now - last) / .nanoseconds(1)))
                last = now
            }
        } catch {
            throw CommandProblem(message: "the store does not take its entries: \(error)")
        }
        let content = key.bytes.count + value.count
        accounted = store.statistics.accountedByteCount / keyCount - content
        resident = (peakResidentByteCount - residentBefore) / keyCount - content
        times.sort()
        slowest = Double(times[keyCount - 1]) / 1_000
        slowInTenThousand = Double(times[keyCount - 1 - keyCount / 10_000]) / 1_000
    }

    var line: String {
        "above key and value an entry takes \(accounted) bytes of the limit, \(resident) of the process\n"
            + "of ten thousand writes to the growing store one took longer than \(slowInTenThousand.rounded(to: 1)) µs, "
            + "the slowest of all \(slowest.rounded(to: 0)) µs"
    }
}

/// The largest memory that this process has had so far.
var peakResidentByteCount: Int {
    var usage = rusage()
    // The call fills in the structure that it is lent, and cannot fail for the process itself.
    #if canImport(Glibc)
        unsafe getrusage(RUSAGE_SELF.rawValue, &usage)
        return usage.ru_maxrss << 10
    #else
        unsafe getrusage(RUSAGE_SELF, &usage)
        return usage.ru_maxrss
    #endif
}
