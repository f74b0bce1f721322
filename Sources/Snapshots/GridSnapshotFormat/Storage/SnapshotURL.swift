/// Where snapshots are kept.
package enum SnapshotURL: Hashable, Sendable {
    /// An absolute path.
    case folder(String)
    /// The prefix is empty, or ends with a slash.
    case bucket(String, prefix: String)

    /// The permitted forms, for an error message that continues after "expected".
    package static let expectation = "file:///absolute/folder or s3://bucket/prefix"

    package init?(_ text: String) {
        guard let separator = text.firstRange(of: "://"),
            !text.unicodeScalars.contains(where: { $0.properties.generalCategory == .control })
        else { return nil }
        let rest = text[separator.upperBound...]
        switch text[..<separator.lowerBound].lowercased() {
        case "file":
            guard let path = Self.decoded(rest.hasPrefix("localhost/") ? rest.dropFirst(9) : rest),
                path.hasPrefix("/")
            else { return nil }
            self = .folder("/" + path.split(separator: "/").joined(separator: "/"))
        case "s3":
            let bucket = rest.prefix { $0 != "/" }
            let segments = rest.dropFirst(bucket.count).split(separator: "/")
            guard !bucket.isEmpty,
                bucket.allSatisfy({ $0.isASCII && ($0.isLetter || $0.isNumber || "-._".contains($0)) }),
                !segments.contains("."), !segments.contains("..")
            else { return nil }
            self = .bucket(String(bucket), prefix: segments.map { $0 + "/" }.joined())
        default: return nil
        }
    }

    /// A percent sign stands for itself unless two hexadecimal digits follow.
    private static func decoded(_ text: Substring) -> String? {
        var (bytes, rest) = ([UInt8](), Array(text.utf8)[...])
        while let byte = rest.popFirst() {
            let digits = String(decoding: rest.prefix(2), as: UTF8.self)
            if byte == UInt8(ascii: "%"), digits.count == 2, digits.allSatisfy(\.isHexDigit),
                let value = UInt8(digits, radix: 16)
            {
                bytes.append(value)
                rest = rest.dropFirst(2)
            } else {
                bytes.append(byte)
            }
        }
        return bytes.contains(0) ? nil : String(validating: bytes, as: UTF8.self)
    }
}

/// How a bucket is reached; what is empty comes from the environment.
package struct BucketAccess: Hashable, Sendable {
    package var endpoint = ""
    package var region = ""
    /// `nil` for path style with an endpoint, and a host name for the bucket without one.
    package var usesPathStyle: Bool?
    package var credentialsFile = ""
    package var authoritiesFile = ""

    package init() {}
}
