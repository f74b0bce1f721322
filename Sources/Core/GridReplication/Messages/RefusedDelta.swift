private import GridCollections
import GridStore
package import GridVersioning
package import GridWire

/// A key of a batch whose patch or delta did not apply at the receiver.
package struct RefusedDelta: Hashable, Sendable {
    package let key: [UInt8]
    /// The version that the receiver holds.
    package let held: Version?

    package init(key: [UInt8], held: Version?) {
        self.key = key
        self.held = held
    }

    /// What to send in place of `refused`: the changes since the receiver's version if that is merely behind, or `nil` for the whole entry.
    package func catchUp(after refused: PriorVersion?) -> PriorVersion? {
        // A whole entry is refused only if it is a large collection, which the receiver may have fetched since.
        guard let refused else { return held.map { PriorVersion($0, isOfCollection: true) } }
        guard let held, held < refused.version else { return nil }
        return PriorVersion(held, isOfCollection: refused.isOfCollection)
    }
}

extension WireWriter {
    /// Writes the list that ends the answer to a batch, after the pause.
    ///
    /// It has a count; then each key as bytes, followed by the byte 0, or by 1 and the version that the receiver holds. The
    /// sender of the batch sends only these keys again. Without the list it sends all entries again, whole.
    package mutating func write(_ missing: [RefusedDelta]) {
        writeCount(missing.count)
        for base in missing {
            writeCountedBytes(base.key.span)
            write(UInt8(base.held == nil ? 0 : 1))
            if let held = base.held { write(held) }
        }
    }
}

extension WireReader {
    /// Reads the keys whose deltas were refused; the list is empty if the receiver of the batch does not name them.
    @_lifetime(self: copy self)
    package mutating func readRefusedDeltas() throws(WireError) -> [RefusedDelta] {
        guard remainingByteCount > 0 else { return [] }
        var missing: [RefusedDelta] = []
        for _ in 0..<(try readCount(of: "missing bases", maximum: Self.maximumBatchCount)) {
            let key = try readKey()
            missing.append(RefusedDelta(key: key, held: try readUInt8() == 1 ? try readVersion() : nil))
        }
        return missing
    }
}
