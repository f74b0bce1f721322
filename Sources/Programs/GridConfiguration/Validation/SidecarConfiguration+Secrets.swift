private import GridDocument
private import GridFolder

#if canImport(Glibc)
    private import Glibc
#else
    private import Darwin
#endif

extension SidecarConfiguration {
    /// The settings that name a file with secrets, which must not be world-readable.
    private static let secretFiles = [
        "network.secret_file", "network.tls.key_file", "http.token_file", "http.h3.key_file",
        "otlp.headers_file", "resp.users_file", "resp.tls.key_file", "snapshot.credentials_file",
    ]

    /// The value of the setting `path`, for output.
    ///
    /// The path of a secret is shown unexpanded, because the variable may hold the secret itself by mistake.
    package func shownText(of path: String) -> String {
        secretTemplate(of: path) ?? Setting.text(of: path, in: self)
    }

    /// Checks that no secret file is world-readable, unless `insecure` is set, and that no variable holds a secret instead of its path.
    ///
    /// Call it before the files are read, because read errors print the expanded path.
    ///
    /// - Throws: a problem for each such file.
    package func requireHiddenSecrets() throws(ConfigurationProblems) {
        let problems = Self.secretFiles.compactMap { path in
            absence(of: path) ?? (network.isInsecure ? nil : exposure(of: path))
        }
        guard problems.isEmpty else { throw ConfigurationProblems(problems: problems) }
    }

    private func secretTemplate(of path: String) -> String? {
        Self.secretFiles.contains(path) ? Setting.index(of: path).flatMap { templates[$0] } : nil
    }

    private func absence(of path: String) -> ConfigurationProblem? {
        let file = Setting.text(of: path, in: self)
        // Safe because `access` does not keep the pointer.
        guard let template = secretTemplate(of: path), !file.isEmpty, unsafe access(file, F_OK) != 0 else {
            return nil
        }
        return ConfigurationProblem(
            origin(of: path), path: path,
            "there is no accessible file at \(template.quotedForMessage); this setting takes a path, not the secret itself"
        )
    }

    private func exposure(of path: String) -> ConfigurationProblem? {
        let file = Setting.text(of: path, in: self)
        // A missing file is reported later, when it is read.
        guard isWorldReadableFile(file) else { return nil }
        return ConfigurationProblem(
            origin(of: path), path: path,
            "the file '\(file)' is world-readable; run 'chmod o= FILE'"
        )
    }
}
