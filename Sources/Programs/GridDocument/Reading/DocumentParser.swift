/// Turns the bytes of a file into a tree and records its problems; `nil` when no tree can be made.
///
/// A module that takes one from its caller reads files without linking a YAML library.
package typealias DocumentParser =
    @Sendable (_ bytes: [UInt8], _ fileName: String, _ problems: DocumentProblemSink) -> DocumentNode?
