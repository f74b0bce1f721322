import GridIdentity
import GridNode
import GridSimulatedCluster
import GridStore
import GridVersioning

/// Makes every change of what the members hold of one key a line of the account.
final class KeyFollower {
    private var holdings: [Holding] = []
    private var loadedLine = ""

    /// The keys of the ``Loaders`` and then those of a ``CollectionWorkload`` are numbered after all others.
    func follow(_ key: Int, in world: World) {
        let workload = world.scenario.workload
        if let collections = workload.collections, key >= workload.firstCollectionKey {
            let name = collections.name(of: key - workload.firstCollectionKey)
            return follow(Array(name.utf8), named: name, in: world)
        }
        guard key < world.inspector.keyCount else {
            let loaded = key - world.inspector.keyCount
            return follow(Origin.bytes(of: loaded), named: "loaded-\(loaded)", in: world)
        }
        let latest = world.inspector.holdings(of: key, in: world)
        guard latest != holdings else { return }
        holdings = latest
        world.cluster.note(
            "key-\(key): " + latest.map { "\($0)\($0.isOwner ? " owner" : "")" }.joined(separator: ", "), .key
        )
    }

    private func follow(_ bytes: [UInt8], named name: String, in world: World) {
        let slot = KeySlot(of: bytes.span)
        let copies = world.members.compactMap(\.life).map { life in
            let held = life.replica.store.metadata(forKey: bytes.span, in: slot)
            let text = held.map { "\($0.version)\($0.isTombstone ? " (no value)" : "")" } ?? "nothing"
            return "\(life.id.name): \(text)\(life.replica.owns(slot) ? " owner" : "")"
        }
        let line = "\(name): " + copies.joined(separator: ", ")
        if exchange(&loadedLine, with: line) != line { world.cluster.note(line, .key) }
    }
}
