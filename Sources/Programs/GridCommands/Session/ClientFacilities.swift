package import GridNode
import GridVersioning
private import Synchronization

/// The state that all client connections of one node share.
package final class ClientFacilities: Sendable {
    /// The cache of the scripts that clients have sent.
    package let scripts = ScriptLibrary()
    /// The commands that took long.
    package let slowLog: SlowLog
    package let latencies = LatencyLog()
    package let monitor: CommandMonitor
    package let recorder: TrafficRecorder
    package let keyEvents: KeyEvents
    package let trackers = TrackerDirectory()
    package let routing: ClientRouting
    let clock: MicrosecondClock
    let lockTimer: LockTimer
    let pause: ClientPause
    let supervision = Supervision()
    /// The ACL users; if `nil`, every client may do everything.
    let users: UserDirectory?
    /// The node's shared state, which decides which keys can be changed atomically; if `nil`, only keys of one slot can.
    let replica: Replica?
    /// How many subscribers in the cluster would get a message to a channel.
    let receiverCount: @Sendable (Topic) -> Int
    /// Makes the random numbers of this node's clients differ from those at other nodes.
    let nodeSeed: UInt64
    private let hasScriptHost = Atomic(false)

    package init(
        users: UserDirectory? = nil, replica: Replica? = nil, clock: MicrosecondClock = MicrosecondClock(),
        lockTimer: LockTimer = LockTimer(), nodeSeed: UInt64? = nil,
        receiverCount: @escaping @Sendable (Topic) -> Int = { _ in 0 }
    ) {
        self.nodeSeed = nodeSeed ?? replica.map { UInt64(OriginTag(of: $0.node).rawValue) << 32 } ?? 0
        self.receiverCount = receiverCount
        self.clock = clock
        self.lockTimer = lockTimer
        self.users = users
        self.replica = replica
        slowLog = SlowLog(supervision)
        monitor = CommandMonitor(supervision)
        recorder = TrafficRecorder(supervision, replica: replica)
        keyEvents = KeyEvents(supervision)
        pause = ClientPause(supervision)
        routing = ClientRouting(supervision)
    }

    /// Enables running scripts at their primary: this node runs those for its own keys, and forwards those of its clients.
    package func hostScripts(_ configuration: SessionConfiguration) {
        let host = ScriptHost(sharing: self, configuration)
        replica?.clients.scriptRunner = ScriptRunner { host.run($0, $1, reading: $2) }
        hasScriptHost.store(replica != nil, ordering: .relaxed)
    }

    /// Has commands on large values wait, or lets them run again; the caller resumes the postponed sessions.
    package func setShortOfBuffers(_ isShort: Bool) { supervision[.shortage] = isShort }

    var hostsScripts: Bool { hasScriptHost.load(ordering: .relaxed) }

    /// Whether a `MONITOR` client or a traffic recording observes the commands.
    var isOverheard: Bool { !supervision.isIdle && (monitor.isWatched || recorder.isRecording) }

    func tell(_ request: RESPRequest, of client: ClientState, isScripted: Bool = false) {
        if monitor.isWatched { monitor.tell(request, of: client, isScripted: isScripted) }
        if recorder.isRecording { recorder.note(request, of: client) }
    }
}
