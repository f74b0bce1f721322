private import COpenSSL

/// The checksum of an upload, which the server verifies, and which a bucket with Object Lock requires.
///
/// Memory safety: OpenSSL keeps no pointer to the buffers, which have room for the longest digest and its encoding.
struct BodyChecksum {
    /// The HTTP header line.
    let field: String

    /// Uses `Content-MD5`, because some servers refuse `x-amz-checksum-*`, and falls back to SHA-256 where FIPS mode forbids MD5.
    init?(of body: [UInt8]) {
        guard
            let field = Self.digest("MD5", of: body).map({ "Content-MD5: \($0)" })
                ?? Self.digest("SHA256", of: body).map({ "x-amz-checksum-sha256: \($0)" })
        else { return nil }
        self.field = field
    }

    /// The digest of `body` in Base64; `nil` if the algorithm is unavailable.
    private static func digest(_ algorithm: String, of body: [UInt8]) -> String? {
        var (digest, length) = ([UInt8](repeating: 0, count: Int(EVP_MAX_MD_SIZE)), 0)
        guard unsafe EVP_Q_digest(nil, algorithm, nil, body, body.count, &digest, &length) == 1 else {
            ERR_clear_error()
            return nil
        }
        var text = [UInt8](repeating: 0, count: 2 * digest.count)
        let count = unsafe EVP_EncodeBlock(&text, digest, Int32(length))
        return String(decoding: text.prefix(Int(count)), as: UTF8.self)
    }
}
