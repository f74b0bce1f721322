internal import GridReplication
internal import GridStore

/// A change that is computed from the current value, and repeated until nobody else has changed that in between.
struct EntryRevision {
    private static let maximumAttemptCount = 10_000

    let cache: GridCache
    let key: [UInt8]
    /// `nil` keeps the expiry of a value that is there.
    let expiry: Expiry?
    /// What applies to a new value otherwise.
    var standardExpiry = Expiry.standard
    /// For a new value; one that is there keeps its own.
    var label: EntryLabel?
    var concern: WriteConcern?

    /// Returns the new value; `nil` stands for none.
    func carryOut(_ transform: ([UInt8]?) async throws -> [UInt8]?) async throws -> [UInt8]? {
        var current = try await cache.fetch(.orderedRead(key: key))
        for _ in 0..<Self.maximumAttemptCount {
            let value = try await transform(current?.value)
            guard var update = update(from: current, to: value) else { return nil }
            update.reportsPrevious = true
            let result = try await cache.decide(update, concern)
            if result.isApplied { return value }
            current = result.previous
            try Task.checkCancellation()
        }
        throw GridCacheError.contended(attemptCount: Self.maximumAttemptCount)
    }

    private func update(from current: FoundEntry?, to value: [UInt8]?) -> EntryUpdate? {
        guard let value else {
            return current.map { EntryUpdate(key: key, condition: .ifVersion($0.version), value: .delete) }
        }
        if let current {
            return EntryUpdate(
                key: key, condition: .ifVersion(current.version), value: .store(value),
                expiry: expiry.map { cache.expiryChange($0, of: key) } ?? .keep)
        }
        let change = cache.expiryChange(expiry ?? standardExpiry, of: key)
        guard let label else {
            return EntryUpdate(key: key, condition: .ifAbsent, value: .store(value), expiry: change)
        }
        return EntryUpdate(key: key, condition: .ifAbsent, value: value, behind: label, expiry: change)
    }
}
