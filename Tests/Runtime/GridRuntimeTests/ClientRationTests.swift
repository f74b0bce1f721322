import GridDeterminism
import GridRuntime
import Testing

@Suite("Which clients a loop serves")
struct ClientRationTests {
    private let budget = BufferBudget(memoryLimitInBytes: 640 << 20)

    /// Who is read from in each iteration, when all always have so many bytes and every KiB takes 20 µs.
    private func readers(ofByteCounts byteCounts: [Int], iterationCount: Int) -> [[Int]] {
        var ration = ClientRation(within: budget)
        var now = Instant.zero
        var clients = byteCounts.map { byteCount in
            var client = ClientRation.Client()
            client.noteRead(byteCount: byteCount)
            return client
        }
        return (0..<iterationCount).map { _ in
            ration.endIteration()
            defer { ration.endIteration() }
            return clients.indices.filter { index in
                guard ration.admitInput(of: &clients[index], at: { now }) != nil else { return false }
                now = now + .microseconds(20 * (1 + byteCounts[index] >> 10))
                return true
            }
        }
    }

    @Test("Heavy clients take turns, and a light one is read from in every iteration")
    func heavyClients() {
        let readers = readers(ofByteCounts: Array(repeating: 64 << 10, count: 5) + [50], iterationCount: 4)

        #expect(readers == [[0, 1, 5], [2, 3, 5], [4, 5], [0, 1, 5]])
    }

    @Test("Very many light clients take turns too, and none is left out")
    func lightClients() {
        let readers = readers(ofByteCounts: Array(repeating: 50, count: 1_000), iterationCount: 3)

        #expect(readers.allSatisfy { $0.count < 500 })
        #expect(readers.flatMap(\.self) == Array(0..<1_000))
    }

    @Test("Clients with large replies take turns")
    func largeReplies() {
        var ration = ClientRation(within: budget)
        var now = Instant.zero
        var clients = Array(repeating: ClientRation.Client(), count: 5)

        let served = (0..<4).map { _ in
            defer { ration.endIteration() }
            return clients.indices.filter { index in
                guard ration.admitsOutput(&clients[index], at: { now }) else { return false }
                now = now + .milliseconds(1)
                return true
            }
        }

        #expect(served == [[0, 1], [2, 3], [4], [0, 1]])
    }

    @Test("Little is read while the buffers of all connections together exhaust the budget")
    func exhausted() {
        var ration = ClientRation(within: budget)
        func byteCounts() -> [Int?] {
            var client = ClientRation.Client()
            return [ration.admitInput(of: &client) { .zero }, ration.admitMoreInput { .zero }]
        }
        var (first, second) = (BufferBudget.Share(), BufferBudget.Share())
        first.set(6 << 20, in: budget)
        #expect(byteCounts() == [64 << 10, 64 << 10])

        second.set(4 << 20, in: budget)
        #expect(byteCounts() == [4 << 10, 4 << 10])

        first.set(100, in: budget)
        #expect(byteCounts() == [64 << 10, 64 << 10])
    }
}
