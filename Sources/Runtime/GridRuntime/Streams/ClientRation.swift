package import GridDeterminism

/// Decides which clients a loop reads from in an iteration, and how much, and to which it sends large replies.
///
/// Answers from peers are read only once per iteration, so clients get a limited time slice in each. Clients that miss it come first in the
/// next iterations. Clients that send a lot have a separate slice, so that they do not delay the others.
package struct ClientRation {
    /// The scheduling state of one client.
    package struct Client {
        fileprivate var isHeavy = false
        /// The round in which the client was last served.
        fileprivate var round: UInt32 = 0

        package init() {}

        package mutating func noteRead(byteCount: Int) { isHeavy = byteCount >= ClientRation.heavyByteCount }
    }

    /// The time slice of one class of clients, which are served in rounds: a round lasts until each waiting client was served once.
    private struct Slice {
        let length: Duration
        /// The clock is read once for this many clients; it must be a power of two.
        var stride: Int
        var round: UInt32 = 1
        var clientCount = 0
        var endsAt: Instant?
        var isOver = false
        var hasDeferred = false
        var wasAsked = false

        @inline(__always)
        mutating func hasTime(at now: () -> Instant) -> Bool {
            clientCount &+= 1
            guard !isOver, clientCount & (stride &- 1) == 0 else { return !isOver }
            let now = now()
            if let endsAt { isOver = now >= endsAt } else { endsAt = now + length }
            return !isOver
        }

        @inline(__always)
        mutating func admits(_ client: inout Client, at now: () -> Instant) -> Bool {
            wasAsked = true
            guard client.round != round else { return false }
            if hasTime(at: now) { client.round = round } else { hasDeferred = true }
            return !isOver
        }

        mutating func endIteration() {
            // A loop also ends an iteration after its timers, without reading from any client; that must not end the round.
            guard wasAsked || clientCount > 0 else { return }
            if !hasDeferred { round &+= 1 }
            (clientCount, endsAt, isOver, hasDeferred, wasAsked) = (0, nil, false, false, false)
        }
    }

    /// How much is read at a time while the budget is exhausted, so that the backlogs of clients stay in the kernel.
    package static var frugalByteCount: Int { 4 << 10 }
    /// Output below this size is sent at once, without rationing.
    static var largeOutputByteCount: Int { 32 << 10 }
    private static var lightStride: Int { 16 }
    private static var heavyByteCount: Int { 1 << 10 }

    package let budget: BufferBudget?
    private var light = Slice(length: .milliseconds(8), stride: ClientRation.lightStride)
    private var heavy = Slice(length: .milliseconds(2), stride: 1)
    private var output = Slice(length: .milliseconds(2), stride: 1)

    package init(within budget: BufferBudget?) { self.budget = budget }

    package var byteCount: Int {
        // It is mutating so that the ration is read in place; otherwise each read from a socket copies it.
        @inline(__always) mutating get {
            budget?.isExhausted == true ? Self.frugalByteCount : EventLoop.readBufferByteCount
        }
    }

    /// Whether a client that has input is read from now; otherwise it asks again in the next iteration.
    @inline(__always)
    package mutating func admits(_ client: inout Client, at now: () -> Instant) -> Bool {
        guard !client.isHeavy else { return heavy.admits(&client, at: now) }
        // Short requests can exhaust the budget only with long replies, which are slow, so the clock is then read for every client.
        light.stride = budget?.isExhausted == true ? 1 : Self.lightStride
        return light.admits(&client, at: now)
    }

    /// Whether a client that has just filled the loop's buffer is read from once more.
    package mutating func admitsMore(at now: () -> Instant) -> Bool { heavy.hasTime(at: now) }

    /// Whether a client with much output is sent a part of it now; otherwise it asks again in the next iteration.
    package mutating func admitsOutput(_ client: inout Client, at now: () -> Instant) -> Bool {
        output.admits(&client, at: now)
    }

    package mutating func endIteration() {
        output.endIteration()
        light.endIteration()
        heavy.endIteration()
    }
}
