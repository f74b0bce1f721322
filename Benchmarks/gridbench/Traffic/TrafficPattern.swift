/// One kind of traffic that applications send, as the requests of some workers.
struct TrafficPattern: Sendable {
    typealias Command = [String]

    /// Which node of a cluster a worker talks to; the workers of the peer all talk to its primary.
    enum Entry {
        /// The workers take the nodes in turn.
        case spread
        case first
        case primary(of: String)
        case other(thanPrimaryOf: String)
    }

    let name: String
    /// What the figures are given for, and how many of those a request has.
    let unit: (name: String, count: Int)
    var entry = Entry.spread
    var workerCount = 1
    /// How many requests a worker makes at most.
    var requestLimit = 1_000_000
    /// Runs before the measurement.
    var setUp: @Sendable () -> [Command] = { [] }
    /// Runs before the measurement on a connection of its own, and not at the peer.
    var nodeSetUp: [Command] = []
    /// What one more client sends every 50 ms meanwhile, by its number.
    var background: (@Sendable (Int) -> Command)?
    /// The pipelines of a request, each of which is sent when the one before is answered.
    let request: @Sendable (_ worker: Int, _ number: Int) -> [[Command]]
}

extension TrafficPattern {
    /// Local writes come last, because they might affect what follows.
    static let all =
        oneKey + TaggedEntries.patterns + manyKeys + [
            bloomFilter("setbit-6kB", bitCount: 48_000), bloomFilter("setbit-6MB", bitCount: 48_000_000),
            sets("set"),
            sets(
                "set-after-local",
                after: [["CONCERN.SET", "local"]] + (0..<10).map { ["SET", "local:\($0)", "1"] }),
        ]

    /// Pipelines of 1,000 `SADD`s fill one set after the other with 20,000 members.
    private static let oneKey = [
        ("sadd-at-primary", Entry.primary(of: "one")), ("sadd-elsewhere", .other(thanPrimaryOf: "one")),
    ].map { name, entry in
        TrafficPattern(name: name, unit: ("command", 1_000), entry: entry) { _, number in
            [(0..<1_000).map { ["SADD", "{one}:\(name):\(number / 20)", "\(number * 1_000 + $0)"] }]
        }
    }

    /// A spam filter counts the 1,000 tokens of a message in a hash each; the script does not declare those keys.
    private static let manyKeys = [
        tokens("keys-pipeline") { $0.map { ["HINCRBY", $0, "S", "1"] } },
        tokens("keys-transaction") { [["MULTI"]] + $0.map { ["HINCRBY", $0, "S", "1"] } + [["EXEC"]] },
        tokens("keys-script") {
            [["EVAL", "for i = 1, #ARGV do redis.call('HINCRBY', ARGV[i], 'S', 1) end", "0"] + $0]
        },
    ]

    /// All messages share a fifth of their tokens.
    private static func tokens(_ name: String, _ commands: @escaping @Sendable ([String]) -> [Command])
        -> Self
    {
        TrafficPattern(name: name, unit: ("key", 1_000), requestLimit: 500) { _, number in
            [commands((0..<1_000).map { "\(name):\($0 < 200 ? 0 : number):\($0)" })]
        }
    }

    /// Each addition is a script that checks the filter's size and sets seven bits.
    private static func bloomFilter(_ name: String, bitCount: Int) -> Self {
        let script = """
            assert(redis.call('HGET', KEYS[1], 'size') == ARGV[1], 'the size has changed')
            local new = 0
            for i = 2, #ARGV do new = math.max(new, 1 - redis.call('SETBIT', KEYS[2], ARGV[i], 1)) end
            return new
            """
        let settings = "{\(name)}:settings"
        return TrafficPattern(
            name: name, unit: ("script", 1), entry: .primary(of: name),
            setUp: {
                [["HSET", settings, "size", "\(bitCount)"], ["SETBIT", name, "\(bitCount - 1)", "1"]]
            },
            request: { _, number in
                let bits = (0..<7).map { "\((number * 7 + $0) * 2_654_435_761 % bitCount)" }
                return [[["EVAL", script, "2", settings, name, "\(bitCount)"] + bits]]
            })
    }

    /// Pipelines of 16 `SET`s of 100 bytes through one node, over 100,000 keys.
    private static func sets(_ name: String, after nodeSetUp: [Command] = []) -> Self {
        let (keyCount, value) = (100_000, String(repeating: "v", count: 100))
        return TrafficPattern(
            name: name, unit: ("command", 16), entry: .first, workerCount: 8,
            setUp: { (0..<keyCount).map { ["SET", "key:\($0)", value] } }, nodeSetUp: nodeSetUp,
            request: { worker, number in
                [(0..<16).map { ["SET", "key:\(((number * 8 + worker) * 16 + $0) % keyCount)", value] }]
            })
    }
}
