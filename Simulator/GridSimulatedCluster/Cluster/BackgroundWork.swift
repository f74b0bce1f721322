import GridDeterminism
import GridNode
import GridStore

/// What the thread for background work does in one process: the sweep, and the steps of its upkeep.
struct BackgroundWork {
    private static let sweepInterval: Duration = .milliseconds(500)

    private let life: MemberLife
    private let cluster: SimulatedCluster

    init(of life: MemberLife, in cluster: SimulatedCluster) {
        self.life = life
        self.cluster = cluster
    }

    /// Begins to look for expired entries wherever there are entries.
    static func sweepFilledStores(in cluster: SimulatedCluster) {
        for member in cluster.members {
            guard let life = member.life, life.hasEntries, !life.isBeingSwept else { continue }
            life.isBeingSwept = true
            cluster.queue.schedule(.sweep(life), at: cluster.now + sweepInterval)
        }
    }

    func sweep() {
        let member = cluster.members[life.member]
        guard !life.isOver, !cluster.isDeferred(.sweep(life), by: member, on: .control) else { return }
        life.isStoreUsed = true
        let swept = life.replica.sweep(budget: 1_000, at: member.moment(at: cluster.now))
        cluster.marks.reach(.tombstoneCollected, count: UInt64(swept.collectedTombstoneCount))
        life.isBeingSwept = life.hasEntries
        if life.isBeingSwept { cluster.queue.schedule(.sweep(life), at: cluster.now + Self.sweepInterval) }
    }

    @inline(__always)
    func wakeIfWanted() { if life.replica.upkeep.takeWakeUp() { scheduleUpkeep() } }

    func stepUpkeep() {
        guard !life.isOver,
            !cluster.isDeferred(.upkeep(life), by: cluster.members[life.member], on: .control),
            let step = life.replica.upkeep.step(at: life.replica)
        else { return }
        life.isStoreUsed = true
        switch step {
        case .compared(let result): cluster.post(.compared(result), to: result.plane, of: life)
        case .cleaned(let slots): cluster.observer?.dropped(slots, by: life)
        }
        scheduleUpkeep()
    }

    private func scheduleUpkeep() {
        var chance = cluster.random.stream(.lateness, UInt64(life.member), .max, cluster.now.nanoseconds)
        // Now and then the thread is busy with other work.
        let delay: Duration = chance.next(below: 8) == 0 ? .milliseconds(2) : .microseconds(50)
        cluster.queue.schedule(.upkeep(life), at: cluster.now + chance.duration(in: .microseconds(1)...delay))
    }
}
