import GridIdentity
import GridLink
import GridReplication
import GridWire

/// Brings the shared selection of keyspace notifications to members that were cut off, have restarted or join later.
///
/// When membership gossip arrives on a connection, this node replies with the selection, unless it has sent it on it before.
struct SettingGossip: Sendable {
    private var told = ToldLinks<StampedSetting>()

    mutating func tell(_ setting: StampedSetting?, on link: LinkID, through links: inout LinkTable) {
        guard let setting, links.capabilities(of: link).contains(.sharedKeyEvents) else { return }
        told.tell(setting, kind: Node.MessageKind.keyEvents, on: link, through: &links) { $0.write(setting) }
    }
}
