import GridSimulator
import Testing

@Suite("Restarts from snapshots")
struct RestartTests {
    @Test("A rehearsal restores values, and is the same each time")
    func determinism() throws {
        let rehearsals = [RestartRehearsal(seed: 8), RestartRehearsal(seed: 8)]

        for rehearsal in rehearsals { try rehearsal.run() }

        #expect(rehearsals[0].digest == rehearsals[1].digest)
        #expect(rehearsals[0].restoredCount > 0)
    }
}
