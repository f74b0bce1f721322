import GridCollections
import GridRDB

private let limits = RDBLimits(maximumByteCount: 4_096, maximumElementCount: 200)

/// Reads the bytes as the records of a file, as logged commands and as a payload; header and checksum are right, or nothing else were tried.
func readDump(_ span: Span<UInt8>, restoringAt host: ClientHost) {
    guard !span.isEmpty else { return }
    let (isOfValkey, body) = (span[0] & 1 == 1, [UInt8](copying: span.extracting(1...)))
    let file = Array((isOfValkey ? "VALKEY080" : "REDIS0015").utf8) + body
    let whole = records(in: file, chunkByteCount: file.count, isSized: true)
    precondition(
        records(in: file, chunkByteCount: 7, isSized: false) == whole, "it matters how a file is cut")

    var chunk: [UInt8]? = body
    var log = LoggedCommandReader(byteCount: nil) { chunk.take() ?? [] }
    while let command = try? log.next(maximumArgumentByteCount: limits.maximumByteCount) {
        precondition(!command.arguments.isEmpty, "a command has no name")
    }

    let payload = DumpPayload(sealing: body, version: isOfValkey ? 80 : 15)
    // Most payloads are malformed.
    guard case .value(let value) = try? payload.content(within: limits) else { return }
    precondition(value.elementCount <= limits.maximumElementCount, "\(value.elementCount) elements were kept")
    let roomy = RDBLimits(maximumByteCount: 2 * limits.maximumByteCount, maximumElementCount: 200)
    let again = try? DumpPayload(value).content(within: roomy)
    precondition(value.hasExpiringFields || again == .value(value), "\(value) is not read as it was written")
    let request =
        "*5\r\n$7\r\nRESTORE\r\n$1\r\na\r\n$1\r\n0\r\n$\(payload.bytes.count)\r\n".utf8 + payload.bytes
        + "\r\n$7\r\nREPLACE\r\nDUMP a\r\n".utf8
    host.serve(request.span)
}

/// The records that are found before the file ends or is damaged.
private func records(in file: [UInt8], chunkByteCount: Int, isSized: Bool) -> [RDBFileReader.Record] {
    var (rest, records) = (file[...], [RDBFileReader.Record]())
    var reader = try? RDBFileReader(byteCount: isSized ? file.count : nil, within: limits) {
        defer { rest = rest.dropFirst(chunkByteCount) }
        return Array(rest.prefix(chunkByteCount))
    }
    // Most files are malformed.
    while let record = try? reader?.next() { records.append(record) }
    return records
}
