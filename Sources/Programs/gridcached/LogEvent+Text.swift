import GridDeterminism
import GridDocument
import GridDriver
import GridIdentity
import GridRuntime

extension LogEvent {
    /// The event as a line for people: `2026-01-31T12:00:00.000Z info node.ready members=3`.
    func text(at time: WallTime) -> String {
        fields.reduce("\(time.timestamp) \(level.rawValue) \(name)") { line, field in
            switch field.value {
            case .number(let digits): line + " \(field.name)=\(digits)"
            case .text(let text): line + " \(field.name)=\(text.isPlain ? text : JSONText.quoted(text))"
            }
        }
    }

    /// The event as a line for programs: one JSON object.
    func json(at time: WallTime) -> String {
        let start =
            #"{"time":"\#(time.timestamp)","level":"\#(level.rawValue)","event":\#(JSONText.quoted(name))"#
        return fields.reduce(start) { line, field in
            switch field.value {
            case .number(let digits): line + ",\(JSONText.quoted(field.name)):\(digits)"
            case .text(let text): line + ",\(JSONText.quoted(field.name)):\(JSONText.quoted(text))"
            }
        } + "}"
    }
}

extension String {
    /// Whether the text can stand in a line without quotation marks.
    fileprivate var isPlain: Bool {
        !isEmpty
            && utf8.allSatisfy {
                $0 > 0x20 && $0 != UInt8(ascii: "\"") && $0 != UInt8(ascii: "=") && $0 != 0x7F
            }
    }
}
