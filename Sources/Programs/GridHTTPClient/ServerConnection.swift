private import CCURL

#if canImport(Glibc)
    private import Glibc
#else
    private import Darwin
#endif

/// A blocking stream of bytes to a server, for protocols other than HTTP; libcurl resolves the name and speaks TLS.
///
/// Memory safety: the handle lives as long as the connection, and every other pointer is used for one call only, with its length.
@safe package final class ServerConnection {
    /// Paths of files in PEM.
    ///
    /// The server's certificate must name the host.
    package struct Encryption: Hashable, Sendable {
        /// `nil` for the authorities of the system.
        package let authorities: String?
        package let certificate: String?
        package let key: String?

        package init(authorities: String?, certificate: String?, key: String?) {
            (self.authorities, self.certificate, self.key) = (authorities, certificate, key)
        }
    }

    package struct Failure: Error, Hashable, Sendable {
        package let details: String
    }

    private static let connectTimeoutInSeconds = 10
    /// The inactivity timeout of a send or a receive.
    private static let silenceInSeconds: Int32 = 60

    private let transfer: UnsafeMutableRawPointer?
    private var descriptor: Int32 = -1
    private var buffer = [UInt8](repeating: 0, count: 65_536)

    /// Connects to `HOST:PORT`; with an `alias` of the same form, the certificate must name its host instead.
    package init(to address: String, knownAs alias: String? = nil, encryption: Encryption?) throws(Failure) {
        unsafe transfer = curl_easy_init()
        var problem = [CChar](repeating: 0, count: Int(CURL_ERROR_SIZE))
        let result = unsafe cgrid_curl_connect(
            transfer, (encryption == nil ? "http://" : "https://") + (alias ?? address), "::" + address,
            encryption?.authorities ?? "",
            encryption?.certificate ?? "", encryption?.key ?? "", Self.connectTimeoutInSeconds, &problem)
        guard result == CURLE_OK else {
            let text = String(
                decoding: problem.prefix { $0 != 0 }.map(UInt8.init(bitPattern:)), as: UTF8.self)
            throw Failure(details: text.isEmpty ? "libcurl error \(result.rawValue)" : text)
        }
        descriptor = unsafe cgrid_curl_socket(transfer)
    }

    deinit { unsafe curl_easy_cleanup(transfer) }

    package func send(_ bytes: [UInt8]) throws(Failure) {
        var offset = 0
        while offset < bytes.count {
            var count = 0
            let result = unsafe bytes[offset...].withUnsafeBytes {
                unsafe curl_easy_send(transfer, $0.baseAddress, $0.count, &count)
            }
            if result == CURLE_OK { offset += count } else { try wait(for: POLLOUT, after: result) }
        }
    }

    /// Waits for at least one byte.
    package func receive() throws(Failure) -> [UInt8] {
        while true {
            var count = 0
            let result = unsafe curl_easy_recv(transfer, &buffer, buffer.count, &count)
            if result == CURLE_OK, count > 0 { return Array(buffer[..<count]) }
            try wait(for: POLLIN, after: result)
        }
    }

    private func wait(for events: Int32, after result: CURLcode) throws(Failure) {
        guard result == CURLE_AGAIN else { throw Failure(details: "the connection was closed") }
        var wish = pollfd(fd: descriptor, events: Int16(events), revents: 0)
        guard unsafe poll(&wish, 1, Self.silenceInSeconds * 1_000) != 0 else {
            throw Failure(details: "no reply for \(Self.silenceInSeconds) s")
        }
    }
}
