import GridDeterminism
import Testing

@testable import GridNode

/// A peer that answers so many requests in a millisecond, behind a window that always has more to send.
private struct Flood {
    var window = RequestWindow(limit: 32, within: 4...4_096, timeout: .milliseconds(500))
    var now = Instant(nanoseconds: 1_000_000_000)
    var pending: [Instant] = []
    var longest = Duration.zero
    var answeredCount = 0

    /// Of so many requests one is for that peer; another one answers the rest within a millisecond.
    var share = 1
    var sentCount = 0

    mutating func run(milliseconds: Int, capacity: Int, roundTrip: Duration = .zero) {
        (longest, answeredCount) = (.zero, 0)
        for _ in 0..<milliseconds {
            var (otherCount, room) = (0, share > 1 ? share * capacity * 4 : 4_096)
            while room > 0, window.hasRoom(at: now) {
                window.begin(cost: 1)
                (sentCount, room) = (sentCount + 1, room - 1)
                if sentCount % share == 0 { pending.append(now) } else { otherCount += 1 }
            }
            for _ in 0..<otherCount {
                window.end(cost: 1, beganAt: now, .answered, at: now + .milliseconds(1))
            }
            now = now + .milliseconds(1)
            let due = pending.prefix(capacity).filter { $0 + roundTrip <= now }
            for beganAt in due {
                window.end(cost: 1, beganAt: beganAt, .answered, at: now)
                longest = max(longest, now.elapsed(since: beganAt))
            }
            pending.removeFirst(due.count)
            answeredCount += due.count
        }
    }
}

@Suite("The window of requests under way")
struct RequestWindowTests {
    @Test("A flood keeps a peer busy, and no request comes near its timeout", arguments: [1, 5, 30])
    func flood(capacity: Int) {
        var flood = Flood()

        flood.run(milliseconds: 3_000, capacity: capacity)

        #expect(flood.answeredCount == 3_000 * capacity)
        #expect(flood.longest < .milliseconds(400))
    }

    @Test("Prompt answers of others do not open the window for a busy peer", arguments: [3, 10])
    func oneBusyPeer(share: Int) {
        var flood = Flood(share: share)

        flood.run(milliseconds: 3_000, capacity: 1)

        #expect(flood.answeredCount > 2_950)
        #expect(flood.longest < .milliseconds(400))
    }

    @Test("The window opens again when a smaller one does not make the answers faster")
    func slowNetwork() {
        var flood = Flood()

        flood.run(milliseconds: 6_000, capacity: 30, roundTrip: .milliseconds(250))

        #expect(flood.window.limit > 1_000)
    }

    @Test("The window shrinks when the peer slows down")
    func slowdown() {
        var flood = Flood()
        flood.run(milliseconds: 1_000, capacity: 10)

        flood.run(milliseconds: 4_000, capacity: 2)
        flood.run(milliseconds: 1_000, capacity: 2)

        #expect(flood.longest < .milliseconds(300))
    }

    @Test("The window opens for a distant peer")
    func distance() {
        var flood = Flood()

        flood.run(milliseconds: 2_600, capacity: 30, roundTrip: .milliseconds(100))

        #expect(flood.window.limit == 4_096)
    }

    @Test("Requests for a silent peer stop counting before they time out")
    func silence() {
        var flood = Flood()

        flood.run(milliseconds: 450, capacity: 0)

        #expect(flood.pending.count == 64)
    }
}
