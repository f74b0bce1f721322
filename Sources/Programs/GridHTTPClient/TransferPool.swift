private import GridCollections

#if canImport(Glibc)
    private import Glibc
#else
    private import Darwin
#endif

/// The idle handles of calls that trust the same CA certificates.
///
/// libcurl cannot share one set of connections among threads, so each call borrows a whole handle. A connection never serves a
/// call with other certificates than those that have verified it: when their file changes, the pool is replaced.
final class TransferPool: Sendable {
    private struct Trust: Hashable {
        let file: String?
        let folder: String?
    }

    private static let maximumIdleCount = 16
    private static let plain = TransferPool(authorities: nil, edition: [])
    private static let secured = Locked([Trust: TransferPool]())

    /// `nil` without TLS, and where libcurl has to load the CA certificates itself.
    let authorities: Authorities?

    /// The inode, size and change time of the CA file, which reveal when it has changed.
    private let edition: [Int]
    private let idle = Locked([Transfer]())

    private init(authorities: Authorities?, edition: [Int]) {
        self.authorities = authorities
        self.edition = edition
    }

    /// - Throws: a failure if the CA certificates cannot be read.
    static func shared(for call: HTTPCall) throws(HTTPCall.Failure) -> TransferPool {
        guard call.url.prefix(6).lowercased() == "https:" else { return plain }
        let trust =
            call.authoritiesFile.map { Trust(file: $0, folder: nil) }
            ?? Trust(
                file: variable("SSL_CERT_FILE") ?? Transfer.build.authoritiesFile,
                folder: variable("SSL_CERT_DIR") ?? Transfer.build.authoritiesFolder)
        let edition = trust.file.map(edition(of:)) ?? []
        // Parse under the lock, so that concurrent calls wait for the first one instead of parsing the same file.
        let pool = secured.withLock { pools -> TransferPool? in
            if let pool = pools[trust], pool.edition == edition { return pool }
            let authorities =
                Authorities.isSupported ? Authorities(file: trust.file, folder: trust.folder) : nil
            guard authorities != nil || call.authoritiesFile == nil || !Authorities.isSupported else {
                return nil
            }
            pools[trust] = TransferPool(authorities: authorities, edition: edition)
            return pools[trust]
        }
        guard let pool else {
            throw HTTPCall.Failure(
                details: "\(trust.file ?? "") cannot be read, or has no certificates in PEM",
                isDistrusted: true)
        }
        return pool
    }

    /// The handle that was used last, whose connection is the most likely to be open, or a new one.
    func take() throws(HTTPCall.Failure) -> Transfer {
        guard let transfer = idle.withLock({ $0.popLast() }) ?? Transfer() else {
            throw HTTPCall.Failure(details: "libcurl cannot be initialized")
        }
        return transfer
    }

    func give(_ transfer: Transfer) {
        idle.withLock { if $0.count < Self.maximumIdleCount { $0.append(transfer) } }
    }

    private static func variable(_ name: String) -> String? {
        // Safe because the string that `getenv` returns is copied at once.
        unsafe getenv(name).map { unsafe String(cString: $0) }.flatMap { $0.isEmpty ? nil : $0 }
    }

    private static func edition(of file: String) -> [Int] {
        var status = stat()
        // Safe because `stat` does not keep the pointers.
        guard unsafe stat(file, &status) == 0 else { return [] }
        #if canImport(Glibc)
            let change = status.st_ctim
        #else
            let change = status.st_ctimespec
        #endif
        return [Int(truncatingIfNeeded: status.st_ino), Int(status.st_size), change.tv_sec, change.tv_nsec]
    }
}
