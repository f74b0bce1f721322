internal import GridDeterminism
internal import GridNode
internal import GridReplication
internal import GridStore

/// A read-modify-write of one key, which is retried until no other writer has changed the key in between.
struct EntryRevision {
    /// The limit on attempts in a row that fail although the entry looks the same; conflicts with other writers have none.
    private static let maximumFutileCount = 10_000

    let cache: GridCache
    let key: [UInt8]
    /// The expiry of the new value; `nil` keeps that of the existing value.
    let expiry: Expiry?
    /// The expiry to use if `expiry` is `nil` and the key has no value.
    var standardExpiry = Expiry.standard
    /// The tags that the new value gets in addition to the existing ones.
    var tags: [TagID] = []
    var staleWindow = Duration.zero
    var concern: WriteConcern?
    /// How long each request may take.
    var timeout: Duration?
    /// Further tags for a key without a value.
    var firstTags: [TagID] = []

    private var limit: CallLimit { CallLimit(deadline: timeout.map { cache.now + $0 }) }

    /// Returns the new value; `nil` stands for none.
    func carryOut(_ transform: ([UInt8]?) async throws -> [UInt8]?) async throws -> [UInt8]? {
        cache.changeAttempts.noteChange(of: key)
        var current = try await cache.fetch(.orderedRead(key: key), within: limit)
        var futileCount = 0
        while futileCount < Self.maximumFutileCount {
            let (label, isInvalidated) = try label(
                replacing: current?.parsedLabel, adding: current == nil ? firstTags : [])
            let source = isInvalidated ? nil : current
            let value = try await transform(source?.value)
            var update = update(from: source, to: value, behind: label)
            update.condition = current.map { .ifVersion($0.version) } ?? .ifAbsent
            // A reported previous entry lacks its label, so an update with tags reads the entry again instead.
            update.reportsPrevious = tags.isEmpty
            let result = try await cache.decide(update, concern, within: limit)
            if result.isApplied { return value }
            if CallLimit.isCancelled { throw CancellationError() }
            let next =
                tags.isEmpty ? result.previous : try await cache.fetch(.orderedRead(key: key), within: limit)
            futileCount = next?.version == current?.version ? futileCount + 1 : 0
            current = next
        }
        throw GridCacheError.contended(attemptCount: Self.maximumFutileCount)
    }

    /// The label for the new value, or `nil` to keep the existing one; and whether the old value has been invalidated.
    private func label(replacing held: EntryLabel?, adding added: [TagID]) throws(GridCacheError) -> (
        EntryLabel?, isInvalidated: Bool
    ) {
        let tags = tags + added.filter { !self.tags.contains($0) }
        let kept = held?.tags ?? []
        let all = kept + tags.filter { !kept.contains($0) }
        guard all.count > kept.count else { return (nil, false) }
        guard all.count <= EntryLabel.maximumTagCount + 1 else {
            throw .invalidTags(
                "with those that it has, the value would have more than \(EntryLabel.maximumTagCount) tags")
        }
        let keeper = cache.replica.tags
        // An invalidation of a kept tag either arrives after the new basis and covers it, or is seen by the check below.
        var label = keeper.label(all, staleWindow: staleWindow, at: cache.wall)
        guard held.map(keeper.fences.covers) == true else { return (label, false) }
        label.tags = tags
        return (label, true)
    }

    private func update(from source: FoundEntry?, to value: [UInt8]?, behind label: EntryLabel?)
        -> EntryUpdate
    {
        guard let value else { return EntryUpdate(key: key, value: .delete) }
        let change =
            (expiry ?? (source == nil ? standardExpiry : nil)).map {
                cache.expiryChange($0, of: key, mayBeStale: label != nil)
            }
            ?? .keep
        guard let label else { return EntryUpdate(key: key, value: .store(value), expiry: change) }
        return EntryUpdate(key: key, value: value, behind: label, expiry: change)
    }
}
