extension Setting {
    /// A configuration file with every setting at its default, each explained by a comment.
    ///
    /// A default that depends on other values is written as `null`, which selects the default.
    package static var referenceText: String {
        let defaults = SidecarConfiguration()
        return sections.reduce(into: referenceIntroduction) { text, section in
            text += "\n\(comment("----- \(section.title)", indentation: ""))"
            var openMap: String?
            for setting in section.settings {
                if setting.mapName != openMap, let name = setting.mapName {
                    text += "\n\(indentation(of: name))\(split(name).key):\n"
                } else {
                    text += "\n"
                }
                openMap = setting.mapName
                text += setting.referenceEntry(defaults)
            }
        }
    }

    private static let referenceIntroduction = """
        # Every setting of gridcached at its default. Generated from the settings table.
        #
        # Each is also a flag and an environment variable: replica_count is --replica-count and
        # GRIDCACHE_REPLICA_COUNT; bind_addr under resp is --resp-bind-addr and GRIDCACHE_RESP_BIND_ADDR.
        # Flags override variables, which override the file. null selects the default.

        """

    private func referenceEntry(_ defaults: SidecarConfiguration) -> String {
        let indentation = Self.indentation(of: path)
        var entry = Self.comment(documentation, indentation: indentation)
        entry += Self.comment("Allowed: \(expectation).", indentation: indentation)
        if let derivedDefault {
            entry += Self.comment("Default: \(derivedDefault).", indentation: indentation)
        }
        return entry + "\(indentation)\(key): \(fileText(of: defaults))\n"
    }

    /// Two spaces for each map around a setting or a map.
    private static func indentation(of path: String) -> String {
        String(repeating: "  ", count: path.count { $0 == "." })
    }

    private static func comment(_ text: String, indentation: String) -> String {
        wrapped(text, width: 98 - indentation.count).map { "\(indentation)# \($0)\n" }.joined()
    }

    /// The value as a file has it.
    private func fileText(of configuration: SidecarConfiguration) -> String {
        if derivedDefault != nil { return "null" }
        let text = text(of: configuration)
        if form == .list { return "[\(text)]" }
        return text.isEmpty ? "\"\"" : text
    }
}
