internal import GridReplication

extension CacheNamespace where Value: FixedWidthInteger {
    /// Adds `difference` to the value of `key`, which is 0 when there is none, and returns the sum.
    ///
    /// A value that is there keeps its tags and its expiry; `tags` and `expiry` are for a new one. For `Int` and `Int64` with the
    /// default codec and schema version it is one step at the key's primary; otherwise it retries on conflict, as `update` does.
    ///
    /// - Throws: ``GridCacheError/integerOverflow`` if the sum does not fit into `Value`, and what `update` throws. After a timeout
    ///   the number may have been added.
    @discardableResult
    public func increment(
        _ key: some CacheKey, by difference: Value = 1, tags: [String] = [], expiring expiry: Expiry? = nil
    ) async throws -> Value {
        let (name, tagIDs) = (name(of: key), try entries.tags(named: tags))
        if Value.isSigned, Value.bitWidth == 64,
            codec.decoder.rawValue == DecoderID(.decimal, of: Value.self).rawValue
        {
            let addition = EntryUpdate(
                key: name, condition: .ifPresent, value: .edit(.add(Int64(difference))), expiry: .keep)
            // An edit cannot give a new entry its label. The second round adds to a value that another caller has just made.
            for _ in 0..<2 {
                let outcome = try await entries.decide(addition).edit
                if case .number(let sum) = outcome { return Value(sum) }
                guard outcome == nil else { break }
                let first = try storing(difference, under: key, if: .ifAbsent, tags: tags, expiry)
                if try await entries.decide(first).isApplied { return difference }
            }
        }
        // The callers of this process take turns, or each would retry as often as there are others.
        let (queues, turn) = (entries.cache.lockQueues, Alarm())
        queues.add(turn, for: name)
        defer { queues.remove(turn, for: name) }
        while !queues.isFirst(turn, for: name), !Task.isCancelled { await turn.wait() }
        var revision = entries.revision(of: name, tags: [entries.tag], expiring: nil)
        (revision.standardExpiry, revision.firstTags) = (expiry ?? entries.expiry, tagIDs)
        let sum = try await revise(name, by: revision) { value in
            let (sum, overflows) = (value ?? 0).addingReportingOverflow(difference)
            guard !overflows else { throw GridCacheError.integerOverflow }
            return sum
        }
        return sum ?? difference
    }
}
