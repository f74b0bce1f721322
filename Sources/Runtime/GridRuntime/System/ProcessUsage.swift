private import CUV

/// What this process has taken of the machine so far.
package struct ProcessUsage: Hashable, Sendable {
    /// The number by which the system knows the process.
    package let processID: Int32
    /// Memory that is resident, in bytes; 0 when the system does not tell.
    package let residentByteCount: Int
    /// Memory of the whole machine, in bytes; 0 when the system does not tell.
    package let systemMemoryByteCount: Int
    /// Processor time spent in the program itself.
    package let userTime: Duration
    /// Processor time spent in the kernel for it.
    package let systemTime: Duration

    /// The name and release of the kernel, and the architecture, as `uname -srm` prints them.
    package static let operatingSystem: String = {
        var name = uv_utsname_t()
        // The call writes to the variable, whose fields end with a zero byte.
        _ = unsafe uv_os_uname(&name)
        return [name.sysname, name.release, name.machine].map { field in
            unsafe withUnsafeBytes(of: field) {
                unsafe String(decoding: $0.prefix { $0 != 0 }, as: UTF8.self)
            }
        }.joined(separator: " ")
    }()

    /// Asks the system.
    package static var current: ProcessUsage {
        var residentByteCount = 0
        var usage = uv_rusage_t()
        // Both calls write to the variable they are given, and leave it at zero when they fail.
        _ = unsafe uv_resident_set_memory(&residentByteCount)
        _ = unsafe uv_getrusage(&usage)
        return ProcessUsage(
            processID: uv_os_getpid(), residentByteCount: residentByteCount,
            systemMemoryByteCount: Int(clamping: uv_get_total_memory()),
            userTime: duration(usage.ru_utime), systemTime: duration(usage.ru_stime))
    }

    private static func duration(_ time: uv_timeval_t) -> Duration {
        .seconds(Int64(time.tv_sec)) + .microseconds(Int64(time.tv_usec))
    }
}
