private import CGridTLS
package import GridIdentity

/// The keys derived from a node's credentials, for protocols that have their own TLS stack, such as QUIC.
package struct DerivedSecrets: Sendable {
    /// A secret that members share, as it is used on the wire.
    package struct Secret: Sendable {
        package let name: String
        package let key: [UInt8]
    }

    /// The secrets that this node accepts from peers, of which it offers the first; empty when members use certificates.
    package let secrets: [Secret]
    /// 32 bytes that are the same after a restart, and cannot be computed without these credentials.
    package let seed: [UInt8]
}

extension TLSContext {
    var derivedSecrets: DerivedSecrets {
        var secrets: [DerivedSecrets.Secret] = []
        var name = [CChar](repeating: 0, count: 33)
        var key = [UInt8](repeating: 0, count: 32)
        // Safe because both arrays have the sizes that the C shim requires.
        while unsafe cgrid_tls_context_secret(pointer, secrets.count, &name, &key) != 0 {
            let text = String(decoding: name.dropLast().map(UInt8.init(bitPattern:)), as: UTF8.self)
            secrets.append(DerivedSecrets.Secret(name: text, key: key))
        }
        var seed = [UInt8](repeating: 0, count: 32)
        // Safe because the shim writes 32 bytes.
        let isDerived = unsafe cgrid_tls_context_seed(pointer, &seed) != 0
        precondition(isDerived, "the credentials have no key")
        return DerivedSecrets(secrets: secrets, seed: seed)
    }
}

extension MemberURI {
    /// The nodes that a certificate in DER is for.
    package static func names(inCertificate certificate: UnsafeRawBufferPointer) -> [MemberURI] {
        unsafe memberNames {
            // Safe because the shim does not keep the pointer to the certificate.
            unsafe cgrid_tls_certificate_names(certificate.baseAddress, certificate.count, $0, $1)
        }
    }
}
