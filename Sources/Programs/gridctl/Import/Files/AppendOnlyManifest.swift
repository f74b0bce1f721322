import GridCommandLine

/// The list of the files of an append-only folder, as Redis 7 and later and Valkey write it.
///
/// A line is pairs of words, such as `file appendonly.aof.2.incr.aof seq 2 type i`. Type `b` is the base, `i` an incremental
/// file, and `h` one that a rewrite has superseded.
struct AppendOnlyManifest {
    /// In the order in which they are loaded.
    private(set) var names: [String] = []

    /// `path` is for messages.
    init(_ bytes: [UInt8], at path: String) throws(CommandProblem) {
        var (hasBase, lastSequence) = (false, 0)
        let lines = bytes.split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false)
        for (index, line) in lines.enumerated() where !line.isEmpty && line.first != UInt8(ascii: "#") {
            let damage = CommandProblem(
                message:
                    "\(path): line \(index + 1) is not valid in a manifest; check it with redis-check-aof")
            guard let words = Self.words(of: line), words.count.isMultiple(of: 2) else { throw damage }
            let pairs = stride(from: 0, to: words.count, by: 2).map {
                (words[$0].lowercased(), words[$0 + 1])
            }
            let fields = Dictionary(pairs) { _, last in last }
            guard let name = fields["file"],
                !name.utf8.contains(where: { $0 == UInt8(ascii: "/") || $0 < 0x20 }),
                let sequence = fields["seq"].flatMap({ Int($0) })
            else { throw damage }
            switch fields["type"] {
            case "b" where !hasBase:
                names.insert(name, at: 0)
                hasBase = true
            case "i" where sequence > lastSequence:
                names.append(name)
                lastSequence = sequence
            case "h": continue
            default: throw damage
            }
        }
        guard !names.isEmpty else {
            throw CommandProblem(message: "\(path) lists no file; copy the folder again")
        }
    }

    /// Splits a line into words, which may be in double quotes with backslash escapes; `nil` if a quote is not closed.
    private static func words(of line: ArraySlice<UInt8>) -> [String]? {
        var (rest, words, word, isQuoted) = (line, [[UInt8]](), [UInt8](), false)
        while let byte = rest.popFirst() {
            if byte == UInt8(ascii: "\"") {
                isQuoted.toggle()
            } else if byte == UInt8(ascii: "\\"), isQuoted, let escaped = rest.popFirst() {
                let digits = escaped == UInt8(ascii: "x") ? rest.prefix(2) : []
                rest.removeFirst(digits.count)
                word.append(UInt8(String(decoding: digits, as: UTF8.self), radix: 16) ?? escaped)
            } else if byte > UInt8(ascii: " ") || isQuoted {
                word.append(byte)
            } else {
                words.append(exchange(&word, with: []))
            }
        }
        return isQuoted
            ? nil : (words + [word]).filter { !$0.isEmpty }.map { String(decoding: $0, as: UTF8.self) }
    }
}
