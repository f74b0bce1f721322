private import CGridTLS

/// A SHA-256 digest, from which the content cannot be recovered.
package struct SecureDigest: Hashable, Sendable {
    /// 32 bytes.
    package let bytes: [UInt8]

    package init(of content: [UInt8]) {
        bytes = unsafe Array(unsafeUninitializedCapacity: 32) { digest, count in
            unsafe content.withUnsafeBytes { content in
                // Safe because the call writes exactly 32 bytes.
                unsafe cgrid_tls_digest(content.baseAddress, content.count, digest.baseAddress)
            }
            count = 32
        }
    }

    /// Reads 64 hexadecimal digits; `nil` when the text is something else.
    package init?(hexadecimal text: String) {
        let digits = text.utf8.compactMap { Character(Unicode.Scalar($0)).hexDigitValue }
        guard text.utf8.count == 64, digits.count == 64 else { return nil }
        bytes = stride(from: 0, to: 64, by: 2).map { UInt8(digits[$0] << 4 | digits[$0 + 1]) }
    }

    /// The digest in 64 hexadecimal digits.
    package var hexadecimal: String {
        bytes.map { ($0 < 16 ? "0" : "") + String($0, radix: 16) }.joined()
    }
}
