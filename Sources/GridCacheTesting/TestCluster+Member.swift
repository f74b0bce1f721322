public import GridCache
internal import GridDeterminism
internal import GridSimulatedCluster

extension TestCluster {
    /// A member of a test cluster over all its processes: what it is, and what can happen to it.
    public struct Member: Sendable {
        let cluster: TestCluster
        /// The position of the member in the cluster, from 0.
        public let index: Int

        /// What the process of a member does.
        public enum State: Hashable, Sendable {
            /// It runs.
            case running
            /// It is paused and resumes by itself.
            case paused
            /// It crashed, left, or was shut down.
            case down
        }

        /// The member's name: a, b, c and so on.
        public var name: String { ClusterLayout.memberName(index) }

        /// The cache in the member's process, for the code under test.
        ///
        /// A restart is a new process with a new cache, so ask again afterwards. The cache of a process that has
        /// ended throws `GridCacheError.shutDown`. A call to the cache of a member that stands still waits until the member
        /// goes on, in virtual time.
        public var cache: GridCache { cluster.cache(of: index) }

        /// What the member's process does now.
        public var state: State {
            cluster.world.use { world in
                guard world.process(of: index) != nil else { return .down }
                return world.pauseEnd(of: index) == nil ? .running : .paused
            }
        }

        // MARK: Faults

        // Each happens now, or when `delay` has passed in virtual time, whatever call is under way then.

        /// Ends the member's process at once; what it held in memory is lost.
        ///
        /// With a `delay` it happens when so much virtual time has passed, also in the middle of a call:
        ///
        ///     cluster[2].crash(after: .milliseconds(3))
        ///     let value = try await cluster[0].cache.get("session:1")
        ///
        /// All faults can be planned so. One that is impossible when its time has come has no effect.
        ///
        /// The seed decides whether its connections are reset or the whole machine stops responding.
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
        /// It misses everything, catches up afterwards, and may find itself declared dead.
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

        /// Makes everything that the member's process does take `step` longer, one event after the other.
        ///
        /// - Precondition: the member's process has not ended, if it is to be slowed down now, and no duration is negative.
        public func slowDown(by step: Duration, for duration: Duration, after delay: Duration = .zero) {
            require(step >= .zero && duration >= .zero, "slower by \(step) for \(duration)")
            undergo(.slow([index], step: step, duration), after: delay, as: "be slowed down")
        }

        /// Holds back whatever is sent to or from the member; all of it arrives when `duration` is over.
        ///
        /// - Precondition: `duration` is not negative.
        public func clog(for duration: Duration, after delay: Duration = .zero) {
            require(duration >= .zero, "clogged for \(duration)")
            cluster.undergo(.clog([index], duration), after: delay)
        }

        /// Makes the member leave gracefully: it hands off its slots, notifies the others and exits.
        ///
        /// It returns when that is done; virtual time passes. The member's own `shutdown()` does the same. With a `delay` it
        /// returns at once, and the member leaves by itself when that has passed.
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
        /// Expiry follows the wall clock. The versions of writes follow a jump ahead only when other members have made it, too.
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
