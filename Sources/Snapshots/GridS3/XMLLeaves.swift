private import CExpat

/// The texts of an XML document, in their order, each with the names of the elements around it.
///
/// This is the one file that touches Expat.
///
/// Memory safety: the collector outlives the parser, which passes it back with texts that are valid for that call.
struct XMLLeaves {
    private final class Collector {
        var path: [String] = []
        var text: [UInt8] = []
        var leaves: [(path: String, text: String)] = []
    }

    /// The text of each element, with its path, such as `Error/Code`.
    let all: [(path: String, text: String)]

    /// `nil` when the document is not well-formed, or not complete.
    init?(_ document: [UInt8]) {
        guard let length = Int32(exactly: document.count), let parser = unsafe XML_ParserCreate(nil) else {
            return nil
        }
        defer { unsafe XML_ParserFree(parser) }
        let collector = Collector()
        unsafe XML_SetUserData(parser, Unmanaged.passUnretained(collector).toOpaque())
        unsafe XML_SetElementHandler(
            parser,
            { context, name, _ in
                guard let collector = unsafe XMLLeaves.collector(context), let name = unsafe name else {
                    return
                }
                collector.path.append(unsafe String(cString: name))
                collector.text = []
            },
            { context, _ in
                guard let collector = unsafe XMLLeaves.collector(context) else { return }
                // Deeper elements are skipped: responses of S3 are three elements deep, and those of STS four.
                if collector.path.count <= 4 {
                    collector.leaves.append(
                        (
                            collector.path.joined(separator: "/"),
                            String(decoding: collector.text, as: UTF8.self)
                        ))
                }
                collector.text = []
                _ = collector.path.popLast()
            })
        unsafe XML_SetCharacterDataHandler(parser) { context, text, count in
            unsafe XMLLeaves.collector(context)?.text.append(
                contentsOf: UnsafeRawBufferPointer(start: text, count: Int(count)))
        }
        let status = unsafe document.withUnsafeBytes { bytes in
            unsafe XML_Parse(parser, bytes.baseAddress?.assumingMemoryBound(to: CChar.self), length, 1)
        }
        guard status == XML_STATUS_OK else { return nil }
        all = collector.leaves
    }

    subscript(path: String) -> String? { all.first { $0.path == path }?.text }

    func texts(at path: String) -> [String] { all.filter { $0.path == path }.map(\.text) }

    private static func collector(_ context: UnsafeMutableRawPointer?) -> Collector? {
        unsafe context.map { unsafe Unmanaged<Collector>.fromOpaque($0).takeUnretainedValue() }
    }
}
