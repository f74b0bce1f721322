import GridCache
import GridCacheTesting
import Testing

@Suite("A loader with a minimum version", .timeLimit(.minutes(5)))
struct MinimumVersionTests {
    @Test(
        "A write that its primary has lost is loaded anew", arguments: 1...5 as ClosedRange<UInt64>,
        [false, true])
    func lostWrite(seed: UInt64, doesFirstLoadFail: Bool) async throws {
        let rig = try ServiceRig(seed: seed)
        let (owners, texts) = (rig.cluster.owners(of: "n:k"), rig.texts { $0.staleIfError = .seconds(60) })
        try await texts.set("k", to: "old")
        try rig.cluster.settle()
        rig.cluster.block(from: [owners[0]], to: [owners[1], owners[2], 3])
        let version = try await rig.cluster.texts(at: owners[0]).set("k", to: "new")
        rig.cluster[owners[0]].crash()
        rig.cluster.advance(by: .seconds(seed % 2 == 0 ? 0 : 20))

        if doesFirstLoadFail {
            await #expect(throws: Origin.Outage.self) {
                try await texts.get("k", atLeast: version) { () -> String in throw Origin.Outage() }
            }
        }

        #expect(
            try await texts.get("k", atLeast: version) {
                rig.load("new")
            } storing: { _ in
                EntryOptions()
            } == "new")
        #expect(rig.loadCount == 1)
    }

    @Test("A write of concern local that is still on its way is never missed", arguments: [false, true])
    func localWrite(isDelete: Bool) async throws {
        let rig = try ServiceRig()
        for round in 0..<30 {
            let writer = rig.cluster.texts(at: round % 4) { $0.writeConcern = .local }
            let version = try await isDelete ? writer.delete("k") : writer.set("k", to: "\(round)")

            let value = try await rig.cluster.texts(at: (round / 4 + round) % 4).get("k", atLeast: version) {
                "\(round)"
            }

            #expect(value == "\(round)")
            rig.cluster.advance(by: .milliseconds(300))
        }
    }
}
