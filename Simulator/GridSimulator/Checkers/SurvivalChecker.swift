package import GridDeterminism
package import GridVersioning

/// Checks that acknowledged writes are not lost while a process lives that held them when they were acknowledged.
///
/// After a partition longer than half of `tombstone_grace`, one side may discard entries of that age. What all owners held must
/// survive even then, unless the run deletes keys; see the scenarios `long-absence` and `lonely-survivor`.
package struct SurvivalChecker {
    /// A write whose client was told that it is done.
    package struct AcknowledgedWrite: Sendable {
        package let operation: Int
        package let key: Int
        /// The version of the write, or at least one that it is greater than.
        package let floor: HybridTimestamp
        /// The exact version, when the observer saw it.
        package let version: Version?
        /// Who held it then, as indexes into the list of all lives.
        package let holders: [Int]
        /// Whether all owners were seen to hold it while the whole cluster was together.
        package fileprivate(set) var isShared = false

        package init(operation: Int, key: Int, floor: HybridTimestamp, version: Version?, holders: [Int]) {
            self.operation = operation
            self.key = key
            self.floor = floor
            self.version = version
            self.holders = holders
        }

        /// The same write, as it is held by `holders`.
        package func held(by holders: [Int]) -> AcknowledgedWrite {
            var write = AcknowledgedWrite(
                operation: operation, key: key, floor: floor, version: version, holders: holders)
            write.isShared = isShared
            return write
        }

        /// The stamp of the write, or at least one that is not later.
        package var stamp: HybridTimestamp { version?.timestamp ?? floor }

        /// Whether holding `held` is as good as holding the write.
        package func isCovered(by held: Version?) -> Bool {
            guard let held else { return false }
            if let version { return held >= version }
            return held.timestamp > floor
        }

        /// Whether so much time has passed since the write.
        func isOlder(than age: Duration, at wall: WallTime) -> Bool {
            stamp.wall + age <= wall
        }

        /// Whether whoever holds this write holds something as good as `earlier`.
        fileprivate func covers(_ earlier: AcknowledgedWrite) -> Bool {
            if let version { return earlier.isCovered(by: version) }
            return floor >= earlier.stamp
        }
    }

    /// The writes of each key that are still promised by somebody, in the order in which they were acknowledged.
    private var writes: [[AcknowledgedWrite]]

    package init(keyCount: Int) {
        writes = Array(repeating: [], count: keyCount)
    }

    /// Remembers a write, and that its holders owe nothing older any more.
    package mutating func acknowledge(_ write: AcknowledgedWrite) {
        writes[write.key] = writes[write.key].compactMap { earlier in
            guard write.covers(earlier) else { return earlier }
            let others = earlier.holders.filter { !write.holders.contains($0) }
            return others.isEmpty ? nil : earlier.held(by: others)
        }
        if !write.holders.isEmpty { writes[write.key].append(write) }
    }

    /// The owners of a key hold something: what they hold is theirs from now on, and may be lost with them.
    ///
    /// Whoever owned the key before has handed it over. It may still have a copy, but owes it to nobody. `isTogether`:
    /// whether no part of the cluster is cut off.
    package mutating func handoff(
        _ key: Int, to owners: [(life: Int, version: Version?)], isTogether: Bool
    ) {
        writes[key] = writes[key].map { write in
            guard owners.allSatisfy({ write.isCovered(by: $0.version) }) else { return write }
            var write = write.held(by: owners.map(\.life))
            write.isShared = write.isShared || isTogether
            return write
        }
    }

    /// A process has removed a key, because others own it or have what it gave up: they owe from now on what they hold of it.
    ///
    /// When none of them holds a write, the process still owes it, unless it `mayBeLost`.
    package mutating func release(
        _ key: Int, by life: Int, to others: [(life: Int, version: Version?)],
        mayBeLost: (AcknowledgedWrite) -> Bool
    ) {
        writes[key] = writes[key].compactMap { write in
            guard write.holders.contains(life) else { return write }
            let heirs = others.filter { write.isCovered(by: $0.version) }.map(\.life)
            guard !heirs.isEmpty || mayBeLost(write) else { return write }
            let holders = write.holders.filter { $0 != life && !heirs.contains($0) } + heirs
            return holders.isEmpty ? nil : write.held(by: holders)
        }
    }

    /// Forgets what was written to a key `gracePeriod` ago: a deletion that old may be forgotten by everybody.
    package mutating func forget(_ key: Int, after gracePeriod: Duration, at wall: WallTime) {
        writes[key].removeAll { $0.isOlder(than: gracePeriod, at: wall) }
    }

    /// Checks that every process that held an acknowledged write and still lives holds it or something newer.
    ///
    /// `versionOf`: what the life of that index holds of the key; `nil` for a life that is over. `isExcused`: whether it may have
    /// dropped that very write, because there was no room or the entry was gone; then it owes it no longer.
    package mutating func checkHolders(
        of key: Int, versionOf: (Int) -> Version??,
        isExcused: (AcknowledgedWrite, _ holder: Int, _ held: Version?) -> Bool
    ) -> String? {
        for (index, write) in writes[key].enumerated() {
            for holder in write.holders {
                guard let held = versionOf(holder), !write.isCovered(by: held) else { continue }
                guard isExcused(write, holder, held) else {
                    return
                        "key-\(key): \(Self.account(of: write)), but process \(holder), which held "
                        + "it, now holds "
                        + (held.map { "\($0)" } ?? "nothing")
                }
                writes[key][index] = writes[key][index].held(
                    by: writes[key][index].holders.filter { $0 != holder })
            }
        }
        return nil
    }

    /// Checks that every owner holds what was acknowledged and cannot have been lost.
    ///
    /// `mayBeGone`: whether a write may have been removed since, so that an owner need not have a value.
    package func checkOwners(
        _ owners: [Holding], of key: Int, isAlive: (Int) -> Bool, mayBeGone: (AcknowledgedWrite) -> Bool
    ) -> String? {
        for write in writes[key] {
            guard write.holders.contains(where: isAlive),
                let owner = owners.first(where: { !write.isCovered(by: $0.version) }),
                owner.isLive || !mayBeGone(write)
            else { continue }
            return "key-\(key): \(Self.account(of: write)), but the owner holds \(owner)"
        }
        return nil
    }

    private static func account(of write: AcknowledgedWrite) -> String {
        let version = write.version.map { "\($0)" } ?? "a version above \(write.floor)"
        return "operation \(write.operation) was acknowledged with \(version)"
    }
}
