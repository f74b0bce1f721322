import GridSnapshotFormat

/// An access key, with its session token if it is temporary.
struct S3Credentials: Hashable, Sendable {
    let keyID: String
    let secret: String
    let token: String?

    /// From a file in the format of `~/.aws/credentials`.
    init(_ file: [UInt8], profile name: String, from path: String) throws(SnapshotError) {
        let profile = AWSProfile(file, named: name)
        // No key has a space in it, so what follows one is a comment.
        func word(_ name: String) -> String? { profile[name].map { String($0.prefix { !$0.isWhitespace }) } }
        guard let keyID = word("aws_access_key_id"), let secret = word("aws_secret_access_key") else {
            throw SnapshotError(
                .unavailable,
                "\(path) must have aws_access_key_id = … and aws_secret_access_key = … under [\(name)], in UTF-8"
            )
        }
        try self.init(keyID: keyID, secret: secret, token: word("aws_session_token"), from: path)
    }

    init(keyID: String, secret: String, token: String?, from origin: String) throws(SnapshotError) {
        // These values go into an HTTP header, so they must be visible ASCII.
        guard !keyID.isEmpty, !secret.isEmpty, (keyID + secret + (token ?? "")).isVisibleASCII else {
            throw SnapshotError(
                .unavailable,
                "the S3 credentials in \(origin) are empty, or have a space or a character that is not ASCII")
        }
        self.keyID = keyID
        self.secret = secret
        self.token = token?.isEmpty == false ? token : nil
    }
}
