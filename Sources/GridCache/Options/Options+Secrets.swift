internal import GridDriver
internal import GridFolder
internal import GridIdentity

extension GridCache.Options {
    /// A warning for each secret file that every user may read.
    ///
    /// Unlike a configuration file, options that an app sets in code are not refused for that.
    var exposedSecretWarnings: [LogEvent] {
        var files = [snapshots.credentialsFile]
        switch authentication {
        case .none: break
        case .certificate(_, let file, _), .sharedSecret(let file): files.append(file)
        }
        return files.filter(isWorldReadableFile).map { file in
            LogEvent(.warn, "configuration.doubtful")
                .with("reason", "the file '\(file)' is world-readable; run 'chmod o= FILE'")
        }
    }
}
