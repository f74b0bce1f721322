import GridDeterminism
import Testing

@testable import GridCommands

@Suite("Users")
struct UserTests {
    private static let file = """
        # The app, and who looks after it.
        user app on >secret ~app:* &news* +@read +set +subscribe +publish +multi +exec +eval -@dangerous

        user root on #2bb80d537b1da3e38bd30361aa855686bde0eacd7162fef6a25fe97bf527a25b allkeys allchannels +@all
        user gone off >secret ~* +@all
        """

    private func harness(_ file: String = file) throws -> SessionHarness {
        SessionHarness(facilities: ClientFacilities(users: try UserDirectory(file)))
    }

    private let unauthenticated = "-NOAUTH Authentication required.\r\n"
    private let wrongPassword = "-WRONGPASS invalid username-password pair or user is disabled.\r\n"

    @Test("Who has not said who he is may only say so, or leave")
    func anonymous() throws {
        let harness = try harness()

        for command in ["PING", "GET app:1", "CONFIG GET save", "MULTI"] {
            #expect(harness.command(command) == unauthenticated, "\(command)")
        }
        #expect(harness.command("HELLO 3").hasPrefix("-NOAUTH HELLO must be called"))
        for command in [
            "AUTH secret", "AUTH app wrong", "AUTH gone secret", "AUTH nobody secret", "HELLO 2 AUTH app x",
        ] {
            #expect(harness.command(command) == wrongPassword, "\(command)")
        }
        #expect(harness.command("HELLO 3 AUTH app secret").hasPrefix("%7"))
        #expect(harness.command("GET app:1") == "_\r\n")
        #expect(harness.command("RESET") == "+RESET\r\n")
        #expect(harness.command("PING") == unauthenticated)
        #expect(harness.command("QUIT") == "+OK\r\n")
    }

