import GridAdmin
import GridCache
import GridCacheConfiguration
import GridCommands
import GridConfiguration
import GridSidecar
import GridTLS

// Reads and validates the files that settings name. The loader reads only the configuration file.

/// The parsed contents of the files that `gridcached` reads itself, rather than leaving them to the node.
struct FileContents: Sendable {
    /// The access policy of the HTTP port.
    var accessPolicy: AccessPolicy
    /// The certificate and key presented to HTTP/3 clients; `nil` when HTTP/3 is off.
    var http3Credentials: HTTP3Credentials?
    /// The same files as OpenSSL reads them, for their expiry.
    var http3Certificate: TLSCredentials?
    /// The ACL users of the Redis port; `nil` when clients need not authenticate.
    var users: UserDirectory?
    /// The certificate and key presented to Redis clients; `nil` without TLS.
    var clientCredentials: TLSCredentials?
    /// The request headers for the OpenTelemetry collector.
    var collectorFields: [String]
}

extension SidecarConfiguration {
    /// Reads the files that settings name, and checks those that the node reads.
    ///
    /// - Throws: the problems, each located at the setting that names the file.
    func readFiles() throws(ConfigurationProblems) -> FileContents {
        try requireHiddenSecrets()
        let contents = FileContents(
            accessPolicy: try accessPolicy(), http3Credentials: try http3Credentials(),
            http3Certificate: http3Certificate,
            users: try userDirectory(), clientCredentials: try clientCredentials(),
            collectorFields: try collectorFields())
        do throws(GridCacheError) {
            _ = try memberOptions.completeConfiguration()
        } catch {
            guard case .invalidOptions(let sentences) = error else { return contents }
            throw ConfigurationProblems(problems: sentences.map(problem))
        }
        return contents
    }

    /// The warnings about probable mistakes in the settings and in the files that they name.
    func warnings(with files: FileContents) -> [ConfigurationProblem] {
        let path = "resp.users_file"
        return warnings
            + (files.users?.linesWithoutState ?? []).map {
                ConfigurationProblem(
                    origin(of: path), path: path,
                    "the user in line \($0) cannot log in; add 'on' after its name, or 'off' if that is meant"
                )
            }
    }

    /// The access policy of the HTTP port, with the token from `http.token_file`.
    private func accessPolicy() throws(ConfigurationProblems) -> AccessPolicy {
        guard !http.tokenFile.isEmpty else {
            return AccessPolicy(hostNames: http.hostNames, servesOnlyReports: guardsKeys)
        }
        let line = try lines(of: "http.token_file")[0]
        guard line.count >= 16, line.allSatisfy({ (0x21...0x7E).contains($0) }) else {
            throw unusable(
                "http.token_file", "must start with a line of at least 16 printable ASCII characters")
        }
        return AccessPolicy(token: Array(line))
    }

    private func http3Credentials() throws(ConfigurationProblems) -> HTTP3Credentials? {
        guard http.http3Address != nil else { return nil }
        let path = "http.h3.certificate_file"
        // Read each file first, because `HTTP3Credentials` does not report which of the two is missing.
        for path in [path, "http.h3.key_file"] { _ = try contents(of: path) }
        do {
            return try HTTP3Credentials(certificateFile: http.certificateFile, keyFile: http.keyFile)
        } catch {
            throw ConfigurationProblems(
                problems: [ConfigurationProblem(origin(of: path), path: path, "\(error)")])
        }
    }

    private var http3Certificate: TLSCredentials? {
        guard http.http3Address != nil else { return nil }
        // Files that only GnuTLS can use are served without a known expiry.
        return try? TLSCredentials(.server(http.certificateFile, key: http.keyFile), for: nil)
    }

    private func clientCredentials() throws(ConfigurationProblems) -> TLSCredentials? {
        guard !resp.certificateFile.isEmpty else { return nil }
        let source: CredentialSource =
            resp.authoritiesFile.isEmpty
            ? .server(resp.certificateFile, key: resp.keyFile)
            : .certificate(resp.certificateFile, key: resp.keyFile, authorities: resp.authoritiesFile)
        do throws(CredentialProblem) {
            return try TLSCredentials(source, for: nil, servesClients: true)
        } catch {
            let path = "resp.tls.certificate_file"
            throw ConfigurationProblems(
                problems: [ConfigurationProblem(origin(of: path), path: path, "\(error)")])
        }
    }

    private func userDirectory() throws(ConfigurationProblems) -> UserDirectory? {
        guard !resp.usersFile.isEmpty else { return nil }
        let text = try lines(of: "resp.users_file").map { String(decoding: $0, as: UTF8.self) }
            .joined(separator: "\n")
        do throws(UserDirectory.Problem) {
            return try UserDirectory(text)
        } catch {
            throw unusable("resp.users_file", "\(error.reason), in line \(error.line)")
        }
    }

    private func collectorFields() throws(ConfigurationProblems) -> [String] {
        guard !otlp.headersFile.isEmpty else { return [] }
        let lines = try lines(of: "otlp.headers_file").filter { !$0.isEmpty }
        guard
            lines.allSatisfy({
                $0.contains(UInt8(ascii: ":")) && $0.allSatisfy { (0x20...0x7E).contains($0) }
            })
        else {
            throw unusable("otlp.headers_file", "has a line that is not of the form 'Name: value'")
        }
        return lines.map { String(decoding: $0, as: UTF8.self) }
    }

    /// The lines of the file that a setting names, without a byte order mark or CRLF line ends; at least one.
    private func lines(of path: String) throws(ConfigurationProblems) -> [ArraySlice<UInt8>] {
        let bytes = try contents(of: path)
        return bytes.dropFirst(bytes.starts(with: [0xEF, 0xBB, 0xBF]) ? 3 : 0)
            .split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false)
            .map { $0.last == UInt8(ascii: "\r") ? $0.dropLast() : $0 }
    }

    /// The contents of the file that a setting names.
    private func contents(of path: String) throws(ConfigurationProblems) -> [UInt8] {
        do throws(FileProblem) {
            return try readWholeFile(Setting.text(of: path, in: self))
        } catch {
            throw unusable(path, "\(error)")
        }
    }

    private func unusable(_ path: String, _ reason: String) -> ConfigurationProblems {
        let sentence = "the file '\(Setting.text(of: path, in: self))' \(reason)"
        return ConfigurationProblems(problems: [ConfigurationProblem(origin(of: path), path: path, sentence)])
    }

    /// Turns an error message about the peer credentials into a problem located at the setting whose file it mentions.
    private func problem(_ sentence: String) -> ConfigurationProblem {
        let paths = [
            "network.secret_file", "network.tls.certificate_file", "network.tls.key_file",
            "network.tls.ca_file",
        ]
        let named = paths.first { path in
            let file = Setting.text(of: path, in: self)
            return !file.isEmpty && sentence.contains("'\(file)'")
        }
        guard let path = named ?? paths.first(where: { origin(of: $0) != .standard }) else {
            return ConfigurationProblem(.standard, sentence)
        }
        return ConfigurationProblem(origin(of: path), path: path, sentence)
    }
}
