private import GridCollections
package import GridStore
import GridVersioning
package import GridWire

extension CollectionPart.Cursor {
    /// Writes the position plus one as a variable integer, or 0 before the first part; then the version, if there is one.
    package func write(into writer: inout WireWriter) {
        writer.writeVariableInteger(position.map { $0 &+ 1 } ?? 0)
        if let version { writer.write(version) }
    }

    package init(from reader: inout WireReader) throws(WireError) {
        let position = try readPosition(from: &reader)
        self.init(version: reader.remainingByteCount > 0 ? try reader.readVersion() : nil, position: position)
    }
}

extension CollectionPart {
    /// Writes an entry without its key, whose value is the records; the next position as in a cursor; and any changes as bytes.
    package func write(into writer: inout WireWriter) {
        let records = records
        writer.writeStoredForm(metadata: metadata, stored: records.span)
        writer.writeVariableInteger(next.map { $0 &+ 1 } ?? 0)
        if let changes { writer.writeCountedBytes(changes.span) }
    }

    package init(from reader: inout WireReader) throws(WireError) {
        let (form, next) = (try reader.readStoredForm(), try readPosition(from: &reader))
        guard form.metadata.isCollection else { throw .invalidValue(field: "collection kind", value: 0) }
        let changes = reader.remainingByteCount > 0 ? [UInt8](copying: try reader.readStoredBytes()) : nil
        self.init(metadata: form.metadata, changes: changes, records: form.bytes, next: next)
    }
}

private func readPosition(from reader: inout WireReader) throws(WireError) -> UInt64? {
    let number = try reader.readVariableInteger()
    return number == 0 ? nil : number - 1
}
