import GridIdentity
import GridRuntime

#if QUIC && os(Linux)
    internal import GridHTTP3
#endif

/// The certificate and key presented to HTTP/3 clients, as read from their files.
package struct HTTP3Credentials: Sendable {
    #if QUIC && os(Linux)
        let certificate: HTTP3Certificate
    #endif

    /// Reads a certificate and its key, both in PEM.
    ///
    /// - Throws: an error that describes itself, when they cannot be used, or this build has no HTTP/3.
    package init(certificateFile: String, keyFile: String) throws {
        #if QUIC && os(Linux)
            certificate = try HTTP3Certificate(certificateFile: certificateFile, keyFile: keyFile)
        #else
            throw MissingHTTP3()
        #endif
    }
}

/// This build was made without the trait QUIC.
struct MissingHTTP3: Error, CustomStringConvertible {
    var description: String {
        "this program was built without the QUIC trait; rebuild it with the trait, or disable HTTP/3"
    }
}

/// Serves the same routes over HTTP/3, if this build supports it.
final class HTTP3Access: Sendable {
    #if QUIC && os(Linux)
        private let server: HTTP3Server
        private let limits: HTTPLimits

        var boundAddress: NodeAddress { server.boundAddress }

        /// Binds the port.
        ///
        /// - Throws: ``SocketError`` that names the address.
        init(
            at address: NodeAddress, _ credentials: HTTP3Credentials, _ limits: HTTPLimits
        ) throws(SocketError) {
            var ownLimits = HTTP3Limits()
            ownLimits.maximumBodyByteCount = limits.maximumBodyByteCount
            ownLimits.responseTimeout = limits.responseTimeout
            server = try HTTP3Server(at: address, showing: credentials.certificate, ownLimits)
            self.limits = limits
        }

        /// Presents these credentials to the clients that connect from now on.
        func adopt(_ credentials: HTTP3Credentials) { server.adopt(credentials.certificate) }

        /// Serves until the task is cancelled.
        ///
        /// - Throws: ``SocketError`` when the system refuses a thread or a descriptor.
        func run(
            refusal: @escaping @Sendable (HTTPRequest) -> HTTPResponse?,
            onRefusal: @escaping @Sendable (HTTPRequest, HTTPResponse) -> Void,
            response: @escaping @Sendable (HTTPRequest) async -> HTTPResponse
        ) async throws(SocketError) {
            try await server.run { [limits] in
                let request = HTTPRequest($0)
                let tooLong =
                    $0.isTooLong ? HTTPResponse.tooLarge(maximumByteCount: limits.maximumBodyByteCount) : nil
                guard let answer = refusal(request) ?? limits.refusal(of: request) ?? tooLong else {
                    return nil
                }
                onRefusal(request, answer)
                return HTTP3Response(answer)
            } response: {
                HTTP3Response(await response(HTTPRequest($0)))
            }
        }
    #else
        let boundAddress: NodeAddress

        // Never called, because `HTTP3Credentials` cannot be created in a build without HTTP/3.
        init(
            at address: NodeAddress, _ credentials: HTTP3Credentials, _ limits: HTTPLimits
        ) throws(SocketError) { boundAddress = address }

        func adopt(_ credentials: HTTP3Credentials) {}

        func run(
            refusal: @escaping @Sendable (HTTPRequest) -> HTTPResponse?,
            onRefusal: @escaping @Sendable (HTTPRequest, HTTPResponse) -> Void,
            response: @escaping @Sendable (HTTPRequest) async -> HTTPResponse
        ) async throws(SocketError) {}
    #endif
}

#if QUIC && os(Linux)
    extension HTTPRequest {
        fileprivate init(_ request: HTTP3Request) {
            var fields: [Field: String] = [:]
            for field in Field.allCases { fields[field] = request.fields[field.rawValue.lowercased()] }
            self.init(request.method, request.target, fields, body: request.body)
        }
    }

    extension HTTP3Response {
        fileprivate init(_ response: HTTPResponse) {
            let response =
                response.stream == nil
                ? response : .text(.badRequest, "event streams are served at http.bind_addr only")
            self.init(
                status: response.status.rawValue, fields: response.fields.map { ($0.name, $0.value) },
                body: response.body)
        }
    }
#endif
