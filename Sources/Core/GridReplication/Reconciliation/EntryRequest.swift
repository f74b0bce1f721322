package import GridIdentity
package import GridStore
package import GridWire

/// Entries of one slot that an owner wants from another.
package struct EntryRequest: Hashable, Sendable {
    package let slot: KeySlot
    package let selection: SlotSelection
    /// The page of the receiver's store that holds the entries; `nil` for the whole slot.
    package let range: ScanRange?

    /// How many requests are gathered before they are sent; a message may hold twice as many.
    package static let gatheredCount = 256
    /// How many versions one request may name.
    static let maximumCount = 1 << 18

    package init(slot: KeySlot, selection: SlotSelection, range: ScanRange? = nil) {
        self.slot = slot
        self.selection = selection
        self.range = range
    }
}

extension WireWriter {
    /// Writes the content of a message of kind 42 or 64.
    ///
    /// It begins with a count. Each request has its slot in 16 bits, a count, and that many short names of 32 bits; no names
    /// select the whole slot. If any request is for one page, a list follows that has for each request the byte 0, or 1 and the
    /// cursors at which the page begins and ends, in 64 bits each.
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
        guard requests.contains(where: { $0.range != nil }) else { return }
        for request in requests {
            write(UInt8(request.range == nil ? 0 : 1))
            guard let range = request.range else { continue }
            write(range.start.reversedHash)
            write(end: range.end)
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
            // A selection finds its names by binary search.
            names.sort()
            requests.append(
                EntryRequest(
                    slot: KeySlot(index: index), selection: names.isEmpty ? .everything : .versions(names)))
        }
        guard remainingByteCount > 0 else { return requests }
        for index in requests.indices {
            guard try readUInt8() != 0 else { continue }
            let range = ScanRange(from: ScanCursor(reversedHash: try readUInt64()), to: try readScanEnd())
            requests[index] = EntryRequest(
                slot: requests[index].slot, selection: requests[index].selection, range: range)
        }
        return requests
    }
}
