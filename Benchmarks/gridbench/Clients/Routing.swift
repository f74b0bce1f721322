import GridCommandLine
import GridIdentity

/// Which server a client sends each key to.
struct Routing {
    let ports: [UInt16]
    /// An index into `ports` for each slot.
    private let serverOfSlot: [Int]

    /// A plain client, which knows one server.
    init(port: UInt16) {
        ports = [port]
        serverOfSlot = Array(repeating: 0, count: KeySlot.count)
    }

    /// A cluster-aware client, which sends each key to the primary that `CLUSTER SLOTS` names.
    init(slotsFrom port: UInt16) throws(CommandProblem) {
        var ports: [UInt16] = []
        var serverOfSlot = [Int?](repeating: nil, count: KeySlot.count)
        for range in try ServerReply(to: ["CLUSTER", "SLOTS"], at: port).elements {
            guard let first = range[0]?.integer, let last = range[1]?.integer,
                0 <= first, first <= last, last < KeySlot.count,
                let primary = range[2]?[1]?.integer.flatMap(UInt16.init(exactly:))
            else { throw CommandProblem(message: "CLUSTER SLOTS has a malformed range") }
            if !ports.contains(primary) { ports.append(primary) }
            let server = ports.firstIndex(of: primary)
            for slot in first...last { serverOfSlot[slot] = server }
        }
        guard !serverOfSlot.contains(nil) else { throw CommandProblem(message: "CLUSTER SLOTS omits a slot") }
        self.ports = ports
        self.serverOfSlot = serverOfSlot.compactMap(\.self)
    }

    /// An index into `ports`.
    func server(of key: String) -> Int {
        let bytes = Array(key.utf8)
        return serverOfSlot[Int(KeySlot(of: bytes.span).index)]
    }
}
