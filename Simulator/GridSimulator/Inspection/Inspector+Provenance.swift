import GridConfiguration
import GridDeterminism
import GridIdentity
import GridNode
import GridReplication
import GridSimulatedCluster
import GridStore
import GridVersioning

/// Where versions come from.
extension Inspector {
    /// Checks that every copy of a key has a stamp that its holder's clock has reached, and that its write was given.
    func checkProvenance(of key: Int, in world: World) {
        let (bytes, slot) = keys[key]
        for member in world.members {
            guard let life = member.life, life.hasEntries else { continue }
            guard let version = life.replica.store.metadata(forKey: bytes.span, in: slot)?.version else {
                continue
            }
            let latest = life.replica.clock.latest
            let former = sightings[key, member.index]
            sightings[key, member.index] = Sighting(version: version, life: life.number, clock: latest)
            // A copy is looked at once: neither it nor where it came from will change.
            guard former?.version != version || former?.life != life.number,
                let copy = copy(of: key, heldBy: life)
            else { continue }
            report(
                .clock,
                world.cluster.invariants.clocks.check(copy.version, heldBy: member.index, latest: latest),
                in: world)
            checkProvenance(of: copy.version, named: copy.name, in: world)
        }
    }

    /// Checks the version of a value that says which operation wrote it.
    func checkProvenance(of version: Version, named name: ValueContent?, in world: World) {
        guard let name, name.operation < world.history.operations.count else { return }
        let operation = world.history.operations[name.operation]
        let writer = lives.first { $0.member == operation.member && $0.number == operation.life }
        guard let writer, operation.kind == .write else { return }
        guard !world.history.mayHaveBeenStampedAnew(operation.key) else {
            return excuse(.provenance, in: world)
        }
        report(
            .provenance,
            ProvenanceChecker(writeTimeout: world.scenario.configuration.member.dataPlane.writeTimeout).check(
                version, of: operation, writtenBy: writer.origin),
            in: world)
    }

    /// The furthest that any clock has come: no stamp that was given until now is later.
    func stampCeiling(in world: World) -> WallTime {
        let stamps = lives.lazy.map(\.replica.clock.latest.wall).max() ?? .maximum
        return world.members.reduce(stamps) { max($0, $1.wall(at: world.now)) }
    }

    private struct Copy {
        let version: Version
        /// What the value says of itself; `nil` for a deletion.
        let name: ValueContent?
    }

    private func copy(of key: Int, heldBy life: MemberLife) -> Copy? {
        let (bytes, slot) = keys[key]
        return life.replica.store.withStoredEntry(forKey: bytes.span, in: slot) { metadata, stored in
            let value = value(of: metadata, stored)
            return Copy(version: metadata.version, name: value.flatMap { ValueContent(naming: $0) })
        }
    }

    /// The value of a stored entry; `nil` of a deletion.
    func value(of metadata: EntryMetadata, _ stored: Span<UInt8>) -> [UInt8]? {
        metadata.isTombstone ? nil : metadata.encoding.expanded(stored, maximumByteCount: 1 << 24)
    }
}
