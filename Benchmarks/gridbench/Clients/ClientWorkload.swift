import GridSimulator

/// Chooses what clients ask for, one request after the other.
///
/// Source: Cooper and others, "Benchmarking Cloud Serving Systems with YCSB" (SoCC 2010), for the mixtures.
struct ClientWorkload {
    enum Kind: String, CaseIterable {
        case write = "SET"
        case read = "GET"
        case updateHeavy = "YCSB A"
        case readMostly = "YCSB B"
        case readOnly = "YCSB C"
        case readLatest = "YCSB D"
        case readAndModify = "YCSB F"

        /// Those in which all keys are equally popular.
        static let uniform: [Kind] = [.write, .read]
    }

    let keyCount: Int
    private let popularity: ZipfTable
    private var chance = KeyedRandom(seed: 1).stream(.request)
    /// The key that was written last in workload D; it goes round the same keys, so that every read is a hit.
    private var latest = 0
    /// The key that was read to be written next.
    private var modified: Int?

    init(keyCount: Int) {
        self.keyCount = keyCount
        popularity = ZipfTable(count: keyCount, skewPartsPerMillion: 990_000)
    }

    mutating func next(of kind: Kind) -> (key: Int, isWrite: Bool) {
        if let key = modified.take(), kind == .readAndModify { return (key, true) }
        let key = Kind.uniform.contains(kind) ? chance.next(below: keyCount) : popularity.draw(&chance)
        let roll = chance.next(below: 100)
        switch kind {
        case .write, .read, .readOnly: return (key, kind == .write)
        case .updateHeavy: return (key, roll < 50)
        case .readMostly: return (key, roll < 5)
        case .readLatest:
            guard roll < 5 else { return ((latest + keyCount - key) % keyCount, false) }
            latest = (latest + 1) % keyCount
            return (latest, true)
        case .readAndModify:
            if roll < 50 { modified = key }
            return (key, false)
        }
    }
}
