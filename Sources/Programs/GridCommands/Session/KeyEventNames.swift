/// The keyspace events of a command that stores a whole key; they replace those of its single changes.
package struct KeyEventNames: Sendable {
    /// The event for the key that the command stores.
    let stored: String
    let kind: KeyEventSelection
    /// The event for a key that the command deletes.
    let deleted: String

    /// Returns `nil` for a command whose events follow from its individual changes.
    init?(command name: String) {
        switch name {
        case "rename", "renamenx": (stored, kind, deleted) = ("rename_to", .generic, "rename_from")
        case "move": (stored, kind, deleted) = ("move_to", .generic, "move_from")
        case "copy": (stored, kind, deleted) = ("copy_to", .generic, "del")
        case "restore", "restore-asking": (stored, kind, deleted) = ("restore", .generic, "del")
        case "sort": (stored, kind, deleted) = ("sortstore", .list, "del")
        case "sdiffstore", "sinterstore", "sunionstore": (stored, kind, deleted) = (name, .set, "del")
        case "zdiffstore", "zinterstore", "zrangestore", "zunionstore":
            (stored, kind, deleted) = (name, .sortedSet, "del")
        default: return nil
        }
    }
}
