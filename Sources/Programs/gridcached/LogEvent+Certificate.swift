import GridAdmin
import GridConfiguration
import GridDeterminism
import GridDriver
import GridIdentity
import GridRuntime

extension LogEvent {
    /// How long before its expiry a certificate is logged; the shipped alert uses the same.
    private static let expiryNotice = Duration.seconds(14 * 86_400)

    /// The warning about the certificate of a port; `nil` while its expiry is far away.
    init?(certificateOf port: String, expiringAt expiry: WallTime, now: WallTime) {
        guard expiry < now + Self.expiryNotice else { return nil }
        let event =
            now < expiry ? LogEvent(.warn, "certificate.expiring") : LogEvent(.error, "certificate.expired")
        self = event.with("port", port).with("expires", expiry.timestamp)
            .with("remedy", "renew the files and send SIGHUP")
    }
}
