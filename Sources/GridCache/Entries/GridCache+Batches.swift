internal import GridCollections
internal import GridNode
internal import GridStore

// Many keys in one call.
extension GridCache {
    /// How many keys of one call are asked for at the same time.
    private static let concurrentRequestCount = 64

    private typealias IndexedResult = (index: Int, result: Result<[UInt8]?, GridCacheError>)

    /// The values of many keys, in the order of the keys; `nil` where there is none.
    ///
    /// What this member owns is looked up together, which is several times faster than one by one. Other members are
    /// asked at the same time, and only for what this one cannot know.
    ///
    /// - Throws: ``GridCacheError`` when the owners of one of the keys cannot be asked.
    public func get(
        _ keys: [some CacheBytes], level: ReadLevel? = nil
    ) async throws(GridCacheError) -> [[UInt8]?] {
        let level = level ?? options.readLevel
        var values = [[UInt8]?](repeating: nil, count: keys.count)
        var rest = (level == .one ? readLocally(keys, into: &values) : Array(keys.indices))[...]
        while !rest.isEmpty {
            let part = rest.prefix(Self.concurrentRequestCount)
            rest = rest.dropFirst(part.count)
            let answers = await results(of: part.map { (index: $0, key: keys[$0]) }, level)
            for answer in answers { values[answer.index] = try answer.result.get() }
        }
        return values
    }

    /// Copies the values that this member has; returns the indices of the keys about which others have to be asked.
    @_specialize(where Key == String)
    @_specialize(where Key == [UInt8])
    private func readLocally<Key: CacheBytes>(_ keys: [Key], into values: inout [[UInt8]?]) -> [Int] {
        var rest: [Int] = []
        var fingerprints = InlineArray<16, KeyFingerprint>(repeating: .placeholder)
        for start in stride(from: 0, to: keys.count, by: fingerprints.count) {
            let indices = start..<min(start + fingerprints.count, keys.count)
            for index in indices {
                fingerprints[index - start] = keys[index].withCacheBytes { replica.store.fingerprint(of: $0) }
            }
            replica.store.prefetch(fingerprints.span.extracting(first: indices.count))
            for index in indices {
                let isKnown = keys[index].withCacheBytes { key in
                    visitLocalValue(forKey: key, fingerprints[index - start]) {
                        values[index] = [UInt8](copying: $0)
                    }
                }
                if !isKnown { rest.append(index) }
            }
        }
        return rest
    }

    /// Asks for some keys at the same time.
    private func results(
        of keys: [(index: Int, key: some CacheBytes)], _ level: ReadLevel
    ) async -> [IndexedResult] {
        await withTaskGroup(of: IndexedResult.self) { group in
            for (index, key) in keys {
                group.addTask {
                    do throws(GridCacheError) {
                        return (index, .success(try await self.fetchValue(of: key, level)))
                    } catch {
                        return (index, .failure(error))
                    }
                }
            }
            return await group.reduce(into: []) { results, result in results.append(result) }
        }
    }
}
