import Foundation
import Testing

@Suite("What the compiler tells an app", .timeLimit(.minutes(5)))
struct CompilerMessageTests {
    /// Type-checks `lines` against the built library; returns the errors and warnings of each line.
    private func messages(for lines: [String]) throws -> [String] {
        let products = URL(filePath: CommandLine.arguments[0]).deletingLastPathComponent()
        let sources = URL(filePath: #filePath).deletingLastPathComponent().appending(path: "../../Sources")
        let moduleMaps = try [products.resolvingSymlinksInPath(), sources.standardized].flatMap { folder in
            try FileManager.default.subpathsOfDirectory(atPath: folder.path + "/")
                .filter {
                    $0.hasSuffix("/module.modulemap")
                        && $0.split(separator: "/").contains { $0.hasPrefix("C") }
                }
                .flatMap { ["-Xcc", "-fmodule-map-file=\(folder.path)/\($0)"] }
        }
        let (compiler, input, output) = (Process(), Pipe(), Pipe())
        compiler.executableURL = URL(filePath: "/usr/bin/env")
        compiler.arguments =
            ["swiftc", "-typecheck", "-swift-version", "6", "-diagnostic-style", "llvm", "-"]
            + ["-I", products.appending(path: "Modules").path] + moduleMaps
        (compiler.standardInput, compiler.standardError) = (input, output)
        try compiler.run()
        let program = (["import Foundation; import GridCache"] + lines).joined(separator: "\n")
        try input.fileHandleForWriting.write(contentsOf: Data(program.utf8))
        try input.fileHandleForWriting.close()
        let report = String(decoding: try output.fileHandleForReading.readToEnd() ?? Data(), as: UTF8.self)
        compiler.waitUntilExit()
        let found = report.split(separator: "\n").filter {
            $0.contains("error: ") || $0.contains("warning: ")
        }
        try #require(
            found.allSatisfy { $0.hasPrefix("<stdin>:") && !$0.hasPrefix("<stdin>:1:") }, "\(report)")
        return lines.indices.map { index in found.filter { $0.hasPrefix("<stdin>:\(index + 2):") }.joined() }
    }

    @Test("A key whose description may be lossy is an error that names the remedy, which compiles")
    func keys() throws {
        let described = #"var description: String { "x" }"#
        let remedy =
            "func withKeyBytes<R>(_ body: (Span<UInt8>) -> R) -> R { description.withKeyBytes(body) }"
        let doubtful = [
            "extension Date: @retroactive CacheKey {}",
            "extension Set: @retroactive CacheKey where Element == String {}",
            "extension ArraySlice: @retroactive CacheKey where Element == String {}",
            "struct Short: CacheKey, CustomStringConvertible { let id: Int; \(described) }",
            "final class Object: NSObject, CacheKey, @unchecked Sendable {}",
            "enum Titled: String, CacheKey, CustomStringConvertible { case a, b; \(described) }",
        ]
        let oneLiners = "Data UUID URL Bool Int8 Int16 Int128 UInt8 UInt16 UInt128".split(separator: " ")
        let accepted =
            oneLiners.map { "extension \($0): @retroactive CacheKey {}" } + [
                "struct Own: CacheKey, CustomStringConvertible { \(described); \(remedy) }",
                "enum Chosen: String, CacheKey, CustomStringConvertible { case a; \(described); \(remedy) }",
            ]

        let messages = try messages(for: doubtful + accepted + ["enum Plain: CacheKey { case a, b }"])

        for (line, message) in zip(doubtful, messages) {
            #expect(message.contains("error: ") && message.contains(remedy), "\(line)")
        }
        #expect(messages.dropLast().suffix(accepted.count).joined() == "")
        #expect(messages.last?.contains("the raw type String") == true)
    }

    @Test("An array literal as the key of a namespace gets a warning, and bytes and batches get none")
    func arrayLiterals() throws {
        let calls = [
            "n.delete([1, 2])", "n.get([1, 2])", "n.delete(keys: [1, 2])", "n.get(keys: [1, 2])",
            "n.delete(bytes)",
            "n.get([1, 2] as [UInt8])", "n.get(1)",
        ]

        let messages = try messages(
            for: calls.enumerated().map { number, call in
                "func f\(number)(n: CacheNamespace<Int>, bytes: [UInt8]) async throws { _ = try await \(call) }"
            })

        #expect(messages[0].contains("warning: ") && messages[0].contains("write delete(keys:)"))
        #expect(messages[1].contains("warning: ") && messages[1].contains("write get(keys:)"))
        #expect(messages.dropFirst(2).joined() == "")
    }

    @Test("A hook compiles with the default settings of a package")
    func hook() throws {
        let hook =
            "struct Hook: LoadHook { func run<O>(_ load: LoaderCall<O>) async throws -> O { try await load() } }"

        #expect(try messages(for: [hook]) == [""])
    }
}
