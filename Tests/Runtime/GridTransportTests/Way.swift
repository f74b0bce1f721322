import Foundation
import GridDeterminism
import GridIdentity
import GridTLS
import GridTransport

#if QUIC && os(Linux)
    import GridQUIC
#endif

/// A way in which members can be connected; every test of the contract runs over each.
enum Way: CaseIterable, Sendable {
    case plain
    case certificates
    case secret
    #if QUIC && os(Linux)
        case quicWithCertificates
        case quicWithSecret
    #endif

    /// Whether nodes prove their names.
    var hasCertificates: Bool {
        switch self {
        case .plain, .secret: false
        case .certificates: true
        #if QUIC && os(Linux)
            case .quicWithCertificates: true
            case .quicWithSecret: false
        #endif
        }
    }

    /// What connects `name` with others.
    func carrier(of name: String, in folder: TemporaryFolder) throws -> any Carrier {
        switch self {
        case .plain: return TCPCarrier()
        case .certificates, .secret: return TCPCarrier(credentials: try credentials(of: name, in: folder))
        #if QUIC && os(Linux)
            case .quicWithCertificates, .quicWithSecret:
                return try QUICCarrier(credentials: credentials(of: name, in: folder))
        #endif
        }
    }

    /// What `name` proves its membership with.
    private func credentials(of name: String, in folder: TemporaryFolder) throws -> TLSCredentials {
        guard let cluster = ClusterName("grid") else { fatalError("the name is valid") }
        let member = MemberURI(cluster: cluster, nodeName: name)
        guard hasCertificates else {
            let path = "\(folder.path)/secret"
            try String(repeating: "s", count: 32).write(toFile: path, atomically: true, encoding: .utf8)
            return try TLSCredentials(.secrets(path), for: member)
        }
        let certificates = CertificateFolder(folder.path)
        let now = UInt64(Date().timeIntervalSince1970 * 1_000)
        let today = WallTime(milliseconds: now - 3_600_000)...WallTime(milliseconds: now + 3_600_000)
        if !FileManager.default.fileExists(atPath: certificates.authorityPath) {
            try certificates.makeAuthority(named: "test", valid: today)
        }
        return try TLSCredentials(certificates.issue(name, to: [member], valid: today), for: member)
    }
}

/// A folder that disappears with this object.
final class TemporaryFolder: Sendable {
    let path: String

    init() throws {
        path = FileManager.default.temporaryDirectory.appendingPathComponent(UUID().uuidString).path
        try FileManager.default.createDirectory(atPath: path, withIntermediateDirectories: false)
    }

    deinit {
        // What is left in the system's folder for temporary files is cleared by the system.
        try? FileManager.default.removeItem(atPath: path)
    }
}
