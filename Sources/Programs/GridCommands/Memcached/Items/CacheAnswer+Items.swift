import GridReplication
import GridStore

extension [CacheAnswer] {
    /// The answers for a client of memcached, which misses a collection and cannot edit one.
    var asItems: [CacheAnswer] {
        get throws(CommandError) {
            try map { answer throws(CommandError) in
                switch answer {
                case .found(let entry) where entry.kind != nil: .missing
                case .updated(let result) where result.collection != nil: throw .wrongType
                // Only an edit looks at its key in a transaction, and it could never replace what it takes for absent.
                case .decided(let steps?) where steps.contains(where: { $0.holdsCollection }):
                    throw .wrongType
                case .decided(let steps?): .decided(try steps.asItems)
                case .found, .missing, .updated, .decided, .failed: answer
                }
            }
        }
    }
}

extension CacheAnswer {
    fileprivate var holdsCollection: Bool {
        if case .found(let entry) = self { entry.kind != nil } else { false }
    }
}
