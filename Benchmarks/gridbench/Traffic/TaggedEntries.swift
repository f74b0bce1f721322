/// The traffic of a shop's cache backend, which keeps a set of entry names for each tag, and a set of all tags.
enum TaggedEntries {
    static let patterns = [
        TrafficPattern(name: "save-transaction", unit: ("save", 1), workerCount: 6) { worker, number in
            let (name, tags) = ("\(worker):\(number)", tags(of: number, in: "first"))
            return [[["HGET", "entry:t\(name)", "tags"]], [["MULTI"]] + save("t\(name)", tags) + [["EXEC"]]]
        },
        TrafficPattern(name: "save-script", unit: ("save", 1), workerCount: 6) { worker, number in
            [[saveByScript("s\(worker):\(number)", tags(of: number, in: "second"))]]
        },
        TrafficPattern(
            name: "clear-tag-script", unit: ("2,000 entries", 1), requestLimit: clearedTags.count,
            setUp: { clearedTags.flatMap { tag in (0..<2_000).flatMap { save("\(tag):\($0)", [tag]) } } },
            background: { saveByScript("late:\($0)", clearedTags) },
            request: { _, number in [[["EVAL", clearScript, "1", clearedTags[number]]]] }),
    ]

    private static let clearedTags = (0..<5).map { "cleared-\($0)" }
    private static let content = String(repeating: "x", count: 500)

    /// Both scripts declare the names of tags, and derive the keys from them.
    private static let saveScript = """
        local before = redis.call('HGET', 'entry:' .. ARGV[1], 'tags')
        redis.call('HSET', 'entry:' .. ARGV[1], 'data', ARGV[2], 'tags', table.concat(KEYS, ','))
        redis.call('EXPIRE', 'entry:' .. ARGV[1], 86400)
        redis.call('SADD', 'tags', unpack(KEYS))
        for i = 1, #KEYS do redis.call('SADD', 'tagged:' .. KEYS[i], ARGV[1]) end
        return before or ''
        """
    private static let clearScript = """
        local names = redis.call('SUNION', 'tagged:' .. KEYS[1])
        for i = 1, #names do redis.call('UNLINK', 'entry:' .. names[i]) end
        redis.call('UNLINK', 'tagged:' .. KEYS[1])
        redis.call('SREM', 'tags', KEYS[1])
        return #names
        """

    /// All entries of a shop share three of their five tags.
    private static func tags(of number: Int, in shop: String) -> [String] {
        ["shop", "page", "product", "product-\(number % 500)", "category-\(number % 20)"].map {
            "\(shop)-\($0)"
        }
    }

    private static func save(_ name: String, _ tags: [String]) -> [TrafficPattern.Command] {
        let commands = [
            ["HSET", "entry:\(name)", "data", content, "tags", tags.joined(separator: ",")],
            ["EXPIRE", "entry:\(name)", "86400"], ["SADD", "tags"] + tags,
        ]
        return commands + tags.map { ["SADD", "tagged:\($0)", name] }
    }

    private static func saveByScript(_ name: String, _ tags: [String]) -> TrafficPattern.Command {
        ["EVAL", saveScript, "\(tags.count)"] + tags + [name, content]
    }
}
