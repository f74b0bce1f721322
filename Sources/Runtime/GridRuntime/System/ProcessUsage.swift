private import CUV

/// The memory and processor time that this process uses.
package struct ProcessUsage: Hashable, Sendable {
    package let processID: Int32
    /// The resident memory, in bytes; 0 if the system does not report it.
    package let residentByteCount: Int
    /// The memory of the whole machine, in bytes; 0 if the system does not report it.
    package let systemMemoryByteCount: Int
    /// Processor time spent in the program itself.
    package let userTime: Duration
    /// Processor time spent in the kernel for it.
    package let systemTime: Duration

    /// The name and release of the kernel, and the architecture, as `uname -srm` prints them.
    package static let operatingSystem: String = {
        var name = uv_utsname_t()
        // Safe because the call only writes to `name`, whose fields end with a zero byte.
        _ = unsafe uv_os_uname(&name)
        return [name.sysname, name.release, name.machine].map { field in
            unsafe withUnsafeBytes(of: field) {
                unsafe String(decoding: $0.prefix { $0 != 0 }, as: UTF8.self)
            }
        }.joined(separator: " ")
    }()

    /// The usage at this moment.
    package static var current: ProcessUsage {
        var residentByteCount = 0
        var usage = uv_rusage_t()
        // Safe because both calls only write to the variable that they are given, which stays zero if they fail.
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