    @Test(
        "Only a user who may write every key invalidates tags, also within a transaction",
        arguments: [
            ("~*", true), ("%W~*", true), ("~app:* (~* +@all)", true), ("%R~*", false), ("~app:*", false),
            ("%R~* ~app:*", false),
        ])
    func tags(keys: String, isPermitted: Bool) throws {
        let harness = try harness("user app on >secret \(keys) +@all")
        harness.command("AUTH app secret")
        harness.command("MULTI")

        let refusal = "-NOPERM No permissions to access a key\r\n"
        #expect(harness.command("TAG.INVALIDATE invoices") == (isPermitted ? "+QUEUED\r\n" : refusal))
        harness.command("DISCARD")
        if !isPermitted { #expect(harness.command("TAG.INVALIDATE invoices") == refusal) }
    }

    @Test("A user may use his commands on his keys and channels, also within transactions and scripts")
    func permissions() throws {
        let harness = try harness()
        harness.command("AUTH app secret")

        #expect(harness.command("SET app:1 x") == "+OK\r\n")
        #expect(
            harness.command("DEL app:1")
                == "-NOPERM User app has no permissions to run the 'del' command\r\n")
        #expect(
            harness.command("KEYS *") == "-NOPERM User app has no permissions to run the 'keys' command\r\n")
        #expect(
            harness.command("CONFIG GET save")
                == "-NOPERM User app has no permissions to run the 'config|get' command\r\n")
        let keyRefusal =
            "-NOPERM No permissions to access a key\r\n"
        #expect(harness.command("MGET app:1 other") == keyRefusal)
        #expect(harness.command("EVAL return·redis.call('get','other') 0").hasPrefix(keyRefusal.dropLast(2)))
        #expect(
            harness.command("PUBLISH olds x") == "-NOPERM No permissions to access a channel\r\n")
        #expect(harness.command("PUBLISH news1 x") == ":0\r\n")
        harness.command("MULTI")
        #expect(harness.command("GET other") == keyRefusal)
        #expect(harness.command("EXEC").hasPrefix("-EXECABORT"))
        #expect(harness.command("AUTH root secret") == "+OK\r\n")
        #expect(harness.command("DEL app:1 other") == ":1\r\n")
    }

    @Test("A pool that retries an outdated password delays nobody at its address")
    func stalePool() throws {
        let harness = try harness()
        for _ in 0..<50 { #expect(harness.command("AUTH app outdated") == wrongPassword) }

        #expect(harness.command("AUTH app secret") == "+OK\r\n")
    }

    @Test("After ten different wrong passwords every attempt waits, and a right one is then accepted")
    func guessing() throws {
        let harness = try harness()
        for number in 0..<10 { #expect(harness.command("AUTH app guess\(number)") == wrongPassword) }

        for number in 10..<20 {
            #expect(
                harness.command("HELLO 2 AUTH app guess\(number)") + harness.wait(.milliseconds(99)) == "")
            #expect(harness.wait(.milliseconds(1)) == wrongPassword)
        }
        // A success forgives nothing: it may be that of a neighbour.
        for _ in 0..<2 {
            #expect(harness.command("AUTH app secret") + harness.wait(.milliseconds(999)) == "")
            #expect(harness.wait(.milliseconds(1)) == "+OK\r\n")
        }
        #expect(harness.command("GET app:1") == "$-1\r\n")
        #expect(harness.wait(.seconds(58)) + harness.command("AUTH app secret") == "+OK\r\n")
    }

    @Test("Neither a pipeline nor a transaction gets more guesses through")
    func guessingInBulk() throws {
        let guesses = (0..<30).map { "AUTH app guess\($0)\r\n" }.joined()
        #expect(try harness().sendRaw(guesses) == String(repeating: wrongPassword, count: 10))

        let harness = try harness()
        harness.sendRaw("AUTH root secret\r\nMULTI\r\n" + guesses + "AUTH app secret\r\n")
        #expect(harness.command("EXEC").hasSuffix("authenticate outside of MULTI\r\n"))
    }

    @Test("New rules hold for an open connection, and new passwords from the next authentication on")
    func adoption() throws {
        let users = try UserDirectory("user a on >old ~* +@all")
        let harness = SessionHarness(facilities: ClientFacilities(users: users))
        harness.command("AUTH a old")
        users.adopt(try UserDirectory("user a on >new ~* +get"))
        let staysOpen = harness.session.followUsers()

        #expect(staysOpen && harness.command("GET k") == "$-1\r\n")
        #expect(harness.command("SET k v").hasPrefix("-NOPERM"))
        #expect(harness.command("AUTH a old") == wrongPassword)
        #expect(harness.command("AUTH a new") == "+OK\r\n")
    }

    @Test(
        "A connection ends when it has lost its user, or what it has asked for before",
        arguments: [
            ("PING", "user b on >p", false), ("PING", "user a off >p ~* &* +@all", false),
            ("PING", "user a on >q ~* +@all", true), ("SUBSCRIBE n", "user a on >p &m +@all", false),
            ("SUBSCRIBE n", "user a on >p &n +@all", true),
            ("PSUBSCRIBE n*", "user a on >p &n? +@all", false),
            ("MULTI", "user a on >p ~k +@all", false), ("MULTI", "user a on >q ~* &* +@all", true),
        ])
    func ending(command: String, file: String, expected: Bool) throws {
        let users = try UserDirectory("user a on >p ~* &* +@all")
        let harness = SessionHarness(facilities: ClientFacilities(users: users))
        for command in ["AUTH a p", command] { harness.command(command) }

        users.adopt(try UserDirectory(file))
        let staysOpen = harness.session.followUsers()

        #expect(staysOpen == expected)
    }

    @Test(
        "A pattern needs a rule of its own",
        arguments: [("room:?", true), ("room:*", false), ("room:1", false)])
    func patterns(pattern: String, isPermitted: Bool) throws {
        let harness = try harness("user default on nopass &room:? +@all")

        #expect(harness.command("PSUBSCRIBE \(pattern)").hasPrefix("-NOPERM") != isPermitted)
    }

    @Test("Before authentication a client may announce little, afterwards as much as ever")
    func announcements() throws {
        #expect(
            try harness().sendRaw("*11\r\n") == "-ERR Protocol error: unauthenticated multibulk length\r\n")
        #expect(
            try harness().sendRaw("*2\r\n$16385\r\n")
                == "-ERR Protocol error: unauthenticated bulk length\r\n")
        let harness = try harness()
        let long = String(repeating: "x", count: 20_000)
        let requests = SessionHarness.request("AUTH app secret") + SessionHarness.request("SET app:1 \(long)")
        #expect(harness.send(requests) == Array("+OK\r\n+OK\r\n".utf8))
    }

    @Test("ACL tells who there is, with digests in place of passwords")
    func descriptions() throws {
        let harness = try harness("user default on nopass ~* &* +@all\nuser a on >pw ~x:* +get")

        #expect(harness.command("ACL WHOAMI") == "$7\r\ndefault\r\n")
        #expect(harness.command("ACL USERS") == "*2\r\n$1\r\na\r\n$7\r\ndefault\r\n")
        let digest = "30c952fab122c3f9759f02a6d95c3758b246b4fee239957b2d4fee46e26170c4"
        let line = "user a on #\(digest) ~x:* resetchannels -@all +get"
        #expect(
            harness.command("ACL LIST")
                == "*2\r\n$\(line.utf8.count)\r\n\(line)\r\n$34\r\nuser default on nopass ~* &* +@all\r\n")
        #expect(
            harness.command("ACL GETUSER default")
                == "*12\r\n$5\r\nflags\r\n*2\r\n$2\r\non\r\n$6\r\nnopass\r\n$9\r\npasswords\r\n*0\r\n$8\r\ncommands\r\n$5\r\n+@all\r\n"
                + "$4\r\nkeys\r\n$2\r\n~*\r\n$8\r\nchannels\r\n$2\r\n&*\r\n$9\r\nselectors\r\n*0\r\n")
        #expect(harness.command("ACL GETUSER nobody") == "$-1\r\n")
        #expect(harness.command("ACL CAT nope") == "-ERR Unknown category 'nope'\r\n")
        #expect(harness.command("ACL CAT transaction").contains("$5\r\nmulti\r\n"))
    }

    @Test(
        "A line that makes no user is named with its number",
        arguments: [
            ("user a on\n\nnobody", 3, UserProblem.notAUser), ("user", 1, .notAUser),
            ("# x\nuser a +nosuch", 2, .unknownRule("+nosuch")), ("user a %X~x", 1, .unknownRule("%X~x")),
            ("user a -flushal", 1, .unknownRule("-flushal")), ("user a (~x +get", 1, .openSelector),
            ("user a (>x)", 1, .unknownRule(">x")), ("user a +config|sett", 1, .unknownRule("+config|sett")),
            ("user a #12", 1, .unknownRule("#12")), ("user a on\ruser a off", 2, .repeated("a")),
        ])
    func problems(file: String, line: Int, reason: UserProblem) {
        // A word that is no rule may be a password without its sign.
        #expect(!"\(UserProblem.unknownRule("Planted"))".contains("Planted"))
        #expect(throws: UserDirectory.Problem(line: line, reason: reason)) { try UserDirectory(file) }
    }

    @Test("Who sends command after command without saying who he is gets 64 errors, and is closed")
    func anonymousFlood() throws {
        let harness = try harness()

        let answer = harness.sendRaw(String(repeating: "PING\r\n", count: 10_000))

        #expect(answer == String(repeating: unauthenticated, count: 64))
        #expect(harness.isClosed)
    }
}
