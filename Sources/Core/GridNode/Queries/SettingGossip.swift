import GridIdentity
import GridLink
import GridReplication
import GridWire

/// Brings the ``ClientSettings`` to members that were cut off, have restarted or join later.
///
/// When membership gossip arrives on a connection, this node replies with each setting, unless it has sent it on it before.
struct SettingGossip: Sendable {
    /// Indexed by the number of a name.
    private var told = StampedSetting.Name.allCases.map { _ in ToldLinks<StampedSetting>() }

    mutating func tell(_ settings: ClientSettings, on link: LinkID, through links: inout LinkTable) {
        for name in StampedSetting.Name.allCases {
            guard let setting = settings[name], links.capabilities(of: link).contains(name.capability) else {
                continue
            }
            told[Int(name.rawValue)].tell(setting, kind: Node.MessageKind.setting, on: link, through: &links)
            {
                $0.write(setting)
            }
        }
    }
}
