import GridReplication

/// Guesses the entry of a key that a script uses before it has been fetched.
///
/// Scripts find their keys in loops, and often fail or stop on an entry of the wrong form. So a key is taken to hold what a
/// *model* holds: a fetched key that the same command has just used, and whose name is the most similar. Without one it is absent.
struct KeyGuesses: Sendable {
    /// How many of the latest models are compared.
    private static var candidateCount: Int { 16 }

    private let keys: [[UInt8]]
    private let entries: [CacheAnswer]
    /// A hash of the name of the command in progress; `nil` outside a script.
    private var command: UInt64?
    private var models: [(command: UInt64, index: Int)] = []

    /// `entries` are those of the fetched `keys`.
    init(from keys: [[UInt8]], _ entries: [CacheAnswer]) { (self.keys, self.entries) = (keys, entries) }

    mutating func beginCommand(named name: Span<UInt8>) {
        var hash: UInt64 = 0
        for index in name.indices { hash = hash &* 31 &+ UInt64(name[index] | 0x20) }
        command = hash
    }

    /// Notes that the command in progress is the first to use the key at `index`.
    mutating func noteUse(ofKeyAt index: Int) {
        if let command, index < keys.count { models.append((command, index)) }
    }

    func entry(of key: [UInt8]) -> FoundEntry? {
        var best: (index: Int, likeness: Int)?
        for model in models.suffix(Self.candidateCount) where model.command == command {
            let likeness = Self.likeness(of: keys[model.index], to: key)
            if likeness >= best?.likeness ?? 0 { best = (model.index, likeness) }
        }
        return best.flatMap { entries[$0.index].entry }
    }

    /// How many bytes the names share at their beginnings and their ends.
    private static func likeness(of left: [UInt8], to right: [UInt8]) -> Int {
        let count = min(left.count, right.count)
        let head = (0..<count).first { left[$0] != right[$0] } ?? count
        let tail = (0..<count).first { left[left.count - 1 - $0] != right[right.count - 1 - $0] } ?? count
        return head + tail
    }
}
