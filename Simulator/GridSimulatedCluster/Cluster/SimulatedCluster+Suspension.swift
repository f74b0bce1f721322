import GridCollections
import GridDeterminism
import GridNode

/// Processes that stand still, or crawl.
extension SimulatedCluster {
    /// Puts an event off when its process is suspended or its thread is busy; returns whether it did.
    package func isDeferred(
        _ event: @autoclosure () -> ClusterEvent, by member: SimulatedMember, on machine: Machine
    ) -> Bool {
        if isSuspended(member, with: event()) { return true }
        guard !member.threads.isEmpty, !member.isProceeding else { return false }
        // Requests of clients wait at the gate instead.
        if layout.hasLimitedCapacity, case .request = event() { return false }
        return isBusy(member, machine, with: event())
    }

    /// Whether the process stands still; if so, the event waits until it goes on.
    private func isSuspended(_ member: SimulatedMember, with event: @autoclosure () -> ClusterEvent) -> Bool {
        guard member.isPaused(at: now) else { return false }
        member.deferred.append(event())
        return true
    }

    package func pause(_ member: SimulatedMember, _ length: Duration) {
        guard member.life != nil else { return }
        disturb([member], until: now + length)
        if !member.isPaused(at: now), let life = member.life {
            life.replica.stalls.begin(for: life.configuration.dataPlane, at: member.wall(at: now))
        }
        member.pausedUntil = max(member.pausedUntil ?? now, now + length)
        observer?.delayed(member, pause: length)
        queue.schedule(.resume(member: member.index), at: now + length)
    }

    package func resume(_ member: SimulatedMember) {
        guard let end = member.pausedUntil, end <= now else { return }
        member.pausedUntil = nil
        note("\(member.name) resumes", .pause, by: member.index)
        if member.endSuspension(at: now), let life = member.life { postponeWakes(of: life) }
        member.life?.replica.stalls.noteRunning(at: member.wall(at: now))
        let deferred = member.deferred
        member.deferred = []
        for event in deferred { handle(event) }
    }

    // MARK: Slowness

    package func slow(_ member: SimulatedMember, _ step: Duration, for length: Duration) {
        guard member.life != nil else { return }
        disturb([member], until: now + length)
        member.stepTime = step
        member.slowUntil = max(member.slowUntil ?? now, now + length)
        if member.threads.isEmpty {
            member.threads = Array(repeating: SimulatedThread(), count: layout.planeCount + 1)
        }
        observer?.delayed(member, pause: .zero)
    }

    /// Whether the thread of a machine is at something else; if so, the event waits for its turn.
    private func isBusy(_ member: SimulatedMember, _ machine: Machine, with event: ClusterEvent) -> Bool {
        let (wasEmpty, freeAt) = (
            member.threads[machine.index].waiting.isEmpty, member.threads[machine.index].freeAt
        )
        if wasEmpty, freeAt <= now {
            occupy(member, machine)
            return false
        }
        member.threads[machine.index].waiting.append(event)
        if wasEmpty { queue.schedule(.proceed(member: member.index, machine), at: freeAt) }
        return true
    }

    /// Handles what has waited longest for the thread of a machine.
    func proceed(_ member: SimulatedMember, _ machine: Machine) {
        guard machine.index < member.threads.count,
            !isSuspended(member, with: .proceed(member: member.index, machine)),
            let event = member.threads[machine.index].waiting.popFirst()
        else { return }
        if !layout.hasLimitedCapacity || !member.threads[machine.index].putsOff(event, at: now) {
            occupy(member, machine)
            member.isProceeding = true
            handle(event)
            member.isProceeding = false
        }
        guard machine.index < member.threads.count, !member.threads[machine.index].waiting.isEmpty else {
            return
        }
        queue.schedule(
            .proceed(member: member.index, machine), at: max(member.threads[machine.index].freeAt, now))
    }

    /// The thread of a machine turns to an event, which takes a slow process its time.
    private func occupy(_ member: SimulatedMember, _ machine: Machine) {
        let start = layout.hasLimitedCapacity ? max(now, member.threads[machine.index].freeAt) : now
        member.threads[machine.index].freeAt = member.isSlow(at: now) ? start + member.stepTime : start
    }
}
