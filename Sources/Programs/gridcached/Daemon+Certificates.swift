import GridAdmin
import GridDeterminism
import GridDriver
import GridRuntime
import GridTLS

// Established connections outlive their certificates, so an expiry would otherwise show only at the next reconnect.

extension Daemon {
    /// How often a certificate that is about to expire is logged.
    private static let reminderInterval = Duration.seconds(3_600)

    /// When the certificate in use on each port expires.
    var certificateExpiries: [(port: String, time: WallTime)] {
        let times: [(String, WallTime?)] = [
            ("peer", node.certificateExpiry), ("resp", files.clientCredentials?.certificateExpiry),
            ("http3", files.http3Certificate?.certificateExpiry),
        ]
        return times.compactMap { port, time in time.map { (port: port, time: $0) } }
    }

    /// Logs certificates that expire soon, now and from time to time, until the task is cancelled.
    func watchCertificates() async {
        guard !certificateExpiries.isEmpty else { return }
        repeat { logExpiringCertificates() } while await node.loops[0].sleep(for: Self.reminderInterval)
    }

    func logExpiringCertificates() {
        for (port, time) in certificateExpiries {
            if let event = LogEvent(certificateOf: port, expiringAt: time, now: SystemClock().wall) {
                log.write(event)
            }
        }
    }
}
