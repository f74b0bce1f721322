private import GridCollections
package import GridReplication
package import GridStore
package import GridVersioning

/// The settings that clients have changed for the whole cluster; usable from any thread.
///
/// A member keeps and passes on those that it has no use for, too.
package final class ClientSettings: Sendable {
    private struct Entry {
        var setting: StampedSetting?
        var observer: (@Sendable (UInt64) -> Void)?
    }

    /// Indexed by the number of a name.
    private let entries = Locked(StampedSetting.Name.allCases.map { _ in Entry() })

    /// Has `store` follow the shared eviction policy.
    init(for store: ShardedStore) {
        observe(.evictionPolicy) { number in
            EvictionPolicy.allCases.first { $0.number == number }.map(store.setEvictionPolicy)
        }
    }

    /// `nil` unless a client has changed it.
    package subscript(name: StampedSetting.Name) -> StampedSetting? {
        entries.withLock { $0[Int(name.rawValue)].setting }
    }

    /// Calls `observer` with the present value, if any, and with each later one; it runs within a lock.
    package func observe(_ name: StampedSetting.Name, _ observer: @escaping @Sendable (UInt64) -> Void) {
        entries.withLock { entries in
            entries[Int(name.rawValue)].observer = observer
            if let known = entries[Int(name.rawValue)].setting { observer(known.value) }
        }
    }

    /// Replaces the known value, even if that was stamped by a clock which is ahead.
    @discardableResult
    package func change(_ name: StampedSetting.Name, to value: UInt64, at now: HybridTimestamp)
        -> StampedSetting
    {
        let known = min(self[name]?.stamp ?? 0, .max - 1)
        let setting = StampedSetting(name, stamp: max(now.packed, known + 1), value: value)
        adopt(setting)
        return setting
    }

    /// Takes a value, unless a later one is known.
    func adopt(_ setting: StampedSetting) {
        let index = Int(setting.name.rawValue)
        entries.withLock { entries in
            guard entries[index].setting.map({ $0 < setting }) ?? true else { return }
            entries[index].setting = setting
            entries[index].observer?(setting.value)
        }
    }
}

extension EvictionPolicy {
    /// Its value as a shared setting, which is part of the protocol.
    package var number: UInt64 {
        switch self {
        case .standard: 0
        case .allKeysLRU: 1
        case .allKeysLFU: 2
        case .allKeysRandom: 3
        case .volatileLRU: 4
        case .volatileLFU: 5
        case .volatileRandom: 6
        case .volatileTTL: 7
        case .noEviction: 8
        }
    }
}
