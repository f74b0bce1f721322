import GridIdentity
import GridWire

/// How many nodes an answer names at most: they are for people to read.
private let maximumNamedNodeCount = 64

extension WireWriter {
    /// Writes the first nodes of a list after their count.
    mutating func writeNamed(_ nodes: [NodeID]) {
        let named = nodes.prefix(maximumNamedNodeCount)
        writeCount(named.count)
        for node in named { write(node) }
    }
}

extension WireReader {
    @_lifetime(self: copy self)
    mutating func readNamedNodes(_ field: FieldName) throws(WireError) -> [NodeID] {
        var nodes: [NodeID] = []
        for _ in 0..<(try readCount(of: field, maximum: maximumNamedNodeCount)) {
            nodes.append(try readNodeID())
        }
        return nodes
    }
}
