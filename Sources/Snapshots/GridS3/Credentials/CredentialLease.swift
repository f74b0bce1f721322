import GridHTTPClient
import GridSnapshotFormat

#if canImport(Glibc)
    private import Glibc
#else
    private import Darwin
#endif

/// Temporary credentials that a server has issued.
struct CredentialLease: Hashable, Sendable {
    private static let timeout = Duration.seconds(5)

    let credentials: S3Credentials
    /// The remaining lifetime when the credentials were received; `nil` if the server gave no expiry.
    let lifetime: Duration?

    /// Seconds since 1970 of a time in RFC 3339, such as `2030-01-02T03:04:05.6+01:00`.
    static func seconds(of text: String) -> Int? {
        let numbers = text.prefix(19).split { !$0.isNumber }.compactMap { Int16($0).map(Int32.init) }
        let zone = text.dropFirst(19).drop { $0 == "." || $0.isNumber }
        let offset = zone.dropFirst().split(separator: ":").compactMap { Int8($0).map(Int.init) }
        guard numbers.count == 6, zone.uppercased() == "Z" || offset.count == 2 else { return nil }
        var time = unsafe tm()
        unsafe (time.tm_year, time.tm_mon, time.tm_mday) = (numbers[0] - 1900, numbers[1] - 1, numbers[2])
        unsafe (time.tm_hour, time.tm_min, time.tm_sec) = (numbers[3], numbers[4], numbers[5])
        let minutes = offset.reduce(0) { $0 * 60 + $1 }
        // Safe because `timegm` does not keep the pointer, and the structure's only pointer field is null.
        return unsafe timegm(&time) - (zone.first == "-" ? -minutes : minutes) * 60
    }
}

extension CredentialLease {
    /// Fetches credentials with `call`; `name` describes the server in errors, and `parse` extracts the fields of the response by name.
    ///
    /// An error has the status and the code of the answer, but none of its other text, which may repeat a token.
    init(
        from name: String, by call: HTTPCall, tokenField: String, parse: ([UInt8]) -> [String: String]
    ) throws(SnapshotError) {
        var call = call
        call.timeout = Self.timeout
        let answer: HTTPCall.Answer
        do {
            answer = try call.answer()
        } catch {
            throw SnapshotError(
                .unavailable, "cannot get S3 credentials from \(name): \(error.steadyDetails)")
        }
        let fields = parse(answer.body)
        guard answer.status == 200, let keyID = fields["AccessKeyId"], let secret = fields["SecretAccessKey"]
        else {
            let code = (fields["Code"] ?? fields["code"]).flatMap {
                $0.count <= 64 && $0.allSatisfy { $0.isASCII && $0.isLetter } ? $0 : nil
            }
            throw SnapshotError(
                .unavailable,
                "cannot get S3 credentials from \(name): HTTP \(answer.status), \(code ?? "the answer has none")"
            )
        }
        credentials = try S3Credentials(
            keyID: keyID, secret: secret, token: fields[tokenField], from: "the answer of \(name)")
        lifetime = fields["Expiration"].flatMap(Self.seconds).map { .seconds($0 - time(nil)) }
    }
}
