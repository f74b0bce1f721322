import Testing

@testable import GridCommands

@Suite("ACL files as Redis saves them")
struct SavedACLTests {
    /// The commands that the default user with these rules may carry out.
    private func permitted(by rules: String, _ commands: String...) throws -> [String] {
        let users = try UserDirectory("user default on nopass \(rules)")
        let harness = SessionHarness(facilities: ClientFacilities(users: users))
        return commands.filter { !harness.command($0).hasPrefix("-NOPERM") }
    }

    @Test(
        "Rules about what only Redis has change nothing",
        arguments: [
            "sanitize-payload ~* &* +@all -debug",
            "skip-sanitize-payload ~* &* +@all -@stream -@geo -xinfo|groups",
            "~* &* alldbs +@all -config|rewrite -json.get -function|load",
            "ALLKEYS AllChannels +@ALL -SHUTDOWN",
        ])
    func foreignRules(rules: String) throws {
        let users = try UserDirectory("user default on nopass \(rules)")

        #expect(users.anonymousUser?.mayDoEverything == true)
    }

    @Test("A pattern for reading permits no write, and one for writing nothing that returns a value")
    func keyAccess() throws {
        #expect(
            try permitted(
                by: "%R~r* %W~w* %R~b* %W~b* +@all", "GET r", "SET r 1", "DEL r", "GET w", "SET w 1",
                "SET w 1 GET",
                "GETDEL w", "INCR w", "DEL w", "INCR b", "EVAL return·1 1 r")
                == ["GET r", "SET w 1", "DEL w", "INCR b"])
    }

    @Test("One selector has to cover the command and all its keys")
    func selectors() throws {
        #expect(
            try permitted(
                by: "~a +mget (~b resetchannels -@all +set +mget)", "MGET a", "MGET b", "MGET a b", "SET a 1",
                "SET b 1")
                == ["MGET a", "MGET b", "SET b 1"])
    }

    @Test("A command may be permitted for one first argument")
    func firstArgument() throws {
        #expect(try permitted(by: "+select|0", "SELECT 0", "SELECT 1") == ["SELECT 0"])
        #expect(try permitted(by: "+select|0 -select", "SELECT 0") == [])
    }

    @Test("Rules that take back earlier ones leave the user that ACL LIST shows")
    func description() throws {
        let line = "user a +@all reset on >x >y <x <y (+set) clearselectors %r~k -debug ( ~d +get )"

        #expect(
            try User(line[...]).description
                == "user a on %R~k resetchannels -@all -debug (~d resetchannels -@all +get)")
    }
}
