import Foundation
import GridCommandLine
import GridDeterminism
import GridIdentity
import GridTLS
import Testing

@testable import gridctl

@Suite("Commands of gridctl")
struct CommandTests {
    private let folder = FileManager.default.temporaryDirectory.appendingPathComponent(UUID().uuidString).path
    private let now = WallTime(milliseconds: UInt64(Date().timeIntervalSince1970 * 1_000))

    private func run(_ arguments: String...) throws -> String {
        try Command(arguments, at: now).run().text
    }

    @Test("Two commands make credentials that a node takes, and a third one lists them")
    func certificates() throws {
        let parent = folder
        let folder = "\(parent)/tls"
        defer { try? FileManager.default.removeItem(atPath: parent) }
        _ = try run("pki", "init", "--directory", folder, "--cluster", "my grid")
        let text = try run("pki", "issue", "--directory", folder, "--cluster", "my grid", "--node", "web-1")
        let listing = try run("pki", "show", "--directory", folder)

        let cluster = try #require(ClusterName("my grid"))
        let member = MemberURI(cluster: cluster, nodeName: "web-1")
        _ = try TLSCredentials(CertificateFolder(folder).credentials(of: "web-1"), for: member)
        #expect(text.contains("    certificate_file: \(folder)/web-1.pem\n"))
        let lines = listing.split(separator: "\n")
        #expect(lines.map { $0.split(separator: " ")[0] } == ["ca.pem", "web-1.pem"])
        #expect(lines.map { $0.split(separator: " ").last } == ["authority", "gridcache://my%20grid/web-1"])
    }

    @Test("An authority is not replaced, and without one nothing is issued")
    func authority() throws {
        defer { try? FileManager.default.removeItem(atPath: folder) }
        #expect(throws: CommandProblem.self) {
            try run("pki", "issue", "--directory", folder, "--cluster", "c", "--node", "n")
        }
        _ = try run("pki", "init", "--directory", folder, "--cluster", "c")
        let key = try String(contentsOfFile: "\(folder)/ca.key", encoding: .utf8)

        #expect(throws: CommandProblem.self) {
            try run("pki", "init", "--directory", folder, "--cluster", "c")
        }
        #expect(try String(contentsOfFile: "\(folder)/ca.key", encoding: .utf8) == key)
        let mode = try FileManager.default.attributesOfItem(atPath: "\(folder)/ca.key")[.posixPermissions]
        #expect(mode as? Int == 0o600)
    }

    @Test(
        "Options stand before or behind the command, with a blank or an equals sign, and an address may end with a slash",
        arguments: [
            ["key", "explain", "a=b", "--address", "http://h:1", "-o", "json"],
            ["key", "explain", "a=b", "--address=h:1", "-o", "json"],
            ["--address", "h:1/", "-o", "json", "key", "explain", "a=b"],
            ["key", "--address=http://h:1/", "explain", "-o", "json", "a=b"],
        ])
    func options(arguments: [String]) throws {
        let understood = try Command(arguments, at: now).arguments

        let command = try NodeCommand(understood)
        #expect(understood.operand == "a=b")
        #expect(command.client.address == "http://h:1")
        #expect(command.wantsJSON)
    }

    @Test("Behind two dashes everything is a word, so that a key may begin with one")
    func dashes() throws {
        let arguments = ["key", "explain", "--database", "1", "--", "--key"]

        #expect(try Command(arguments, at: now).arguments.operand == "--key")
    }

    @Test("Help is about the command that it is asked for, and about all without one")
    func help() throws {
        let (all, ring) = (try run(), try run("help", "ring"))

        #expect(try run("--help") == all)
        #expect(try run("help", "nothing") == all)
        #expect(ring.hasPrefix("Usage: gridctl ring ") && !ring.contains("gridctl members"))
        #expect(try run("ring", "--help") == ring)
        #expect(try run("pki", "issue", "-h").hasPrefix("Usage: gridctl pki issue "))
        #expect(try run("help", "pki").contains("gridctl pki show "))
        #expect(try run("--version").hasPrefix("gridctl "))
    }

    private static let choices =
        "commands: init, status, doctor, members, ring, stats, hotkeys, key, top, watch, record, bench, safe-to-stop, drain, resume, leave, "
        + "forget, invalidate, clear, import, log-level, snapshot, pki, completion, manual, help, version"

    @Test(
        "Wrong arguments are named",
        arguments: [
            (["--address", "h:1"], "missing command; \(choices)"),
            (["frob"], "unknown command 'frob'; \(choices)"),
            (["key"], "'key' must be followed by explain, not ''"),
            (["key", "explain"], "missing argument KEY"),
            (["key", "explain", "--address", "h:1"], "missing argument KEY"),
            (["key", "explain", ""], "missing argument KEY"),
            (["status", "now"], "unexpected argument 'now'"),
            (["status", "-o", "xml"], "-o takes table or json, not 'xml'"),
            (["top", "--interval", "0"], "--interval must be an integer from 1 to 3600, not '0'"),
            (["completion", "csh"], "'completion' takes bash, zsh or fish, not 'csh'"),
            (["pki"], "'pki' must be followed by init, issue or show, not ''"),
            (["init", "a", "--reads", "zone"], "--reads must be primary or local"),
            (["pki", "init", "--directory", "d"], "--cluster is required"),
            (["pki", "init", "--directory"], "--directory requires a value"),
            (
                ["pki", "show", "--directory", "d", "--node", "n"],
                "unknown option '--node'; options: --directory"
            ),
            (["pki", "show", "--directory", "d", "--directory", "e"], "--directory is repeated"),
            (
                ["pki", "init", "--directory", "d", "--cluster", "c", "--days", "0"],
                "--days must be an integer from 1 to 36500, not '0'"
            ),
        ])
    func misuse(arguments: [String], message: String) {
        #expect(throws: CommandProblem.misuse(message)) { try Command(arguments, at: now).run() }
    }
}
