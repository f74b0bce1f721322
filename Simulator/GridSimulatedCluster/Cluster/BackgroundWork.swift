import GridDeterminism
import GridNode
import GridStore

/// What the thread for background work does in one process: the sweep, and the steps of its upkeep.
struct BackgroundWork {
    private static let sweepInterval: Duration = .milliseconds(500)

    private let life: MemberLife
    private let world: World

    init(of life: MemberLife, in world: World) {
        self.life = life
        self.world = world
    }

    /// Begins to look for expired entries wherever there are entries.
    static func sweepFilledStores(in world: World) {
        for member in world.members {
            guard let life = member.life, life.hasEntries, !life.isBeingSwept else { continue }
            life.isBeingSwept = true
            world.queue.schedule(.sweep(life), at: world.now + sweepInterval)
        }
    }

    func sweep() {
        let member = world.members[life.member]
        guard !life.isOver, !world.isDeferred(.sweep(life), by: member, on: .control) else { return }
        life.isStoreUsed = true
        let swept = life.replica.sweep(budget: 1_000, at: member.moment(at: world.now))
        world.marks.reach(.tombstoneCollected, count: UInt64(swept.collectedTombstoneCount))
        life.isBeingSwept = life.hasEntries
        if life.isBeingSwept { world.queue.schedule(.sweep(life), at: world.now + Self.sweepInterval) }
    }

    @inline(__always)
    func wakeIfWanted() { if life.replica.upkeep.takeWakeUp() { scheduleUpkeep() } }

    func stepUpkeep() {
        guard !life.isOver, !world.isDeferred(.upkeep(life), by: world.members[life.member], on: .control),
            let step = life.replica.upkeep.step(at: life.replica)
        else { return }
        life.isStoreUsed = true
        switch step {
        case .compared(let result): world.post(.compared(result), to: result.plane, of: life)
        case .cleaned(let slots): world.inspector.forgot(slots, by: life, in: world)
        }
        scheduleUpkeep()
    }

    private func scheduleUpkeep() {
        var chance = world.random.stream(.lateness, UInt64(life.member), .max, world.now.nanoseconds)
        // Now and then the thread is busy with other work.
        let delay: Duration = chance.next(below: 8) == 0 ? .milliseconds(2) : .microseconds(50)
        world.queue.schedule(.upkeep(life), at: world.now + chance.duration(in: .microseconds(1)...delay))
    }
}
