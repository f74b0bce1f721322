private import GridDocument

extension SidecarConfiguration {
    /// Warnings about names that are valid, but differ from what their author probably sees or meant.
    ///
    /// Names are compared byte by byte, so such a cluster name keeps a node out of its cluster.
    var nameWarnings: [ConfigurationProblem] {
        ["local_node_id", "cluster_name", "zone"].compactMap { path in
            let name = Setting.text(of: path, in: self)
            return Self.advice(about: name).map { advice in
                ConfigurationProblem(
                    origin(of: path), path: path,
                    "the name \(name.quotedForMessage) is used as written; \(advice)")
            }
        }
    }

    private static func advice(about name: String) -> String? {
        if let advice = name.strayCharacterAdvice { return advice }
        if name.first == " " || name.last == " " { return "remove the spaces around it" }
        if name.count > 1, name.first == name.last, ["\"", "'"].contains(name.first) {
            return "remove the quotes that are part of it"
        }
        let isShellReference = zip(name, name.dropFirst()).contains {
            $0 == "$" && ($1.isLetter || $1 == "(")
        }
        return isShellReference ? "to insert an environment variable, write ${NAME}" : nil
    }
}
