import GridIdentity
import GridNode
import GridStore
import GridVersioning

/// Makes every change of what the members hold of one key a line of the account.
final class KeyFollower {
    private var holdings: [Holding] = []
    private var loadedLine = ""

    /// The keys of the ``Loaders`` are numbered after all others.
    func follow(_ key: Int, in world: World) {
        guard key < world.inspector.keyCount else {
            return follow(loaded: key - world.inspector.keyCount, in: world)
        }
        let latest = world.inspector.holdings(of: key, in: world)
        guard latest != holdings else { return }
        holdings = latest
        world.note(
            "key-\(key): " + latest.map { "\($0)\($0.isOwner ? " owner" : "")" }.joined(separator: ", "), .key
        )
    }

    private func follow(loaded key: Int, in world: World) {
        let bytes = Origin.bytes(of: key)
        let slot = KeySlot(of: bytes.span)
        let copies = world.members.compactMap(\.life).map { life in
            let held = life.replica.store.metadata(forKey: bytes.span, in: slot)
            let text = held.map { "\($0.version)\($0.isTombstone ? " (no value)" : "")" } ?? "nothing"
            return "\(life.id.name): \(text)\(life.replica.owns(slot) ? " owner" : "")"
        }
        let line = "loaded-\(key): " + copies.joined(separator: ", ")
        if exchange(&loadedLine, with: line) != line { world.note(line, .key) }
    }
}
