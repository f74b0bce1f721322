private import GridDocument

/// Says that there is no `noun` called `name`, and which of `names` was probably meant.
///
/// All names begin with `prefix`, which is ignored when they are compared.
func unknownName(_ name: String, of noun: String, among names: [String], prefix: String = "") -> String {
    if let advice = name.strayCharacterAdvice { return "unknown \(noun); \(advice)" }
    let candidates = names.map { String($0.dropFirst(prefix.count)) }
    guard let nearest = nearestName(to: name.dropFirst(prefix.count).lowercased(), among: candidates) else {
        return "unknown \(noun); see gridcached --help"
    }
    return "unknown \(noun); did you mean \(prefix)\(nearest)?"
}

extension Setting {
    /// The setting that `name` rephrases rather than misspells: `log_level` for `log.level`, `seeds` for `seed_addrs`.
    static func paraphrased(as name: String) -> Setting? {
        func words(_ text: String) -> [Substring] { text.lowercased().split { "._-".contains($0) } }
        let given = words(name)
        if let setting = all.first(where: { words($0.path) == given }) { return setting }
        guard given.count == 1, given[0].hasSuffix("s") else { return nil }
        let candidates = all.filter { $0.mapName == nil && words($0.path).first == given[0].dropLast() }
        return candidates.count == 1 ? candidates[0] : nil
    }
}
