import GridDeterminism
import GridIdentity
import GridVersioning
import Testing

@testable import GridNode

/// A transaction that locks its keys slot by slot, or a request that only needs all of them free, on a thread of its own.
private struct Contender {
    let number: UInt64
    let keys: [[UInt8]]
    let takesLocks: Bool
    var isAsleep = false
    var isDone = false
    private var lockedCount = 0
    private var releasedCount = 0
    private var since: Instant?
    private var isStopped = false

    init(number: UInt64, keys: [[UInt8]], takesLocks: Bool) {
        (self.number, self.keys, self.takesLocks) = (number, keys, takesLocks)
    }

    mutating func step(on locks: KeyLocks, at now: Instant) {
        guard lockedCount < keys.count else {
            locks.release([keys[releasedCount]], of: number, at: now)
            releasedCount += 1
            return isDone = releasedCount == keys.count
        }
        let (waiter, wanted) = (LockWaiter(plane: 0, ticket: number), takesLocks ? [keys[lockedCount]] : keys)
        let start = since ?? now
        since = start
        if exchange(&isStopped, with: false) {
            return isAsleep = locks.enqueue(waiter, for: wanted, since: start, at: now) != nil
        }
        isStopped =
            takesLocks
            ? !locks.take(wanted, for: number, waitingSince: start, until: now + .seconds(60), at: now)
            : wanted.contains { locks.blocks($0.span, at: now) }
        guard !isStopped else { return }
        locks.dequeue(waiter, from: wanted, at: now)
        (since, lockedCount, isDone) = (nil, lockedCount + 1, !takesLocks)
    }
}

@Suite("Queues for key locks")
struct LockQueueTests {
    @Test("Everybody gets through without a timer, in whatever order the threads run")
    func noLostWakeUp() {
        let keys = ["a", "b", "c"].map(bytes).sorted { KeySlot(of: $0.span) < KeySlot(of: $1.span) }
        for seed in 1...1_000 as ClosedRange<UInt64> {
            var (random, now) = (SeededRandom(seed: seed), Instant(nanoseconds: 1))
            let locks = KeyLocks(origin: OriginTag(rawValue: 2))
            var contenders = (1...6).map { (number: UInt64) in
                let choice = 1 + random.next(below: 7)
                return Contender(
                    number: number, keys: keys.indices.filter { choice >> $0 & 1 == 1 }.map { keys[$0] },
                    takesLocks: random.next(below: 2) == 0)
            }
            // A wake-up that comes during a turn is taken afterwards.
            var woken: [LockWaiter] = []

            for _ in 0..<1_000 {
                let awake = contenders.indices.filter { !contenders[$0].isAsleep && !contenders[$0].isDone }
                guard !awake.isEmpty else { break }
                // Some begin at the same instant.
                now = now + .nanoseconds(random.next(below: 2))
                contenders[awake[random.next(below: awake.count)]].step(on: locks, at: now)
                locks.takeWoken(into: &woken)
                woken.removeAll { exchange(&contenders[Int($0.ticket) - 1].isAsleep, with: false) }
            }

            #expect(contenders.allSatisfy { $0.isDone } && locks.isEmpty, "seed \(seed)")
        }
    }
}
