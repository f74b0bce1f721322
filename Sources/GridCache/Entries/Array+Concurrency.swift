private import GridCollections

extension Array where Element: Sendable {
    /// How many requests of one call are under way at a time.
    private static var concurrentCount: Int { 64 }

    /// Transforms several elements at a time, and returns the results in the order of the elements.
    ///
    /// After a failure it begins no further ones, waits for those that are under way, and throws the first.
    func concurrentMap<Output: Sendable, Failure: Error>(
        at cache: GridCache, _ transform: @escaping @Sendable (Element) async throws(Failure) -> Output
    ) async throws(Failure) -> [Output] {
        if count == 1 { return [try await transform(self[0])] }
        var outputs = [Output?](repeating: nil, count: count)
        var failure: Failure?
        await withTaskGroup(of: (Int, Result<Output, Failure>).self) { group in
            var waiting = enumerated().makeIterator()
            // Each request advances virtual time, so threads that race would make a run depend on more than its seed.
            var room = if case .system = cache.clock { Self.concurrentCount } else { 1 }
            while true {
                while room > 0, failure == nil, let (index, element) = waiting.next() {
                    room -= 1
                    group.addTask {
                        do throws(Failure) {
                            return (index, .success(try await transform(element)))
                        } catch {
                            return (index, .failure(error))
                        }
                    }
                }
                guard let (index, result) = await group.next() else { return }
                room += 1
                switch result {
                case .success(let output): outputs[index] = output
                case .failure(let error): failure = failure ?? error
                }
            }
        }
        if let failure { throw failure }
        return outputs.compactMap { $0 }
    }

    /// Writes several elements at a time; a cancellation says that nothing has changed only if that holds for all of them.
    func concurrentWrite<Failure: Error>(
        at cache: GridCache, _ write: @escaping @Sendable (Element) async throws(Failure) -> Void
    ) async throws(Failure) {
        let mayBeApplied = Locked(false)
        do throws(Failure) {
            _ = try await concurrentMap(at: cache) { (element) throws(Failure) in
                var isUnsent = false
                defer { if !isUnsent { mayBeApplied.withLock { $0 = true } } }
                do throws(Failure) {
                    try await write(element)
                } catch {
                    isUnsent = error as? GridCacheError == .cancelled(mayBeApplied: false)
                    throw error
                }
            }
        } catch {
            guard (error as? GridCacheError)?.isCancellation == true else { throw error }
            throw GridCacheError.cancelled(mayBeApplied: mayBeApplied.withLock { $0 }) as? Failure ?? error
        }
    }
}
