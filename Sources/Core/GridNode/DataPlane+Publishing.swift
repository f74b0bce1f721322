import GridCollections
package import GridDeterminism
import GridIdentity
import GridLink
package import GridReplication
import GridWire

/// Messages to channels: each goes to every other member once, and is lost where it cannot be delivered now.
extension DataPlane {
    /// Sends a message to all other members; those who listen here are not this node's concern.
    package mutating func publish(
        _ message: ChannelMessage, at now: Moment, into effects: inout DataPlaneEffects
    ) {
        let ownership = replica.ownership
        for index in ownership.addresses.indices where index != ownership.localIndex.map(Int.init) {
            rpc.tell(ownership.addresses[index], kind: DataKind.publish, at: now, into: &effects) {
                $0.write(message)
            }
        }
        links.flush(into: &effects.links)
    }
}
