package import GridLink

/// Waiting times and bounds of a ``DataPlane``.
package struct DataPlaneConfiguration: Hashable, Sendable {
    /// How long a read may take before it fails.
    package var readTimeout: Duration = .milliseconds(500) { didSet { deriveDelays() } }
    /// How soon a member is asked for its watermark again while a bounded read waits for it.
    package var watermarkInterval: Duration = .milliseconds(10)
    /// How long a write may wait for its copies before it fails.
    package var writeTimeout: Duration = .seconds(1) { didSet { deriveDelays() } }
    /// How long a node looks for its cluster before it starts one of its own.
    package var bootstrapTimeout: Duration = .seconds(3)
    /// The longest delay before a read is hedged; the delay is shorter if the first owner usually answers sooner.
    package var hedgeDelay: Duration = .milliseconds(50)
    /// The shortest delay before a read is hedged, however fast the first owner usually answers.
    package var minimumHedgeDelay: Duration = .milliseconds(2)
    /// How many read repairs this plane sends per second; other outdated copies wait for anti-entropy.
    package var readRepairsPerSecond = 1_000
    /// How many bytes of slots and hints this plane sends per second, so that a handoff leaves room for requests.
    ///
    /// The same limit applies to the slots that the plane requests from all other members together.
    package var handoffBytesPerSecond = 64 << 20
    /// This plane's share of the node's limits on the entries of slots that it sends, and that it requests, per second.
    package var handoffEntriesPerSecond: Int { max(1, handoffBytesPerSecond / 600) }
    /// A slot with more entries than this is compared key by key.
    package var maximumVersionCount = RepairScheduler.maximumVersionCount
    /// Whether a handoff sends the most frequently read slots first.
    package var handsOffHottestFirst = true
    /// How long a changed entry waits for others to fill its batch before it is sent.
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
    /// How long to wait before sending again to a peer that refused a stamp, since clock skew does not go away quickly.
    package var clockRetryDelay: Duration = .seconds(2)
    /// How many operations may be under way; further ones are refused.
    package var maximumOperationCount = 65_536
    /// How many members besides the owners a read or a replica query asks at most while a slot is being handed off.
    package var maximumBystanderCount = 16
    /// Whether requests for one primary are gathered into request batches; the driver then has to send them.
    package var batchesRequests = true
    package var link = LinkConfiguration()

    /// How long a request waits for an answer before the peer is probed.
    private(set) var probeDelay = Duration.zero
    /// How long a probed peer may send nothing before it counts as silent, and another owner stands in.
    private(set) var silenceLimit = Duration.zero
    /// The total time from a request until its peer can count as silent.
    var failoverTimeout: Duration { probeDelay + silenceLimit }

    /// The longest round trip that leaves a request the time to replace a silent primary.
    package var longestRoundTrip: Duration { silenceLimit / 3 }

    package init() { deriveDelays() }

    /// The delays are stored, because every forwarded request needs them and dividing a duration takes hundreds of instructions.
    private mutating func deriveDelays() {
        probeDelay = min(writeTimeout / 20, readTimeout / 10)
        silenceLimit = min(writeTimeout / 10 * 3, readTimeout / 10 * 6)
    }
}
