private import GridDocument

/// Says that there is no `noun` called `name`, and which of `names` was probably meant.
///
/// All of them begin with `prefix`, which is no part of the likeness.
func unknownName(_ name: String, of noun: String, among names: [String], prefix: String = "") -> String {
    if let advice = name.strayCharacterAdvice { return "unknown \(noun); \(advice)" }
    let candidates = names.map { String($0.dropFirst(prefix.count)) }
    guard let nearest = nearestName(to: name.dropFirst(prefix.count).lowercased(), among: candidates) else {
        return "unknown \(noun); see gridcached --help"
    }
    return "unknown \(noun); did you mean \(prefix)\(nearest)?"
}
