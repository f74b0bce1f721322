public import GridCache
internal import GridDeterminism
internal import GridSimulatedCluster

extension TestCluster {
    /// A member of a test cluster, across its restarts, with its state and the faults that a test can inject.
    public struct Member: Sendable {
        let cluster: TestCluster
        /// The position of the member in the cluster, from 0.
        public let index: Int

        /// The state of a member's process.
        public enum State: Hashable, Sendable {
            /// The process is running.
            case running
            /// The process is paused, and will resume by itself.
            case paused
            /// The process crashed, left the cluster, or was shut down.
            case down
        }

        /// The member's name: a, b, c and so on.
        public var name: String { ClusterLayout.memberName(index) }

        /// The cache in the member's process, for the code under test.
        ///
        /// A restart creates a new process with a new cache, so read this property again afterwards. The cache of a process that has ended
        /// throws `GridCacheError.shutDown`. A call to the cache of a paused member waits, in virtual time, until the member resumes.
        public var cache: GridCache { cluster.cache(of: index) }

        /// The current state of the member's process.
        public var state: State {
            cluster.world.use { world in
                guard world.process(of: index) != nil else { return .down }
                return world.pauseEnd(of: index) == nil ? .running : .paused
            }
        }

        // MARK: Faults

        // Each fault happens now, or after `delay` in virtual time, even in the middle of a call.

        /// Ends the member's process at once; what it held in memory is lost.
        ///
        /// With a `delay`, the crash happens after that much virtual time, even in the middle of a call:
        ///
        ///     cluster[2].crash(after: .milliseconds(3))
        ///     let value = try await cluster[0].cache.get("session:1")
        ///
        /// Every fault can be scheduled this way. A fault that is impossible when it is due has no effect.
        ///
        /// The seed decides whether the member's connections are reset or its whole machine stops responding.
        ///
        /// - Precondition: the member's process has not ended, if it is to crash now.
        public func crash(after delay: Duration = .zero) {
            undergo(.crash([index]), after: delay, as: "crash")
        }

        /// Starts a new process of the member, with an empty memory; it joins as time passes.
        ///
        /// - Precondition: the member's process has ended, if it is to be restarted now.
        public func restart(after delay: Duration = .zero) {
            require(
                delay != .zero || state == .down,
                "member \(index) (\(name)) is running; crash it or make it leave before restarting it")
            cluster.undergo(.restart([index]), after: delay)
        }

        /// Pauses the member's process, as an overloaded machine would.
        ///
        /// The member handles no events meanwhile, catches up afterwards, and may find that it was declared dead.
        ///
        /// - Precondition: the member's process has not ended, if it is to be paused now, and `duration` is not negative.
        public func pause(for duration: Duration, after delay: Duration = .zero) {
            require(duration >= .zero, "a pause of \(duration)")
            undergo(.pause([index], duration), after: delay, as: "be paused")
        }

        /// Suspends the member's machine: a pause during which its monotonic clock stops, too.
        ///
        /// The operating system reports the suspend to the member, unless it is `byHypervisor`; then only the wall clock shows it.
        ///
        /// - Precondition: the member's process has not ended, if it is to be suspended now, and `duration` is not negative.
        public func suspend(for duration: Duration, byHypervisor: Bool = false, after delay: Duration = .zero)
        {
            require(duration >= .zero, "a suspend of \(duration)")
            undergo(.suspend([index], duration, byHypervisor: byHypervisor), after: delay, as: "be suspended")
        }

        /// Makes each event that the member's process handles take `step` longer, so that events queue up.
        ///
        /// - Precondition: the member's process has not ended, if it is to be slowed down now, and no duration is negative.
        public func slowDown(by step: Duration, for duration: Duration, after delay: Duration = .zero) {
            require(step >= .zero && duration >= .zero, "slower by \(step) for \(duration)")
            undergo(.slow([index], step: step, duration), after: delay, as: "be slowed down")
        }

        /// Holds back all traffic to and from the member, and delivers it when `duration` is over.
        ///
        /// - Precondition: `duration` is not negative.
        public func clog(for duration: Duration, after delay: Duration = .zero) {
            require(duration >= .zero, "clogged for \(duration)")
            cluster.undergo(.clog([index], duration), after: delay)
        }

        /// Makes the member leave gracefully: it hands off its slots, notifies the others and exits.
        ///
        /// The call advances virtual time until the member has left, as the member's own `shutdown()` does. With a `delay`, the call
        /// returns at once, and the member leaves after that delay.
        ///
        /// - Precondition: the member's process has not ended, if it is to leave now.
        public func leave(after delay: Duration = .zero) {
            guard delay == .zero else { return cluster.undergo(.leave([index]), after: delay) }
            requireProcess("leave")
            cluster.world.use { world in
                guard let process = world.process(of: index) else { return }
                world.leave(life: process.life, of: index, within: .seconds(5))
            }
        }

        /// Sets the member's wall clock forward or, by a negative `duration`, back, in whole milliseconds.
        ///
        /// Expiry follows the wall clock. The versions of writes follow a forward jump only when other members' clocks have jumped too.
        public func stepClock(by duration: Duration, after delay: Duration = .zero) {
            let (seconds, attoseconds) = duration.components
            require(abs(seconds) < 1 << 40, "a step of the clock by \(duration)")
            let milliseconds = seconds * 1_000 + attoseconds / 1_000_000_000_000_000
            cluster.undergo(.clockStep([index], milliseconds: milliseconds), after: delay)
        }

        /// Makes the member's wall clock run fast by `share` from now on, or slow when it is negative.
        ///
        /// 0 ends the drift; the accumulated offset stays.
        ///
        /// - Precondition: `share` lies between -0.5 and 0.5.
        public func driftClock(by share: Double, after delay: Duration = .zero) {
            require(-0.5...0.5 ~= share, "a clock that gains \(share) of the time")
            cluster.undergo(
                .clockDrift([index], partsPerMillion: Int((share * 1e6).rounded())), after: delay)
        }

        private func undergo(_ fault: Fault, after delay: Duration, as deed: String) {
            if delay == .zero { requireProcess(deed) }
            cluster.undergo(fault, after: delay)
        }

        private func requireProcess(_ deed: String) {
            require(
                state != .down,
                "member \(index) (\(name)) cannot \(deed): its process has ended; restart it first")
        }
    }
}
