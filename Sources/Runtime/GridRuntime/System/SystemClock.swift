private import CGridSystem
private import CUV
package import GridDeterminism

/// The clocks of this machine; the only place where the running system reads them.
package struct SystemClock: Sendable {
    package init() {}

    /// Nanoseconds since an unspecified start, usually that of the machine; never steps back.
    ///
    /// It stands still while the machine is suspended.
    package var monotonic: Instant { Instant(nanoseconds: uv_hrtime()) }

    /// The same as of the system's last tick, a few milliseconds ago at most; cheaper to read.
    package var coarseMonotonic: Instant { Instant(nanoseconds: cgrid_coarse_monotonic_nanoseconds()) }

    /// For how long the machine has been suspended in all; a hypervisor can stop it without this growing.
    package var suspendedTime: Duration { .nanoseconds(cgrid_suspended_nanoseconds()) }

    /// The wall clock, which somebody may set to any time.
    package var wall: WallTime { WallTime(milliseconds: cgrid_wall_milliseconds()) }

    /// The same in microseconds since 1970.
    package var wallInMicroseconds: UInt64 {
        var time = uv_timeval64_t()
        // The call only writes to the variable, and fails only without one.
        _ = unsafe uv_gettimeofday(&time)
        return UInt64(clamping: time.tv_sec * 1_000_000 + Int64(time.tv_usec))
    }

    /// Whether the wall clock has reached `time`.
    ///
    /// The exact clock makes the processor finish all that it has begun. It is asked only about the next ten seconds; the coarse one is
    /// behind by one second and a tick at most.
    package func hasPassed(_ time: WallTime) -> Bool {
        Int64(time.milliseconds) <= (cgrid_coarse_seconds() + 10) * 1_000 && time <= wall
    }
}
