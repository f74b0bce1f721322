package import GridDeterminism

/// One event of a run as a program reads it: what `--trace` writes.
package struct TraceEvent: Sendable {
    package var time: Instant
    /// What happened, in a word.
    package var kind: String
    /// What a note is about.
    package var subject: String?
    package var member: Int?
    /// 0 for the control plane, 1 and up for the data planes.
    package var machine: Int?
    /// The member at the other end of the connection.
    package var peer: Int?
    package var byteCount = 0
    package var text = ""

    package static func name(ofMachine index: Int) -> String { index == 0 ? "control" : "plane \(index - 1)" }
}
