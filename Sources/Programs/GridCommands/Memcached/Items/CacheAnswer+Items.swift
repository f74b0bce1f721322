import GridReplication
import GridStore

extension [CacheAnswer] {
    /// The answers as a memcached client sees them: reading a collection is a miss, and editing one is an error.
    var asItems: [CacheAnswer] {
        get throws(CommandError) {
            try map { answer throws(CommandError) in
                switch answer {
                case .found(let entry) where entry.kind != nil: .missing
                case .updated(let result) where result.collection != nil: throw .wrongType
                case .found, .missing, .updated, .decided, .failed: answer
                }
            }
        }
    }
}
