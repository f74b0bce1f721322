internal import GridDriver
private import GridIdentity

/// The log events about loads whose trouble no caller sees.
struct LoadEvents: Sendable {
    let log: NodeEventLog?

    func refreshFailed(in namespace: String, _ error: any Error) {
        write(
            LogEvent(.warn, "load.refresh_failed").with("namespace", namespace).with(
                "error", Self.name(of: error)),
            per: namespace)
    }

    func notStored(in namespace: String, _ error: any Error) {
        write(
            LogEvent(.warn, "load.not_stored").with("namespace", namespace).with(
                "error", Self.name(of: error)),
            per: namespace)
    }

    /// Describes an error without its text if that may hold a key or a value, as the text of any error of the app may.
    private static func name(of error: any Error) -> String {
        guard let error = error as? GridCacheError else { return "\(type(of: error))" }
        if case .undecodable = error { return "undecodable" }
        if case .loadFailed = error { return "loadFailed" }
        if case .recursiveLoad = error { return "recursiveLoad" }
        return "\(error)"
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
