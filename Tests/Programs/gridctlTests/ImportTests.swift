import GridCommandLine
import GridDeterminism
import GridHTTPClient
import Testing

@testable import gridctl

@Suite("gridctl import")
struct ImportTests {
    @Test(
        "A URL gives the address, the user and the password",
        arguments: [
            ("redis://cache", "cache:6379", "", ""),
            ("valkey://:p%40ss@cache:7000/", "cache:7000", "", "p@ss"),
            ("redis://secret@10.0.0.1", "10.0.0.1:6379", "", "secret"),
            ("REDIS://app:a/b:c@d@[::1]:1", "[::1]:1", "app", "a/b:c@d"),
        ])
    func url(url: String, address: String, user: String, password: String) throws {
        let endpoint = try RedisEndpoint(url: url, of: "SOURCE")

        #expect(endpoint.address == address)
        #expect(endpoint.user ?? [] == Array(user.utf8))
        #expect(endpoint.password ?? [] == Array(password.utf8))
        #expect(endpoint.encryption == nil && endpoint.database == nil)
    }

    @Test(
        "Invalid arguments are misuse, and their message never shows the password",
        arguments: [
            ["http://u:sesame@a"], ["redis://u:sesame@"], ["redis://u:sesame@a:99999"],
            ["redis://u:sesame@a/x"],
            ["redis://u:sesame%@a"], ["redis://u:sesame@a?db=1"], ["redis://u:sesame@localhost"],
            ["redis://u:sesame@a", "--source-ca-file", "ca.pem"], ["a.rdb", "--rate", "0"],
            ["a.rdb", "--key-file", "k"], ["a.rdb", "--target", "a:b"],
            ["a.rdb", "--max-value-size", "1GiB"],
        ])
    func misuse(arguments: [String]) throws {
        let command = try Command(["import"] + arguments, at: WallTime(milliseconds: 0))

        let problem = #expect(throws: CommandProblem.self) { _ = try ImportCommand(command.arguments) }

        #expect(problem?.isMisuse == true)
        #expect(problem?.message.contains("sesame") == false)
    }

    @Test("The summary counts everything, names a few keys, and stays text")
    func summary() {
        var summary = ImportSummary()
        summary.importedCount = 3
        summary.note(.unsupportedType, .init(name: [0xFF, 0x1B, 0x22, 0x61], database: 2, detail: "stream"))
        summary.note(.expired)

        #expect(
            summary.text(after: .milliseconds(1_250)) == #"""
                Imported 3 keys in 1.2 s; skipped 2.
                  Skipped 1 expired or deleted
                  Skipped 1 of a type that GridCache does not have
                    "\xff\x1b\"a" (database 2, stream)
                """#)
        #expect(summary.json(after: .zero).contains(#"{"name_percent_encoded": "%FF%1B%22a", "database": 2"#))
        #expect(summary.isComplete && !summary.hasEveryKey)

        for _ in 0..<1_000 { summary.note(.refused, .init(name: [0x6B])) }
        #expect(summary.text(after: .zero).hasSuffix("    \"k\"\n    and 990 more"))
        #expect(summary.json(after: .zero).split(separator: #""name": "k""#).count == 101)
        #expect(!summary.isComplete)
    }

    @Test(
        "Progress is a share of an estimate, and never above all",
        arguments: [
            (50, 200, "[#---] 25% 50 of 200 keys, 25/s"), (300, 200, "[####] 100% 300 of 300 keys, 150/s"),
            (50, nil, "50 keys, 25/s"),
        ])
    func progress(count: Int, total: Int?, line: String) {
        #expect(ImportProgress.line(count, of: total, "keys", after: .seconds(2), barWidth: 4) == line)
    }
}
