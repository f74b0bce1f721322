import GridCache
import GridDeterminism
import GridDocument
import GridDriver
import GridIdentity
import GridReplication
import GridRuntime

/// The response of `/v1/owners/KEY`: where a key is kept, and what each of its owners holds.
struct OwnersReport {
    let slot: Int
    let copies: [(owner: NodeID, answer: CacheAnswer)]
    let members: [GridCache.Member]
    let now: WallTime

    /// Looks a key up; the parameter `database` is the number that Redis clients pass to `SELECT`.
    static func response(
        to request: HTTPRequest, encodedKey: Substring, at node: AdministeredNode
    ) async -> HTTPResponse {
        guard let name = PercentCoding.bytes(encodedKey), !name.isEmpty else {
            return .text(.badRequest, "the key is empty or not percent-encoded: '%' is %25")
        }
        // Ignoring it would answer for another database.
        guard request.parameters["key_space"] == nil else {
            return .text(.badRequest, "key_space is now called database")
        }
        guard let number = Int64(request.parameters["database"] ?? "0"),
            let keySpace = KeySpace(number: number)
        else { return .text(.badRequest, "database takes a number from 0 to \(KeySpace.count - 1)") }
        let key = keySpace.name(of: name)
        let report = OwnersReport(
            slot: node.cache.placement(of: key).slot, copies: await node.driver.copies(of: key),
            members: node.cache.members, now: SystemClock().wall)
        return .json(report.document)
    }

    var document: DocumentValue {
        .map([
            .init("slot", .number(slot)),
            .init("owners", .list(copies.map { document(of: $0.answer, at: $0.owner) })),
        ])
    }

    private func document(of answer: CacheAnswer, at owner: NodeID) -> DocumentValue {
        let member = members.first { $0.name == owner.name }
        return .map(
            [
                .init("name", .text(owner.name)),
                .init("zone", .text(member?.zone ?? "")),
                .init("state", .text(member?.state.rawValue ?? "unknown")),
            ] + fields(of: answer))
    }

    /// Describes an owner's copy: `unknown` if the owner did not answer, `nothing` if it has no entry.
    private func fields(of answer: CacheAnswer) -> [DocumentValue.Field] {
        switch answer {
        case .found(let entry) where entry.isRemoved:
            return [
                .init("holds", .text("removed")), .init("version", .text("\(EntryVersion(entry.version))")),
            ]
        case .found(let entry):
            let timeToLive = entry.expiry?.elapsed(since: now).secondsText
            return [
                .init("holds", .text(entry.kind == nil ? "value" : "collection")),
                .init("version", .text("\(EntryVersion(entry.version))")),
                .init("value_bytes", .number(entry.value.count)),
                .init("ttl_seconds", .literal(timeToLive ?? "null")),
            ]
        case .missing, .updated, .decided: return [.init("holds", .text("nothing"))]
        case .failed: return [.init("holds", .text("unknown"))]
        }
    }
}
