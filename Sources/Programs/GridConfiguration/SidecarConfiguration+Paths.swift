private import GridSnapshotFormat

/// A file or a folder that a setting names.
package struct ConfiguredPath: Hashable, Sendable {
    package enum Use: Hashable, Sendable {
        /// The node reads the file, and does not start without it.
        case file
        /// The node creates the socket, and does not start without it.
        case socket
        /// The node starts without the folder, and reports that.
        case snapshotFolder(isWritten: Bool)
    }

    package let setting: String
    package let path: String
    package let use: Use
}

extension SidecarConfiguration {
    /// Every file and folder that the settings name.
    package var paths: [ConfiguredPath] {
        let files = Setting.all.filter { $0.placeholder == "FILE" }.map { setting in
            ConfiguredPath(
                setting: setting.path, path: setting.text(of: self),
                use: setting.path == "resp.unix_socket" ? .socket : .file)
        }
        let locations = [
            ("snapshot.url", snapshot.url, true), ("snapshot.source_url", snapshot.sourceURL, false),
        ]
        return files.filter { !$0.path.isEmpty }
            + locations.compactMap { setting, url, isWritten in
                guard case .folder(let path) = SnapshotURL(url) else { return nil }
                return ConfiguredPath(
                    setting: setting, path: path, use: .snapshotFolder(isWritten: isWritten))
            }
    }
}
