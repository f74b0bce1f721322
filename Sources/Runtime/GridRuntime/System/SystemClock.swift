private import CGridSystem
private import CUV
package import GridDeterminism

/// The clocks of this machine; the only place where the running system reads them.
///
/// Inlinable for `.ci/run requests`.
@usableFromInline
package struct SystemClock: Sendable {
    @inlinable
    package init() {}

    /// Nanoseconds since an unspecified start, usually that of the machine; never steps back.
    ///
    /// It stands still while the machine is suspended.
    package var monotonic: Instant { Instant(nanoseconds: uv_hrtime()) }

    /// The monotonic time as of the system's last tick, a few milliseconds ago at most; cheaper to read.
    package var coarseMonotonic: Instant { Instant(nanoseconds: cgrid_coarse_monotonic_nanoseconds()) }

    /// For how long the machine has been suspended in all; a hypervisor can stop it without this growing.
    package var suspendedTime: Duration { .nanoseconds(cgrid_suspended_nanoseconds()) }

    /// The wall clock, which can be set to any time, and so can jump in either direction.
    package var wall: WallTime { WallTime(milliseconds: cgrid_wall_milliseconds()) }

    /// The wall clock in microseconds since 1970.
    package var wallInMicroseconds: UInt64 {
        var time = uv_timeval64_t()
        // Safe because the call only writes to `time`; it fails only for a null pointer.
        _ = unsafe uv_gettimeofday(&time)
        return UInt64(clamping: time.tv_sec * 1_000_000 + Int64(time.tv_usec))
    }

    /// Whether the wall clock has reached `time`.
    ///
    /// Reading the exact clock stalls the processor's pipeline, so it is read only if `time` is at most ten seconds ahead of the coarse
    /// clock. The coarse clock lags by at most one second and a tick.
    package func hasPassed(_ time: WallTime) -> Bool {
        Int64(time.milliseconds) <= (cgrid_coarse_seconds() + 10) * 1_000 && time <= wall
    }
}
