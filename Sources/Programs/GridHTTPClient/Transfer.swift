private import CCURL

/// A handle of libcurl, which keeps its connections open from one call to the next.
///
/// This is the one file that makes HTTP requests with libcurl.
///
/// Memory safety: the handle lives as long as this object. Every other pointer is valid for the one call to which it is handed,
/// and the options that name it are reset before the next; the library passes back the pointer to the receiver during that call
/// only, with the length of what it has received.
///
/// Sendable because ``TransferPool`` lends it to one thread at a time, which is all that libcurl asks for.
@safe final class Transfer: @unchecked Sendable {
    private struct Receiver {
        let receive: ([UInt8]) -> Bool
    }

    /// What libcurl was built with: its TLS library, such as `OpenSSL/3.0.19`, and the places of the system's CA certificates.
    static let build: (tls: String, authoritiesFile: String?, authoritiesFolder: String?) = {
        guard let build = unsafe curl_version_info(CURLVERSION_SEVENTH)?.pointee else {
            return ("", nil, nil)
        }
        return unsafe (text(build.ssl_version) ?? "", text(build.cainfo), text(build.capath))
    }()

    private let handle: UnsafeMutableRawPointer

    init?() {
        guard let handle = unsafe curl_easy_init() else { return nil }
        unsafe self.handle = handle
    }

    deinit { unsafe curl_easy_cleanup(handle) }

    /// Without `authorities`, libcurl loads the CA certificates itself.
    func perform(_ call: HTTPCall, trusting authorities: Authorities?, _ receive: ([UInt8]) -> Bool)
        throws(HTTPCall.Failure) -> HTTPCall.Answer
    {
        prepare(call, trusting: authorities)
        var answer = cgrid_curl_answer()
        let result = withExtendedLifetime(authorities) { exchange(call, into: &answer, receive) }
        guard result == CURLE_OK else {
            let details = unsafe withUnsafeBytes(of: &answer.problem) { bytes in
                unsafe String(decoding: bytes.prefix { $0 != 0 }, as: UTF8.self)
            }
            throw HTTPCall.Failure(
                details: details.isEmpty ? "libcurl error \(result.rawValue)" : details,
                isDistrusted: result == CURLE_PEER_FAILED_VERIFICATION || result == CURLE_SSL_CACERT_BADFILE,
                isTimeout: result == CURLE_OPERATION_TIMEDOUT)
        }
        return HTTPCall.Answer(
            status: answer.status, fields: receivedFields,
            pause: answer.retry_after > 0 ? .seconds(answer.retry_after) : nil)
    }

    private func prepare(_ call: HTTPCall, trusting authorities: Authorities?) {
        var route = unsafe cgrid_curl_route()
        unsafe route.is_direct = call.isDirect
        if let authorities {
            unsafe route.authorities = Unmanaged.passUnretained(authorities).toOpaque()
            unsafe route.trust = { _, context, authorities in
                guard let context = unsafe context, let authorities = unsafe authorities,
                    unsafe Unmanaged<Authorities>.fromOpaque(authorities).takeUnretainedValue().install(
                        in: context)
                else { return CURLE_SSL_CACERT_BADFILE }
                return CURLE_OK
            }
        }
        unsafe (call.authoritiesFile ?? "").withCString { file in
            if call.authoritiesFile != nil { unsafe route.authorities_file = file }
            unsafe cgrid_curl_prepare(handle, route)
        }
    }

    private func exchange(
        _ call: HTTPCall, into answer: inout cgrid_curl_answer, _ receive: ([UInt8]) -> Bool
    )
        -> CURLcode
    {
        var lines: UnsafeMutablePointer<curl_slist>?
        for field in call.fields { unsafe lines = curl_slist_append(lines, field) }
        defer { unsafe curl_slist_free_all(lines) }
        let timeouts = cgrid_curl_patience(
            timeout: Int(call.timeout / .milliseconds(1)), silence: Int(call.silence / .seconds(1)))
        let (body, signer) = (call.body, call.signer)
        return withoutActuallyEscaping(receive) { receive in
            var receiver = Receiver(receive: receive)
            return unsafe withUnsafeMutablePointer(to: &receiver) { receiver in
                unsafe (body ?? []).withUnsafeBytes { bytes in
                    // Pass a non-null pointer even for an empty body, so that the request declares an empty body rather than none.
                    let start = unsafe bytes.baseAddress ?? UnsafeRawPointer(receiver)
                    return unsafe cgrid_curl_exchange(
                        handle, call.method, call.url, lines, body == nil ? nil : start, bytes.count,
                        timeouts,
                        signer?.scope ?? "", signer?.keyID ?? "", signer?.secret ?? "",
                        { bytes, size, count, context in
                            let part = unsafe [UInt8](
                                UnsafeRawBufferPointer(start: bytes, count: size * count))
                            return unsafe context?.assumingMemoryBound(to: Receiver.self).pointee.receive(
                                part) == true ? part.count : 0
                        }, receiver, &answer)
                }
            }
        }
    }

    private var receivedFields: [String: String] {
        var fields: [String: String] = [:]
        var previous: UnsafeMutablePointer<curl_header>?
        while let field = unsafe curl_easy_nextheader(handle, UInt32(CURLH_HEADER), -1, previous) {
            unsafe fields[String(cString: field.pointee.name).lowercased()] = String(
                cString: field.pointee.value)
            unsafe previous = field
        }
        return fields
    }

    private static func text(_ pointer: UnsafePointer<CChar>?) -> String? {
        unsafe pointer.map { unsafe String(cString: $0) }
    }
}
