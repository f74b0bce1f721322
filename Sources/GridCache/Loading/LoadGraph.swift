private import GridCollections

/// The loads that run on one member, in all namespaces; with the keys that they wait for, they form a wait-for graph.
final class LoadGraph: Sendable {
    private let loads = Locked<[[UInt8]: [LoadScope]]>([:])

    var loadCount: Int { loads.withLock { Set($0.values.joined().map(ObjectIdentifier.init)).count } }

    func add(_ load: LoadScope) {
        loads.withLock { for key in load.keys { $0[key, default: []].append(load) } }
    }

    func remove(_ load: LoadScope) {
        loads.withLock { loads in
            for key in load.keys {
                let others = loads[key]?.filter { $0 !== load } ?? []
                loads[key] = others.isEmpty ? nil : others
            }
        }
    }

    /// One of `keys` whose load is `target`, or waits for it through other loads.
    ///
    /// - Complexity: each load is visited once.
    func key(among keys: [[UInt8]], leadingTo target: LoadScope) -> [UInt8]? {
        loads.withLock { loads in
            var visited: Set<ObjectIdentifier> = []
            return keys.first { key in
                var pending = loads[key] ?? []
                while let load = pending.popLast() {
                    if load === target { return true }
                    guard visited.insert(ObjectIdentifier(load)).inserted else { continue }
                    pending += load.awaitedKeys.flatMap { loads[$0] ?? [] }
                }
                return false
            }
        }
    }
}
