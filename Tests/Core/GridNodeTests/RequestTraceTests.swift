import GridLink
import GridReplication
import Testing

@testable import GridNode

@Suite("Requests that a client traces")
struct RequestTraceTests {
    private let trace = TraceContext("00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01")

    @Test("An owner that is asked hears of the trace, and the next request has none")
    func read() throws {
        let cluster = PlaneCluster()
        let key = cluster.key(ownedBy: [1, 2])
        _ = cluster.write("value", key, .all, at: 0)
        #expect(cluster.traced.isEmpty)

        _ = cluster.begin(.read(key: key, level: .one), tracedBy: trace, at: 0)
        _ = cluster.begin(.read(key: key, level: .one), at: 0)

        let traced = cluster.traced.values.flatMap { $0 }
        #expect(
            traced == [TracedRequest(trace: try #require(trace), kind: .read, sender: identity(0).node)])
    }

    @Test("An owner that asks others in turn tells them, too")
    func operation() throws {
        let cluster = PlaneCluster()
        let key = cluster.key(ownedBy: [1, 2])
        let update = EntryUpdate(key: key, condition: .ifAbsent, value: .store(bytes("value")))

        let begun = cluster.begin(.update(update, concern: .all), tracedBy: trace, at: 0)

        #expect(cluster.answer(to: begun, at: 0) != nil)
        #expect(cluster.traced[1]?.map(\.kind) == [.update])
        #expect(cluster.traced[2]?.allSatisfy { $0.sender == identity(1).node && $0.trace == trace } == true)
    }
}
