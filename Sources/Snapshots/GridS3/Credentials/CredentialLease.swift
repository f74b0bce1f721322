import GridHTTPClient
import GridSnapshotFormat

#if canImport(Glibc)
    private import Glibc
#else
    private import Darwin
#endif

/// Credentials that a server has issued for a while.
struct CredentialLease: Hashable, Sendable {
    private static let timeout = Duration.seconds(5)

    let credentials: S3Credentials
    /// What is left of it now; `nil` when the server has not said so.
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
        // The structure is lent for the call, and its one pointer is null.
        return unsafe timegm(&time) - (zone.first == "-" ? -minutes : minutes) * 60
    }
}

extension CredentialLease {
    /// Sends `call` to the server that errors call `name`; `parse` gives the fields of its answer by their names.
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
