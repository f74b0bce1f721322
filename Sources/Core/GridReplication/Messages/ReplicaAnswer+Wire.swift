package import GridWire

extension WireWriter {
    /// Writes the byte 0 for nothing, 1 for nothing in a synced slot, or 2 and an entry without its key.
    package mutating func write(_ answer: ReplicaAnswer) {
        switch answer {
        case .nothing(let isSynced):
            write(UInt8(isSynced ? 1 : 0))
        case .held(let form):
            write(UInt8(2))
            writeStoredForm(metadata: form.metadata, stored: form.bytes.span)
        }
    }
}

extension WireReader {
    @_lifetime(self: copy self)
    package mutating func readReplicaAnswer() throws(WireError) -> ReplicaAnswer {
        let tag = try readUInt8()
        switch tag {
        case 0: return .nothing(isSynced: false)
        case 1: return .nothing(isSynced: true)
        case 2: return .held(try readStoredForm())
        default: throw .invalidValue(field: "read answer", value: UInt64(tag))
        }
    }
}
