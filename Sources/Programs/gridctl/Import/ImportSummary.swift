import GridDocument
import GridIdentity

/// What became of the keys of a source; its size does not grow with their number.
struct ImportSummary {
    /// Why something was left out; the raw values are part of the JSON output.
    enum Reason: String, CaseIterable {
        case exists
        case expired
        case filtered
        case unsupportedType = "unsupported_type"
        case tooLarge = "too_large"
        case invalidKey = "invalid_key"
        case empty
        case noDatabase = "no_database"
        case refused
        case notReplayed = "not_replayed"
        case functions
        case moduleState = "module_state"
        case trailingBytes = "trailing_bytes"
        case truncatedTail = "truncated_tail"
        case evicted

        var explanation: String {
            switch self {
            case .exists: "already in the target; --replace overwrites them"
            case .expired: "expired or deleted"
            case .filtered: "outside --prefix"
            case .unsupportedType: "of a type that GridCache does not have"
            case .tooLarge: "too large"
            case .invalidKey: "with a name that is empty or longer than 65535 bytes"
            case .empty: "without elements"
            case .noDatabase: "in a database that the target does not have"
            case .refused: "refused by a server; remove the cause and import again"
            case .notReplayed:
                "whose value cannot be computed from the commands; run BGREWRITEAOF or SAVE and import that"
            case .functions: "function library, not imported"
            case .moduleState: "global data of a module, not imported"
            case .trailingBytes: "data after the dump, not imported"
            case .truncatedTail: "incomplete command or transaction at the end, dropped as Redis does"
            case .evicted:
                "keys that the target node evicted meanwhile; raise storage.max_memory_mb to keep all"
            }
        }

        /// Whether it leaves out a whole key.
        var skipsKey: Bool {
            ![.functions, .moduleState, .trailingBytes, .truncatedTail, .evicted].contains(self)
        }

        /// Whether the target may lack something that the source has, and that was asked for.
        var isLoss: Bool { ![.expired, .filtered, .empty, .truncatedTail].contains(self) }
    }

    /// A key, or something else with a name.
    struct Example {
        let name: [UInt8]
        var database: UInt64?
        var detail: String?
    }

    private static let maximumExampleCount = 100
    private static let printedExampleCount = 10
    private static let maximumNameByteCount = 1_024

    var importedCount = 0
    /// Why the import has stopped before the end of the source.
    var failure: String?
    private var omissions: [Reason: (count: Int, examples: [Example])] = [:]

    var skippedCount: Int { omissions.reduce(0) { $0 + ($1.key.skipsKey ? $1.value.count : 0) } }

    /// Whether the import finished and left out nothing that another attempt could copy.
    var isComplete: Bool { failure == nil && omissions[.refused] == nil && omissions[.notReplayed] == nil }

    /// Whether the import is complete, and left out no key because the target cannot hold it.
    var hasEveryKey: Bool {
        isComplete
            && [.unsupportedType, .tooLarge, .invalidKey, .noDatabase].allSatisfy { omissions[$0] == nil }
    }

    /// Whether the target has every wanted key as the source has it, as far as the import can tell.
    var isLossless: Bool { isComplete && !omissions.keys.contains(where: \.isLoss) }

    mutating func note(_ reason: Reason, _ example: Example? = nil, count: Int = 1) {
        omissions[reason, default: (0, [])].count += count
        guard let example, omissions[reason]?.examples.count ?? 0 < Self.maximumExampleCount else { return }
        let name = Array(example.name.prefix(Self.maximumNameByteCount))
        omissions[reason]?.examples.append(
            Example(name: name, database: example.database, detail: example.detail))
    }

    private var listed: [(reason: Reason, count: Int, examples: [Example])] {
        Reason.allCases.compactMap { reason in omissions[reason].map { (reason, $0.count, $0.examples) } }
    }

    func text(after duration: Duration) -> String {
        let tenths = Int(duration / .milliseconds(100))
        var lines = [
            "\(failure == nil ? "Imported" : "Stopped after importing") \(importedCount) "
                + "key\(importedCount == 1 ? "" : "s") in \(tenths / 10).\(tenths % 10) s; skipped \(skippedCount)."
        ]
        for (reason, count, examples) in listed {
            lines.append(
                reason.skipsKey
                    ? "  Skipped \(count) \(reason.explanation)"
                    : "  Warning: \(reason.explanation) (\(count))")
            let printed = examples.prefix(Self.printedExampleCount)
            for example in printed {
                let remarks = [example.database.map { "database \($0)" }, example.detail].compactMap { $0 }
                lines.append(
                    "    " + Self.quoted(example.name)
                        + (remarks.isEmpty ? "" : " (\(remarks.joined(separator: ", ")))"))
            }
            if !printed.isEmpty, count > printed.count {
                lines.append("    and \(count - printed.count) more")
            }
        }
        return lines.joined(separator: "\n")
    }

    func json(after duration: Duration) -> String {
        let omissions = listed.map { reason, count, examples in
            DocumentValue.map([
                .init("reason", .text(reason.rawValue)), .init("count", .number(count)),
                .init("examples", .list(examples.map(Self.document))),
            ])
        }
        return DocumentValue.map([
            .init("complete", .boolean(isComplete)), .init("imported", .number(importedCount)),
            .init("skipped", .number(skippedCount)),
            .init("duration_ms", .number(Int(duration / .milliseconds(1)))),
            .init("error", failure.map { .text($0) } ?? .literal("null")),
            .init("omissions", .list(omissions)),
        ]).jsonLine
    }

    private static func document(of example: Example) -> DocumentValue {
        let name: DocumentValue.Field =
            String(validating: example.name, as: UTF8.self).map { .init("name", .text($0)) }
            ?? .init("name_percent_encoded", .text(PercentCoding.segment(example.name)))
        return .map([
            name, .init("database", example.database.map { .number($0) } ?? .literal("null")),
            .init("detail", example.detail.map { .text($0) } ?? .literal("null")),
        ])
    }

    /// A name in printable ASCII, as `redis-cli` takes it; a long one is cut.
    static func quoted(_ name: [UInt8]) -> String {
        let characters = name.prefix(120).map { byte in
            switch byte {
            case UInt8(ascii: "\""), UInt8(ascii: "\\"): "\\\(Unicode.Scalar(byte))"
            case 0x20..<0x7F: String(Unicode.Scalar(byte))
            default: "\\x" + String(Int(byte) + 256, radix: 16).dropFirst()
            }
        }
        return "\"\(characters.joined())\"" + (name.count > characters.count ? "..." : "")
    }
}
