import GridCommandLine

/// A node that records its clients' requests, and the rows that were fetched from it but are not written yet.
struct RecordedNode {
    struct Row {
        let milliseconds: UInt64
        /// With its line end.
        let bytes: ArraySlice<UInt8>
    }

    let name: String
    private let client: NodeClient
    private let path: String
    private var rows: [Row] = []
    /// The time, by the node's clock, up to which all its rows have been fetched.
    private(set) var completeUntil: UInt64 = 0

    /// Begins the recording.
    init(_ client: NodeClient, salt: String, partsPerMillion: Int) throws(CommandProblem) {
        var client = client
        // Keep the timeout short, because the other nodes end their recordings unless they are polled within ten seconds.
        client.timeout = .seconds(4)
        (self.client, path) = (client, "/v1/trace?salt=\(salt)&sample_ppm=\(partsPerMillion)")
        name = String(decoding: try client.ask(path, by: "PUT").prefix { $0 != 10 }, as: UTF8.self)
    }

    /// Fetches the new rows, and also ends the recording if `ends` is set.
    mutating func fetch(ends: Bool) throws(CommandProblem) {
        let body = try client.ask(path, by: ends ? "DELETE" : "POST")
        for line in body.split(separator: 10) {
            let time = UInt64(String(decoding: line.prefix { $0 != UInt8(ascii: ",") }, as: UTF8.self)) ?? 0
            if line.contains(UInt8(ascii: ",")) {
                rows.append(
                    Row(milliseconds: time, bytes: body[line.startIndex..<min(line.endIndex + 1, body.count)])
                )
            } else {
                completeUntil = time
            }
        }
    }

    mutating func takeRows(before end: UInt64) -> [Row] {
        defer { rows.removeAll { $0.milliseconds < end } }
        return rows.filter { $0.milliseconds < end }
    }
}
