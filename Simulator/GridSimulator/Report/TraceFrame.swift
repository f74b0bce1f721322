import GridDeterminism
import GridDocument
import GridSimulatedCluster

/// The lines of a trace that are about the whole run.
package enum TraceFrame {
    /// The version of the format; greater when a reader of the old one would misunderstand something.
    package static let formatVersion = 1

    /// The first line: what is run.
    package static func opening(_ scenario: Scenario, seed: UInt64) -> String {
        DocumentValue.map([
            .init("kind", .text("run")), .init("format", .number(formatVersion)),
            .init("scenario", .text(scenario.name)), .init("seed", .text("\(seed)")),
            .init("members", .list((0..<scenario.nodeCount).map { .text(ClusterLayout.memberName($0)) })),
        ]).jsonLine
    }

    /// Whether a line tells the end of a run, and not that of a process.
    package static func isClosing(_ line: String) -> Bool {
        line.contains("\"kind\": \"end\", \"events\": ")
    }

    /// The last line: how it ended.
    package static func closing(_ report: SimulationReport) -> String {
        DocumentValue.map([
            .init("time", .literal(report.endedAt.inJSON)), .init("kind", .text("end")),
            .init("events", .number(report.eventCount)), .init("digest", .text(report.digestText)),
            .init("passed", .boolean(report.hasPassed)),
            .init(
                "violations",
                .list(
                    report.violations.map { violation in
                        .map([
                            .init("time", .literal(violation.time.inJSON)),
                            .init("rule", .text(violation.rule.rawValue)),
                            .init("text", .text(violation.details)),
                        ])
                    })),
        ]).jsonLine
    }
}

extension Instant {
    /// The seconds since the beginning as a number in JSON, with six decimals.
    var inJSON: String { String(inSeconds.drop { $0 == " " }) }
}

extension TraceEvent {
    /// The event as one line of JSON, without the fields that it does not have.
    package var line: String {
        var line = "{\"time\":\(time.inJSON),\"kind\":\(JSONText.quoted(kind))"
        if let subject { line += ",\"about\":\(JSONText.quoted(subject))" }
        if let member { line += ",\"member\":\(JSONText.quoted(ClusterLayout.memberName(member)))" }
        if let machine { line += ",\"machine\":\"\(Self.name(ofMachine: machine))\"" }
        if let peer { line += ",\"peer\":\(JSONText.quoted(ClusterLayout.memberName(peer)))" }
        if byteCount > 0 { line += ",\"bytes\":\(byteCount)" }
        if !text.isEmpty { line += ",\"text\":\(JSONText.quoted(text))" }
        return line + "}"
    }
}
