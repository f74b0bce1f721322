import GridNode
import GridReplication

/// The keys that an ``OptimisticTransaction`` reads, and how much of each; it grows as runs find further keys.
struct ReadPlan: Sendable {
    /// The keys of which copies are needed, as far as they are known.
    private(set) var keys: [[UInt8]]
    /// The declared keys of a script that were left out of ``keys``, because its first run finds out which keys it uses.
    private var deferredKeys: [[UInt8]]?
    /// How many of the first keys are read whole; under the others, a long string is read as an outline at first.
    private var wholeKeyCount: Int
    /// How many runs in a row have each found only a few keys.
    private var slowRunCount = 0

    init(of keys: [[UInt8]], wholeKeyCount: Int) {
        var named = Set<[UInt8]>()
        // Scripts are also given prefixes as keys, which may be empty; a command that uses such a key is refused.
        let isPlain = keys.count == 1 && Replica.isValid(keyByteCount: keys[0].count)
        self.keys =
            isPlain
            ? keys : keys.filter { Replica.isValid(keyByteCount: $0.count) && named.insert($0).inserted }
        self.wholeKeyCount = wholeKeyCount
    }

    var hasDeferredKeys: Bool { deferredKeys != nil }

    /// Whether a long string under some key is read as an outline.
    var readsOutlines: Bool { wholeKeyCount < keys.count }

    /// Whether the next run guesses entries from models; see ``KeyGuesses``.
    ///
    /// A script that follows links from key to key finds one in each run, and a model only sends it in circles. So the attempts back off.
    var usesModels: Bool { slowRunCount < 4 || slowRunCount.nonzeroBitCount == 1 }

    /// Reads nothing before the first run.
    mutating func deferKeys() { (deferredKeys, keys) = (keys, []) }

    mutating func readWholeValues() { wholeKeyCount = .max }

    /// Adds the keys that a run has lacked.
    mutating func add(_ missingKeys: [[UInt8]]) {
        let isFirstRun = keys.isEmpty
        keys += missingKeys
        slowRunCount = missingKeys.count <= 4 ? slowRunCount + 1 : 0
        // The first run has missed keys, so fetch all that the script may need.
        guard !isFirstRun, let deferred = deferredKeys, !deferred.isEmpty else { return }
        let known = Set(keys)
        (keys, deferredKeys) = (keys + deferred.filter { !known.contains($0) }, [])
    }

    /// A read of each key.
    var steps: [SlotTransaction.Step] {
        keys.indices.map {
            .read(key: keys[$0], extent: $0 >= wholeKeyCount ? .brief : .whole)
        }
    }
}
