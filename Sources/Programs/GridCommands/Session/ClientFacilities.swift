package import GridNode
import GridVersioning
private import Synchronization

/// What the clients of one node have in common.
package final class ClientFacilities: Sendable {
    /// The scripts that they have sent.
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
    let pause: ClientPause
    let supervision = Supervision()
    /// Who they may be; without it, everybody may do everything.
    let users: UserDirectory?
    /// The node, which knows what it can change together; without it, that is what is in one slot.
    let replica: Replica?
    /// That of the node, which scripts need although they run without it.
    let collections: CollectionGate?
    /// How many subscribers in the cluster would get a message to a channel.
    let receiverCount: @Sendable (Topic) -> Int
    /// Keeps the random numbers of its clients apart from those of other nodes.
    let nodeSeed: UInt64
    private let hasScriptHost = Atomic(false)

    package init(
        users: UserDirectory? = nil, replica: Replica? = nil, clock: MicrosecondClock = MicrosecondClock(),
        nodeSeed: UInt64? = nil, collections: CollectionGate? = nil,
        receiverCount: @escaping @Sendable (Topic) -> Int = { _ in 0 }
    ) {
        self.nodeSeed = nodeSeed ?? replica.map { UInt64(OriginTag(of: $0.node).rawValue) << 32 } ?? 0
        self.receiverCount = receiverCount
        self.clock = clock
        self.users = users
        self.replica = replica
        self.collections = collections ?? replica?.collections
        slowLog = SlowLog(supervision)
        monitor = CommandMonitor(supervision)
        recorder = TrafficRecorder(supervision, replica: replica)
        keyEvents = KeyEvents(supervision)
        pause = ClientPause(supervision)
        routing = ClientRouting(supervision)
    }

    /// From now on this node runs scripts on the keys whose primary it is, and sends those of its clients to their primaries.
    package func hostScripts(_ configuration: SessionConfiguration) {
        let host = ScriptHost(sharing: self, configuration)
        replica?.clients.scriptRunner = ScriptRunner { host.run($0, $1, reading: $2) }
        hasScriptHost.store(replica != nil, ordering: .relaxed)
    }

    var hostsScripts: Bool { hasScriptHost.load(ordering: .relaxed) }

    /// Whether anybody monitors or records the commands.
    var isOverheard: Bool { !supervision.isIdle && (monitor.isWatched || recorder.isRecording) }

    func tell(_ request: RESPRequest, of client: ClientState, isScripted: Bool = false) {
        if monitor.isWatched { monitor.tell(request, of: client, isScripted: isScripted) }
        if recorder.isRecording { recorder.note(request, of: client) }
    }
}
