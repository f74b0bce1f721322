package import GridDeterminism

/// Decides which clients a loop reads from in an iteration, and how much, and to which it sends large replies.
///
/// Answers from peers are read only once per iteration, so clients get a limited time slice in each. Clients that miss it come first in the
/// next iterations. Clients that send a lot have a separate slice, so that they do not delay the others.
package struct ClientRation: ~Copyable {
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
        private let length: Duration
        /// The clock is read once for this many clients.
        private let stride: Int
        /// How many more clients are served before the clock is read.
        private var untimedCount: Int
        private var round: UInt32 = 1
        private var endsAt: Instant?
        private var isOver = false
        private var hasDeferred = false
        private var wasAsked = false

        init(length: Duration, stride: Int) {
            (self.length, self.stride, untimedCount) = (length, stride, stride - 1)
        }

        mutating func hasTime(at now: () -> Instant) -> Bool {
            wasAsked = true
            guard !isOver else { return false }
            let now = now()
            if let endsAt { isOver = now >= endsAt } else { endsAt = now + length }
            untimedCount = isOver ? 0 : stride - 1
            return !isOver
        }

        @inline(__always)
        private func hasHadTurn(_ client: Client) -> Bool { client.round == round }

        /// Admits a client if that takes no reading of the clock.
        @inline(__always)
        mutating func admitsUntimed(_ client: inout Client) -> Bool {
            guard untimedCount > 0, !hasHadTurn(client) else { return false }
            untimedCount &-= 1
            client.round = round
            return true
        }

        @inline(never)
        mutating func admits(_ client: inout Client, at now: () -> Instant) -> Bool {
            wasAsked = true
            guard !hasHadTurn(client) else { return false }
            if hasTime(at: now) { client.round = round } else { hasDeferred = true }
            return !isOver
        }

        mutating func endIteration() {
            // A loop also ends an iteration after its timers, without reading from any client; that must not end the round.
            guard wasAsked || untimedCount < stride - 1 else { return }
            if !hasDeferred { round &+= 1 }
            (untimedCount, endsAt, isOver, hasDeferred, wasAsked) = (stride - 1, nil, false, false, false)
        }
    }

    /// How much is read at a time while the budget is exhausted, so that the backlogs of clients stay in the kernel.
    package static var frugalByteCount: Int { 4 << 10 }
    /// Output below this size is sent at once, without rationing.
    static var largeOutputByteCount: Int { 32 << 10 }
    private static var heavyByteCount: Int { 1 << 10 }

    package let budget: BufferBudget?
    private var light = Slice(length: .milliseconds(8), stride: 16)
    private var heavy = Slice(length: .milliseconds(2), stride: 1)
    private var output = Slice(length: .milliseconds(2), stride: 1)

    package init(within budget: BufferBudget?) { self.budget = budget }

    /// How many bytes are read now from a client that has input; with `nil` it asks again in the next iteration.
    @inline(__always)
    package mutating func admitInput(of client: inout Client, at now: () -> Instant) -> Int? {
        // Short requests can exhaust the budget only with long replies, which are slow, so the clock is then read for every client.
        if _fastPath(!client.isHeavy && !isFrugal && light.admitsUntimed(&client)) {
            return EventLoop.readBufferByteCount
        }
        let isAdmitted = client.isHeavy ? heavy.admits(&client, at: now) : light.admits(&client, at: now)
        return isAdmitted ? byteCount : nil
    }

    /// How many more bytes are read now from a client that has just filled the loop's buffer; `nil` if none.
    package mutating func admitMoreInput(at now: () -> Instant) -> Int? {
        heavy.hasTime(at: now) ? byteCount : nil
    }

    @inline(__always)
    private var isFrugal: Bool { budget?.isExhausted == true }

    private var byteCount: Int { isFrugal ? Self.frugalByteCount : EventLoop.readBufferByteCount }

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
