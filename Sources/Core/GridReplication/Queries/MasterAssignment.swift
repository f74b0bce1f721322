private import GridDeterminism
package import GridIdentity
import GridWire

/// Which master the Sentinels have named to a client host.
///
/// On the wire it is the host as text; the master's key in 64 bits; a byte that is 1 for the plain port; the generation and the idle
/// seconds as variable integers; a count; and the key of each former master in 64 bits.
package struct MasterAssignment: Hashable, Sendable {
    /// A port of a node, which stays the same when the node restarts under its name.
    package struct Master: Hashable, Sendable {
        /// See ``MasterAssignment/key(of:)``.
        package let key: UInt64
        /// Whether it is the port that plain clients use too, and not the node's data port for Sentinel clients.
        package let isPlainPort: Bool

        package init(key: UInt64, isPlainPort: Bool) { (self.key, self.isPlainPort) = (key, isPlainPort) }
    }

    package static let maximumCount = 8_192
    package static let maximumFormerCount = 16
    /// The limit on the generation and on the idle seconds.
    package static let maximumNumber = Int(UInt32.max)

    package let host: String
    package var master: Master
    /// It rises with each move, so that no clock decides which assignment is the later one.
    package var generation = 1
    /// How long ago a node has last seen the host.
    package var idleSeconds = 0
    /// The keys of the nodes from whose plain port the host was moved, oldest first.
    package var formerMasters: [UInt64] = []

    package init(host: String, master: Master) { (self.host, self.master) = (host, master) }

    /// A hash of the node's name, which keeps an assignment small however long the names are.
    package static func key(of node: NodeID) -> UInt64 {
        var hash = StableHash()
        hash.combine(node.name)
        return hash.value
    }
}

extension WireWriter {
    mutating func write(_ assignment: MasterAssignment) {
        writeText(assignment.host)
        write(assignment.master.key)
        write(UInt8(assignment.master.isPlainPort ? 1 : 0))
        writeCount(assignment.generation)
        writeCount(assignment.idleSeconds)
        writeCount(assignment.formerMasters.count)
        for key in assignment.formerMasters { write(key) }
    }
}

extension MasterAssignment {
    static func read(from reader: inout WireReader) throws(WireError) -> MasterAssignment {
        let host = try reader.readText("client host", maximumByteCount: 255)
        let master = Master(key: try reader.readUInt64(), isPlainPort: try reader.readUInt8() & 1 != 0)
        var assignment = MasterAssignment(host: host, master: master)
        assignment.generation = try reader.readCount(of: "generation", maximum: maximumNumber)
        assignment.idleSeconds = try reader.readCount(of: "idle seconds", maximum: maximumNumber)
        for _ in 0..<(try reader.readCount(of: "former masters", maximum: maximumFormerCount)) {
            assignment.formerMasters.append(try reader.readUInt64())
        }
        return assignment
    }
}
