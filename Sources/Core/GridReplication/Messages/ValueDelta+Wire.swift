private import GridCollections
package import GridStore
package import GridWire

/// The offset 4,294,967,295 says that the bytes of a delta are a list of pieces, each an offset and counted bytes.
private let scatteredOffset = Int(UInt32.max)

extension WireWriter {
    /// Writes the version that the delta applies to, an offset, and an entry without its key.
    ///
    /// The entry has the new metadata, and its value replaces the bytes from the offset on. A delta without bytes whose base is
    /// its own version only names a change, which the receiver gets from the gateway of its zone.
    package mutating func write(_ delta: ValueDelta) {
        var piece = delta.pieces.first ?? ValuePiece([], at: 0)
        if delta.pieces.count > 1 {
            var list = WireWriter()
            for piece in delta.pieces {
                list.writeCount(piece.offset)
                list.writeCountedBytes(piece.bytes.span)
            }
            piece = ValuePiece(list.takeBytes(), at: scatteredOffset)
        }
        write(delta.base)
        writeCount(piece.offset)
        writeStoredForm(metadata: delta.metadata, stored: piece.bytes.span)
    }
}

extension WireReader {
    @_lifetime(self: copy self)
    package mutating func readDelta() throws(WireError) -> ValueDelta {
        let (base, offset) = (try readVersion(), try readCount(of: "offset", maximum: scatteredOffset))
        let metadata = try readMetadata()
        let bytes = try readStoredBytes()
        var pieces: [ValuePiece] = []
        if offset == scatteredOffset {
            var list = WireReader(bytes)
            while list.remainingByteCount > 0 {
                let offset = try list.readCount(of: "offset", maximum: scatteredOffset)
                let piece = try list.readCountedBytes("piece", maximum: bytes.count)
                guard !piece.isEmpty else { throw .invalidValue(field: "piece length", value: 0) }
                pieces.append(ValuePiece([UInt8](copying: piece), at: offset))
            }
        } else if !bytes.isEmpty {
            pieces = [ValuePiece([UInt8](copying: bytes), at: offset)]
        }
        return ValueDelta(base: base, metadata: metadata, pieces: pieces)
    }
}
