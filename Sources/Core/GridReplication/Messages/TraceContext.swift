private import GridCollections
package import GridWire

/// The trace and the parent span that a client has attached to its request.
///
/// On the wire it is the trace ID in 128 bits and the span ID in 64.
///
/// Source: W3C Recommendation "Trace Context", level 1, section 3.2.
package struct TraceContext: Hashable, Sendable {
    /// The upper and the lower half of the trace's number, which is not zero.
    fileprivate let upper, lower: UInt64
    /// The span that the request is a part of; not zero either.
    fileprivate let parent: UInt64

    fileprivate init?(upper: UInt64, lower: UInt64, parent: UInt64) {
        guard upper | lower != 0, parent != 0 else { return nil }
        self.upper = upper
        self.lower = lower
        self.parent = parent
    }

    /// Parses the value of the header field `traceparent`; returns `nil` for an invalid one.
    package init?(_ text: String) {
        let parts = text.split(separator: "-", omittingEmptySubsequences: false)
        guard parts.count >= 4, parts[0] != "ff",
            Self.number(parts[0], digitCount: 2) != nil, Self.number(parts[3], digitCount: 2) != nil,
            // Later versions may append fields; version 00 has none.
            parts.count == 4 || parts[0] != "00",
            let upper = Self.number(parts[1].prefix(16), digitCount: 16),
            let lower = Self.number(parts[1].dropFirst(16), digitCount: 16),
            let parent = Self.number(parts[2], digitCount: 16)
        else { return nil }
        self.init(upper: upper, lower: lower, parent: parent)
    }

    /// 32 hexadecimal digits.
    package var traceID: String { upper.paddedHexadecimal + lower.paddedHexadecimal }

    /// 16 hexadecimal digits.
    package var parentID: String { parent.paddedHexadecimal }

    private static func number(_ text: Substring, digitCount: Int) -> UInt64? {
        let isWritten =
            text.utf8.count == digitCount && text.utf8.allSatisfy { "0123456789abcdef".utf8.contains($0) }
        return isWritten ? UInt64(text, radix: 16) : nil
    }
}

extension WireWriter {
    package mutating func write(_ trace: TraceContext) {
        write(trace.upper)
        write(trace.lower)
        write(trace.parent)
    }
}

extension WireReader {
    @_lifetime(self: copy self)
    package mutating func readTraceContext() throws(WireError) -> TraceContext {
        let (upper, lower, parent) = (try readUInt64(), try readUInt64(), try readUInt64())
        guard let trace = TraceContext(upper: upper, lower: lower, parent: parent) else {
            throw .invalidValue(field: "trace", value: 0)
        }
        return trace
    }
}
