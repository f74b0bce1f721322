private import GridDeterminism
package import GridIdentity
package import GridReplication
private import GridWire

/// The keys that have changed since a base snapshot, as each member has recorded them in `changes/BASE-MEMBER`.
///
/// `MEMBER` is a hash of the member's name and epoch. A filter has 2¹⁸ words, and each key sets two bits in one word. The key's
/// hash is its CRC-32C, passed through the SplitMix64 finalizer. Bits 12–29 of the hash choose the word, and bits 0–5 and 6–11
/// choose the two bits. The content of a record:
///
///     u64     an ID later than every save that the member had begun; all bits set once the member has left
///     list of the members that it has seen owning slots
///       u64     hash of the member
///     filter: a list of the words that are not 0
///       count   index of the word
///       u64     the word
package struct ChangeRecords: Sendable {
    /// Reads one record, with retries; each read is retried separately, because a busy store seldom answers all of them in a row.
    package typealias Attempt = (@escaping @Sendable () throws(SnapshotError) -> Record?)
        async throws(SnapshotError)
        -> Record?

    package struct Record {
        /// Later than every snapshot that the member had begun; the maximum once the member has left.
        let time: SnapshotID
        /// The members that it has seen owning slots.
        let hosts: [UInt64]
        let changed: KeyFilter
    }

    package let shelf: SnapshotShelf
    package let base: SnapshotID

    package init(shelf: SnapshotShelf, base: SnapshotID) {
        self.shelf = shelf
        self.base = base
    }

    /// Without a `time` the record is final: the member has left.
    package func write(_ changed: KeyFilter, of member: NodeID, seeing hosts: [NodeID], at time: SnapshotID?)
        throws(SnapshotError)
    {
        let bytes = Envelope.changes.sealing { writer in
            writer.write(time?.rawValue ?? .max)
            writer.writeCount(hosts.count)
            for host in hosts { writer.write(Self.hash(of: host)) }
            changed.write(to: &writer)
        }
        try shelf.put(bytes, to: name(Self.hash(of: member)))
    }

    /// All changes, or `nil` if some may be unknown.
    ///
    /// The changes are known if each of the present `hosts` has written a record after `time`, and every other member that has
    /// owned slots has written a final one.
    package func read(of hosts: [NodeID], after time: SnapshotID, by attempt: Attempt)
        async throws(SnapshotError)
        -> KeyFilter?
    {
        var (members, changed, index) = (hosts.map(Self.hash), KeyFilter(), 0)
        while index < members.count {
            let member = members[index]
            guard let record = try await attempt({ () throws(SnapshotError) in try self.record(of: member) }),
                index < hosts.count ? record.time > time : record.time.rawValue == .max
            else { return nil }
            changed.formUnion(record.changed)
            members += Set(record.hosts).subtracting(members).sorted()
            index += 1
        }
        return PlantedDefect.refilledChange.isPlanted ? KeyFilter() : changed
    }

    private func record(of member: UInt64) throws(SnapshotError) -> Record? {
        guard let bytes = try shelf.store.read(name(member), in: nil) else { return nil }
        // A damaged record counts as missing.
        return try? Envelope.changes.open(bytes, named: name(member)) { (reader) throws(WireError) in
            var (time, hosts) = (SnapshotID(rawValue: try reader.readUInt64()), [UInt64]())
            for _ in 0..<(try reader.readCount(of: "members", maximum: Int(UInt16.max))) {
                hosts.append(try reader.readUInt64())
            }
            return Record(time: time, hosts: hosts, changed: try KeyFilter(from: &reader))
        }
    }

    private func name(_ member: UInt64) -> String {
        SnapshotShelf.Folder.changes.name("\(base)-\(String(member, radix: 16))")
    }

    private static func hash(of member: NodeID) -> UInt64 { StableHash(of: [member]).value }
}
