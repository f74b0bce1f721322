package import GridNode

/// What the clients of one node have in common.
package final class ClientFacilities: Sendable {
    /// The scripts that they have sent.
    package let scripts = ScriptLibrary()
    /// The commands that took long.
    package let slowLog: SlowLog
    package let latencies = LatencyLog()
    package let monitor: CommandMonitor
    package let keyEvents: KeyEvents
    package let trackers = TrackerDirectory()
    let pause: ClientPause
    let supervision = Supervision()
    /// Who they may be; without it, everybody may do everything.
    let users: UserDirectory?
    /// The node, which knows what it can change together; without it, that is what is in one slot.
    let replica: Replica?

    package init(users: UserDirectory? = nil, replica: Replica? = nil) {
        self.users = users
        self.replica = replica
        slowLog = SlowLog(supervision)
        monitor = CommandMonitor(supervision)
        keyEvents = KeyEvents(supervision)
        pause = ClientPause(supervision)
    }

    /// What every command may retain, on whichever thread.
    package var sharedObjects: [AnyObject] {
        [self, scripts, slowLog, latencies, monitor, keyEvents, pause, supervision]
            + CommandTable.standard.rows
    }
}
