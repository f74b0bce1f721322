private import GridFolder
import GridSnapshot

/// An access key, from the environment or from a file in the format of `~/.aws/credentials`.
struct S3Credentials: Hashable, Sendable {
    private static let maximumFileByteCount = 1 << 20

    let keyID: String
    let secret: String
    let token: String?

    /// `file` is empty when none was named.
    init(file: String, environment: [String: String]) throws(SnapshotError) {
        if file.isEmpty, let keyID = environment["AWS_ACCESS_KEY_ID"],
            let secret = environment["AWS_SECRET_ACCESS_KEY"]
        {
            try self.init(
                keyID: keyID, secret: secret, token: environment["AWS_SESSION_TOKEN"], from: "the environment"
            )
            return
        }
        let path =
            !file.isEmpty
            ? file
            : environment["AWS_SHARED_CREDENTIALS_FILE"] ?? (environment["HOME"] ?? "") + "/.aws/credentials"
        let folder = FolderStore(path: path.hasPrefix("/") ? "/" : ".")
        guard let bytes = try folder.read(String(path.drop { $0 == "/" }), in: 0..<Self.maximumFileByteCount)
        else {
            throw SnapshotError(
                .unavailable,
                "no S3 credentials: \(path) does not exist; set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or name a credentials file"
            )
        }
        try self.init(bytes, profile: environment["AWS_PROFILE"] ?? "default", from: path)
    }

    /// Lines before the first section count as the default profile.
    init(_ file: [UInt8], profile: String, from path: String) throws(SnapshotError) {
        var (section, values) = ("default", [String: String]())
        for line in String(decoding: file, as: UTF8.self).trimmingPrefix("\u{FEFF}").split(
            whereSeparator: \.isNewline
        ).map(\.trimmed) {
            if line.hasPrefix("["), let end = line.firstIndex(of: "]") {
                section = String(line[..<end].dropFirst().trimmed.trimmingPrefix("profile ").trimmed)
            } else if section == profile, let sign = line.firstIndex(where: { $0 == "=" || $0 == ":" }) {
                let name = line[..<sign].trimmingPrefix("export ").trimmed.lowercased()
                // No key has a space or a quotation mark in it, so what follows one is a comment.
                let words = line[sign...].dropFirst().split { $0.isWhitespace || $0 == "\"" || $0 == "'" }
                values[name] = words.first.map(String.init)
            }
        }
        guard let keyID = values["aws_access_key_id"], let secret = values["aws_secret_access_key"] else {
            throw SnapshotError(
                .unavailable,
                "\(path) must have aws_access_key_id = … and aws_secret_access_key = … under [\(profile)], in UTF-8"
            )
        }
        try self.init(keyID: keyID, secret: secret, token: values["aws_session_token"], from: path)
    }

    private init(keyID: String, secret: String, token: String?, from origin: String) throws(SnapshotError) {
        // They become part of a header.
        guard (keyID + secret + (token ?? "")).utf8.allSatisfy({ 0x21 <= $0 && $0 <= 0x7E }) else {
            throw SnapshotError(
                .unavailable, "the S3 credentials in \(origin) have a space, or a character that is not ASCII"
            )
        }
        self.keyID = keyID
        self.secret = secret
        self.token = token
    }
}

extension Substring {
    fileprivate var trimmed: Substring {
        var rest = drop(while: \.isWhitespace)
        while rest.last?.isWhitespace == true { rest.removeLast() }
        return rest
    }
}
