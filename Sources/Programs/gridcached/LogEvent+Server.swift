import GridDriver
import GridIdentity
import GridSidecar

extension LogEvent {
    static let reasonOfEviction =
        "client buffers exceeded the node's limit; disconnected the client that held the most"

    /// The line for something at the port for Redis clients.
    init(_ reported: ServerEvent) {
        switch reported {
        case .crossProtocolRequest(let remoteAddress):
            self = LogEvent(.warn, "resp.http_refused").with("remote", remoteAddress).with(
                "reason",
                "received POST or Host: instead of a command; possibly a cross-protocol attack "
                    + "from a web page"
            )
        case .clientNotAccepted(let failure):
            self = LogEvent(.error, "resp.client_not_accepted").with("reason", failure)
        case .backlogOverflow(let remoteAddress, let limitInBytes):
            self = LogEvent(.warn, "resp.backlog_overflow").with("remote", remoteAddress)
                .with("limit_mb", limitInBytes >> 20)
                .with(
                    "reason", "disconnected a client that does not read its replies; see resp.max_backlog_mb")
        case .evicted(let remoteAddress, let limitInBytes):
            self = LogEvent(.warn, "resp.backlog_overflow").with("remote", remoteAddress)
                .with("limit_mb", limitInBytes >> 20).with("reason", Self.reasonOfEviction)
        }
    }

    /// The category under which repetitions of a client port's event are rate-limited in the log.
    static func repeatedKind(of reported: ServerEvent) -> String {
        switch reported {
        case .crossProtocolRequest: "http"
        case .clientNotAccepted: "client not accepted"
        case .backlogOverflow, .evicted: "backlog overflow"
        }
    }
}

extension NodeEventLog {
    func write(_ reported: ServerEvent) {
        write(LogEvent(reported), repeating: LogEvent.repeatedKind(of: reported))
    }
}
