package import GridIdentity
package import GridWire

/// Entries of one slot that an owner wants from another.
package struct EntryRequest: Hashable, Sendable {
    package let slot: KeySlot
    package let selection: SlotSelection

    /// How many requests are gathered before they are sent; a message may hold twice as many.
    package static let gatheredCount = 256
    /// How many versions one request may name.
    static let maximumCount = 1 << 18

    package init(slot: KeySlot, selection: SlotSelection) {
        self.slot = slot
        self.selection = selection
    }
}

extension WireWriter {
    package mutating func write(_ requests: [EntryRequest]) {
        writeCount(requests.count)
        for request in requests {
            write(request.slot.index)
            guard case .versions(let names) = request.selection else {
                writeCount(0)
                continue
            }
            writeCount(names.count)
            for name in names { write(name) }
        }
    }
}

extension WireReader {
    /// Reads requests; one that names no version asks for everything.
    @_lifetime(self: copy self)
    package mutating func readEntryRequests() throws(WireError) -> [EntryRequest] {
        let count = try readCount(of: "entry requests", maximum: 2 * EntryRequest.gatheredCount)
        var requests: [EntryRequest] = []
        for _ in 0..<count {
            let index = try readUInt16()
            guard index < UInt16(KeySlot.count) else {
                throw .invalidValue(field: "slot in request", value: UInt64(index))
            }
            let nameCount = try readCount(of: "requested versions", maximum: EntryRequest.maximumCount)
            var names: [UInt32] = []
            for _ in 0..<nameCount { names.append(try readUInt32()) }
            // The names are looked up in order.
            names.sort()
            requests.append(
                EntryRequest(
                    slot: KeySlot(index: index), selection: names.isEmpty ? .everything : .versions(names)))
        }
        return requests
    }
}
