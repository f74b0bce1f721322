import GridAdmin
import GridDriver
import Testing

@testable import gridcached

@Suite("Descriptors for clients")
struct ClientAllowanceTests {
    /// 138 for the process, 48 for peers, and 128 for the relays of HTTP connections.
    private let reserve = DescriptorReserve(threadCount: 2, memberCount: 1)

    @Test(
        "The reserve grows with the threads and the members",
        arguments: [(2, 1, 314), (2, 4, 314), (2, 5, 362), (2, 25, 458), (16, 25, 1_424)])
    func reserved(threadCount: Int, memberCount: Int, expected: Int) {
        #expect(DescriptorReserve(threadCount: threadCount, memberCount: memberCount).count == expected)
    }

    @Test(
        "As many clients are served as the limit leaves beside what the process needs",
        arguments: [(1_000, 1_314, 1_000), (1_000, 1_313, 999), (1_000, 178, 20), (1_000, 139, 1)])
    func fitting(requested: Int, limit: Int, expected: Int) {
        let allowance = ClientAllowance(
            requestedClientCount: requested, reserve: reserve, limitAtStart: limit, limit: limit)

        #expect(allowance.clientCount == expected)
        #expect(allowance.events.map(\.name) == (expected < requested ? ["resp.max_clients_reduced"] : []))
    }

    @Test("Without a descriptor for one client there is no allowance", arguments: [0, 20, 138])
    func none(limit: Int) {
        let allowance = ClientAllowance(
            requestedClientCount: 5, reserve: reserve, limitAtStart: limit, limit: limit)

        #expect(allowance.clientCount == nil)
    }

    @Test("A limit that was raised is told, and one that was raised too little is told as well")
    func events() {
        let allowance = ClientAllowance(
            requestedClientCount: 1_000, reserve: reserve, limitAtStart: 256, limit: 512)

        #expect(
            allowance.events.map(\.name) == ["process.descriptor_limit_raised", "resp.max_clients_reduced"])
    }
}
