import GridIdentity
import GridRuntime
import GridTestSupport
import Testing

@Suite("Reserved ports", .timeLimit(.minutes(1)))
struct ReservedPortTests {
    @Test("A reserved port goes neither to another reservation nor to a listener on port 0")
    func exclusive() async {
        // In a process of its own, because the reservations keep their descriptors.
        await #expect(processExitsWith: .success) {
            let reserved = Set(try (0..<200).map { _ in try ReservedPort.take() })

            let assigned = try (0..<1_000).map { _ in
                let listener = try TCPListener.onLoopback()
                defer { listener.close() }
                return listener.boundAddress.port
            }

            #expect(reserved.count == 200)
            #expect(reserved.intersection(assigned) == [])
        }
    }
}
