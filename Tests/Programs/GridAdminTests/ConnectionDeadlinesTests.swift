import Glibc
import GridDeterminism
import Testing

@testable import GridAdmin

@Suite("Which HTTP connections are closed")
struct ConnectionDeadlinesTests {
    private final class Connection {
        let descriptor: Int32
        private let client: Int32

        init(from host: String = "a", at now: Instant, _ deadlines: ConnectionDeadlines) {
            var pair: [Int32] = [0, 0]
            #expect(unsafe socketpair(AF_UNIX, Int32(SOCK_STREAM.rawValue), 0, &pair) == 0)
            (descriptor, client) = (pair[0], pair[1])
            deadlines.admit(descriptor, from: host, at: now)
        }

        deinit {
            close(descriptor)
            close(client)
        }

        var isOpen: Bool {
            var byte: UInt8 = 0
            return unsafe recv(client, &byte, 1, Int32(MSG_DONTWAIT)) != 0
        }
    }

    private let start = Instant.zero

    @Test("Only an address that leaves many connections unused is refused")
    func unusedConnections() {
        var limits = HTTPLimits()
        limits.maximumUnusedCountPerAddress = 2
        let (deadlines, later) = (ConnectionDeadlines(limits), start + .seconds(1))

        let unused = (0..<3).map { _ in Connection(at: start, deadlines) }
        let further = ["a", "b"].map { Connection(from: $0, at: later, deadlines) }
        for connection in unused.prefix(2) {
            deadlines.grant(.seconds(60), to: connection.descriptor, isIdle: false, at: start)
            deadlines.grant(.seconds(60), to: connection.descriptor, isIdle: true, at: start)
        }

        #expect(Connection(at: later, deadlines).isOpen)
        #expect((unused + further).map(\.isOpen) == [true, true, true, false, true])
    }

    @Test("At the limit, an upload that has stalled makes room, unless the server has suspended it")
    func stalledUploads() {
        var limits = HTTPLimits()
        limits.maximumConnectionCount = 3
        let deadlines = ConnectionDeadlines(limits)
        let uploads = (0..<3).map { _ in Connection(at: start, deadlines) }
        func begin(_ index: Int, at now: Instant) {
            deadlines.grant(.seconds(60), to: uploads[index].descriptor, isIdle: false, at: now)
            deadlines.noteUpload(on: uploads[index].descriptor, at: now)
        }
        for index in uploads.indices { begin(index, at: start) }
        deadlines.noteUpload(on: uploads[0].descriptor, isSuspended: true, at: start)

        begin(1, at: start + .seconds(4))
        #expect(uploads.map(\.isOpen) == [true, true, true])
        begin(1, at: start + .seconds(5))
        #expect(uploads.map(\.isOpen) == [true, true, false])
    }

    @Test("At the limit, a connection that has long waited for its response makes room")
    func slowResponses() {
        var limits = HTTPLimits()
        limits.maximumConnectionCount = 2
        let deadlines = ConnectionDeadlines(limits)
        let connections = (0..<2).map { _ in Connection(at: start, deadlines) }
        deadlines.awaitResponse(on: connections[0].descriptor, at: start)

        deadlines.grant(.seconds(60), to: connections[1].descriptor, isIdle: false, at: start + .seconds(60))
        #expect(connections.map(\.isOpen) == [true, true])
        deadlines.grant(.seconds(60), to: connections[1].descriptor, isIdle: false, at: start + .seconds(61))
        #expect(connections.map(\.isOpen) == [false, true])
    }
}
