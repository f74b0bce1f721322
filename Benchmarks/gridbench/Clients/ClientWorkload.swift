import GridSimulatedCluster
import GridSimulator

/// Chooses what clients ask for, one request after the other.
///
/// Source: Cooper and others, "Benchmarking Cloud Serving Systems with YCSB" (SoCC 2010), for the mixtures.
struct ClientWorkload {
    enum Kind {
        /// One operation on keys that are all equally popular.
        case uniform(ClientOperation)
        case ycsb(Mixture)

        var name: String {
            switch self {
            case .uniform(let operation): operation.rawValue
            case .ycsb(let mixture): mixture.rawValue
            }
        }
    }

    enum Mixture: String, CaseIterable {
        case updateHeavy = "YCSB A"
        case readMostly = "YCSB B"
        case readOnly = "YCSB C"
        case readLatest = "YCSB D"
        case readAndModify = "YCSB F"
    }

    let keyCount: Int
    private lazy var popularity = ZipfTable(count: keyCount, skewPartsPerMillion: 990_000)
    private var chance: RandomStream
    /// The key that was written last in workload D; it goes round the same keys, so that every read is a hit.
    private var latest = 0
    /// The key that was read to be written next.
    private var modified: Int?

    init(keyCount: Int, seed: UInt64 = 1) {
        self.keyCount = keyCount
        chance = KeyedRandom(seed: seed).stream(.request)
    }

    mutating func next(of kind: Kind) -> (key: Int, operation: ClientOperation) {
        switch kind {
        case .uniform(let operation): (chance.next(below: keyCount), operation)
        case .ycsb(let mixture): next(of: mixture)
        }
    }

    private mutating func next(of mixture: Mixture) -> (key: Int, operation: ClientOperation) {
        if let key = modified.take(), mixture == .readAndModify { return (key, .set) }
        let key = popularity.draw(&chance)
        let roll = chance.next(below: 100)
        switch mixture {
        case .readOnly: return (key, .get)
        case .updateHeavy: return (key, roll < 50 ? .set : .get)
        case .readMostly: return (key, roll < 5 ? .set : .get)
        case .readLatest:
            guard roll < 5 else { return ((latest + keyCount - key) % keyCount, .get) }
            latest = (latest + 1) % keyCount
            return (latest, .set)
        case .readAndModify:
            if roll < 50 { modified = key }
            return (key, .get)
        }
    }
}
