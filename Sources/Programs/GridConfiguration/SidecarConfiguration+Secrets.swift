private import Glibc

extension SidecarConfiguration {
    /// Settings that name a file which nobody else may read.
    private static let secretFiles = [
        "network.secret_file", "network.tls.key_file", "http.token_file", "http.h3.key_file",
        "otlp.headers_file", "resp.users_file", "resp.tls.key_file",
    ]

    /// Makes sure that not everybody on this machine can read a secret; `insecure` permits it.
    ///
    /// - Throws: a problem for each file that everybody can read.
    package func requireHiddenSecrets() throws(ConfigurationProblems) {
        guard !network.isInsecure else { return }
        let problems = Self.secretFiles.compactMap(exposure)
        guard problems.isEmpty else { throw ConfigurationProblems(problems: problems) }
    }

    private func exposure(of path: String) -> ConfigurationProblem? {
        let file = Setting.text(of: path, in: self)
        var status = stat()
        // The path is lent for the call. Whether there is a file is found out when it is read.
        guard !file.isEmpty, unsafe stat(file, &status) == 0, status.st_mode & S_IFMT == S_IFREG,
            status.st_mode & S_IROTH != 0
        else { return nil }
        return ConfigurationProblem(
            origin(of: path), path: path,
            "the file '\(file)' is world-readable; run 'chmod o= FILE'"
        )
    }
}
