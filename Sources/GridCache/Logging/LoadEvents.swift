internal import GridDriver
private import GridIdentity

/// The log events about loads whose trouble no caller sees.
struct LoadEvents: Sendable {
    let log: NodeEventLog?

    func refreshFailed(in namespace: String, _ error: any Error) {
        write(
            LogEvent(.warn, "load.refresh_failed").with("namespace", namespace).with("error", "\(error)"),
            per: namespace)
    }

    func notStored(in namespace: String, _ error: any Error) {
        write(
            LogEvent(.warn, "load.not_stored").with("namespace", namespace).with("error", "\(error)"),
            per: namespace)
    }

    func degraded(primary: String?) {
        write(LogEvent(.warn, "load.degraded").with("member", primary ?? ""), per: primary ?? "")
    }

    func recovered(primary: String?) {
        write(LogEvent(.info, "load.recovered").with("member", primary ?? ""), per: primary ?? "")
    }

    private func write(_ event: LogEvent, per subject: String) {
        log?.write(event, repeating: "\(event.name) \(subject)")
    }
}
