/// The paths of the files with which a node authenticates itself and verifies its peers.
package enum CredentialSource: Hashable, Sendable {
    /// A certificate with its key, and the authorities that peers' certificates must be signed by; in PEM.
    case certificate(String, key: String, authorities: String)
    /// A file with one secret per line; members must have at least one secret in common.
    case secrets(String)
    /// A server certificate with its key, in PEM, for clients that are not authenticated.
    case server(String, key: String)
}
