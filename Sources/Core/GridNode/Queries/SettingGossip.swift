import GridIdentity
import GridLink
import GridReplication
import GridWire

/// Brings the shared selection of keyspace notifications to members that were cut off, have restarted or join later.
///
/// Whenever membership gossip comes in on a connection, its sender is told, unless the selection went over that connection before.
struct SettingGossip: Sendable {
    /// By the place of a connection: what was sent on it.
    private var told: [(link: LinkID, setting: StampedSetting)?] = []

    mutating func tell(_ setting: StampedSetting?, on link: LinkID, through links: inout LinkTable) {
        guard let setting, links.capabilities(of: link).contains(.sharedKeyEvents) else { return }
        if told.count <= link.place { told += Array(repeating: nil, count: link.place + 1 - told.count) }
        guard told[link.place].map({ $0 != (link, setting) }) ?? true else { return }
        if links.answer(kind: Node.MessageKind.keyEvents, on: link, { $0.write(setting) }) {
            told[link.place] = (link, setting)
        }
    }
}
