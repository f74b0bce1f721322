import GridDocument

/// The data points that a collector rejected although it answered with success.
///
/// They must not be sent again. Source: OpenTelemetry Protocol 1.0, "Partial Success".
struct OTLPRejection: CustomStringConvertible {
    /// How much of the collector's explanation is kept, in characters.
    private static let maximumMessageLength = 200

    private let count: Int
    private let message: String

    /// Reads the body of a response; `nil` when nothing was rejected, or the body is not understood.
    init?(in body: [UInt8], parse: DocumentParser) {
        guard !body.isEmpty, let response = parse(body, "response.json", DocumentProblemSink()),
            let partial = Self.field("partialSuccess", "partial_success", of: response),
            case .scalar(let digits, _)? = Self.field(
                "rejectedDataPoints", "rejected_data_points", of: partial)?.content,
            let count = Int(digits), count > 0
        else { return nil }
        self.count = count
        if case .scalar(let text, _)? = Self.field("errorMessage", "error_message", of: partial)?.content {
            message = String(text.prefix(Self.maximumMessageLength))
        } else {
            message = ""
        }
    }

    var description: String {
        "the collector rejected \(count) data points" + (message.isEmpty ? "" : ": \(message)")
    }

    private static func field(_ names: String..., of node: DocumentNode) -> DocumentNode? {
        guard case .map(let fields) = node.content else { return nil }
        return fields.first { names.contains($0.key) }?.value
    }
}
