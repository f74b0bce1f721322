package import GridLink

/// Waiting times and bounds of a ``DataPlane``.
package struct DataPlaneConfiguration: Hashable, Sendable {
    /// How long a read may take before it fails.
    package var readTimeout: Duration = .milliseconds(500) { didSet { deriveDelays() } }
    /// How soon a member is asked once more whether everything has arrived, while a read waits for that.
    package var watermarkInterval: Duration = .milliseconds(10)
    /// How long a write may wait for its copies before it fails.
    package var writeTimeout: Duration = .seconds(1) { didSet { deriveDelays() } }
    /// After how long another owner is asked as well, at the latest; sooner when the first one usually answers sooner.
    package var hedgeDelay: Duration = .milliseconds(50)
    /// How long the first owner has at least, however fast it usually answers.
    package var minimumHedgeDelay: Duration = .milliseconds(2)
    /// How many copies this plane brings up to date in a second because a read found them behind; others wait for the next
    /// comparison.
    package var readRepairsPerSecond = 1_000
    /// How many bytes of whole slots and of hints this plane sends in a second, and how many of slots it calls for from all others together,
    /// so that a hand-over leaves room for requests.
    package var handoffBytesPerSecond = 64 << 20
    /// What this plane adds to the entries of slots that the node sends in a second, and to those that it calls for.
    package var handoffEntriesPerSecond: Int { max(1, handoffBytesPerSecond / 600) }
    /// A slot with more entries than this is compared key by key.
    package var maximumVersionCount = RepairScheduler.maximumVersionCount
    /// Whether a new owner gets the slots first whose keys are read most.
    package var handsOffHottestFirst = true
    /// How long a changed entry waits for company before it is sent.
    package var batchWindow: Duration = .milliseconds(1)
    /// How large a batch grows before it is sent; a single large entry may exceed it.
    package var batchByteLimit = 256 << 10
    /// How long the answer to a write is held back when the outbox of one of its owners is about to be full.
    package var maximumWritePause: Duration = .milliseconds(10)
    /// How many batches one peer may have unconfirmed.
    package var maximumBatchesInFlight = 4
    /// After how long an unconfirmed batch is sent again, at the latest; sooner when the owner usually confirms sooner.
    package var batchTimeout: Duration = .seconds(5)
    /// How long to wait before sending again to a peer that could not be reached.
    package var retryDelay: Duration = .milliseconds(200)
    /// How long to wait before sending again to a peer that refused a stamp: clocks do not agree again in a moment.
    package var clockRetryDelay: Duration = .seconds(2)
    /// How many operations may be under way; further ones are refused.
    package var maximumOperationCount = 65_536
    /// How many members that are no owners a read asks at most, while a slot is being handed over.
    package var maximumBystanderCount = 16
    /// Whether requests for one primary are gathered into request batches; the driver then has to send them.
    package var batchesRequests = true
    package var link = LinkConfiguration()

    /// After how long without an answer a peer is asked for a sign of life.
    private(set) var probeDelay = Duration.zero
    /// After how long without any sign of life since then others take its place.
    private(set) var silenceLimit = Duration.zero
    /// How long a peer that says nothing is waited for in all.
    var patience: Duration { probeDelay + silenceLimit }

    /// The longest round trip that leaves a request the time to replace a silent primary.
    package var longestRoundTrip: Duration { silenceLimit / 3 }

    package init() { deriveDelays() }

    /// They are stored, because every forwarded request needs them and dividing a duration takes hundreds of instructions.
    private mutating func deriveDelays() {
        probeDelay = min(writeTimeout / 20, readTimeout / 10)
        silenceLimit = min(writeTimeout / 10 * 3, readTimeout / 10 * 6)
    }
}
