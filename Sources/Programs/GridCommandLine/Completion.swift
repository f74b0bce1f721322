/// What a shell offers for an argument: fixed words, paths, or both.
package struct Completion: Equatable, Sendable {
    enum Paths {
        case files
        case folders
    }

    /// Each is free of white space and of characters that a shell interprets.
    let words: [String]
    let paths: Paths?

    package static let nothing = Completion(words: [], paths: nil)
    package static let file = Completion(words: [], paths: .files)
    package static let folder = Completion(words: [], paths: .folders)

    package static func words(_ words: [String]) -> Completion { nothing.adding(words) }

    /// This completion with the words `others` added.
    package func adding(_ others: [String]) -> Completion { Completion(words: words + others, paths: paths) }
}
