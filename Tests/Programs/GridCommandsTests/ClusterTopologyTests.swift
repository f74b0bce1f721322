import GridDeterminism
import GridIdentity
import GridPlacement
import GridReplication
import Testing

@testable import GridCommands

@Suite("The topology for clients of Redis Cluster")
struct ClusterTopologyTests {
    private func node(_ number: Int) -> NodeID { NodeID(name: "node-\(number)", epoch: 1) }

    private func topology(
        servedBy numbers: [Int], at local: Int? = nil, replicaCount: Int = 2, draining: [Int] = [],
        replicaPort: UInt16 = 0
    ) throws
        -> ClusterTopology
    {
        let table = PlacementTable(
            members: (0..<3).map { RingMember(id: node($0)) },
            configuration: PlacementConfiguration(virtualNodeCount: 16, replicaCount: replicaCount))
        let members = try numbers.map { number in
            var member = ServingMember(
                node: node(number), address: try #require(NodeAddress("10.0.0.\(number):6379")))
            (member.isDraining, member.replicaPort) = (draining.contains(number), replicaPort)
            return member
        }
        return ClusterTopology(table, served: members, local: node(local ?? numbers[0]))
    }

    private func slots(of topology: ClusterTopology) -> [UInt16] {
        topology.members.flatMap { $0.ranges.flatMap { Array($0) } }.sorted()
    }

    @Test(
        "Every slot has one node, also when some nodes serve no clients",
        arguments: [[0, 1, 2], [1, 2], [2]])
    func completeness(serving: [Int]) throws {
        let topology = try topology(servedBy: serving)

        #expect(topology.members.count == serving.count)
        #expect(slots(of: topology) == Array(0..<16_384))
        #expect(Set(topology.members.map(\.id)).count == serving.count)
        #expect(topology.members.allSatisfy { $0.id.count == 40 })
    }

    @Test("The nodes' own slots divide all slots, also those whose owners serve no clients")
    func shares() throws {
        let shares = try [1, 2].map { try topology(servedBy: [1, 2], at: $0, replicaCount: 1).localSlots }

        #expect(shares[0].intersection(shares[1]).isEmpty)
        #expect(shares[0].count + shares[1].count == 16_384)
    }

    @Test("A node that drains is master of nothing, unless all do")
    func draining() throws {
        let views = try [0, 1].map { try topology(servedBy: [0, 1, 2], at: $0, draining: [0]) }

        #expect(views[0].localSlots.isEmpty && views[0].assignments == views[1].assignments)
        #expect(views.map(\.members.count) == [3, 2])
        #expect(try !topology(servedBy: [0, 1, 2], draining: [0, 1, 2]).localSlots.isEmpty)
    }

    @Test("The other owners are replicas only if they have a port for that", arguments: [0, 6_380])
    func replicas(port: UInt16) throws {
        let assignments = try topology(servedBy: [0, 1, 2], replicaPort: port).assignments

        #expect(
            assignments.allSatisfy {
                $0.replicas.count == (port == 0 ? 0 : 1) && !$0.replicas.contains($0.master)
            })
    }

    @Test("A node has the same ID after a restart")
    func stableID() {
        #expect(ClusterTopology.id(of: node(1)) == ClusterTopology.id(of: NodeID(name: "node-1", epoch: 2)))
    }

    @Test("A draining node redirects one slot of a connection for a moment, and never within a pipeline")
    func redirection() {
        let (facilities, slots) = (
            ClientFacilities(), SlotSet(["a", "b"].map { KeySlot(of: Array($0.utf8).span) })
        )
        facilities.routing.begin(ClientRouting.Drain(of: slots) { _ in NodeAddress("10.0.0.9:6379") })
        let (cluster, plain) = (
            SessionHarness(facilities: facilities), SessionHarness(facilities: facilities)
        )
        let moved = "-MOVED 15495 10.0.0.9:6379\r\n"

        let replies = cluster.send(Array("SET b 1\r\nSET a 1\r\n".utf8))

        #expect(String(decoding: replies, as: UTF8.self) == "+OK\r\n" + moved)
        #expect(["SET a 2", "GET b"].map { cluster.command($0) } == [moved, "$1\r\n1\r\n"])
        cluster.now = cluster.now + .seconds(1)
        #expect(cluster.command("GET a") == "$-1\r\n")
        #expect(["GET c", "GET a"].map { plain.command($0) } == ["$-1\r\n", "$-1\r\n"])
    }

    @Test("Clients are told in the forms of Redis")
    func forms() throws {
        let topology = try topology(servedBy: [2])
        let id = topology.members[0].id
        func reply(_ form: ClusterTopology.Form, _ version: RESPVersion = .two) -> String {
            var writer = RESPWriter(version: version)
            topology.write(as: form, to: &writer)
            return String(decoding: writer.take(), as: UTF8.self)
        }

        let node = "*4\r\n$8\r\n10.0.0.2\r\n:6379\r\n$40\r\n\(id)\r\n"
        #expect(reply(.slots) == "*1\r\n*3\r\n:0\r\n:16383\r\n\(node)*0\r\n")
        #expect(reply(.slots, .three) == "*1\r\n*3\r\n:0\r\n:16383\r\n\(node)%0\r\n")
        #expect(reply(.localID) == "$40\r\n\(id)\r\n")
        #expect(
            reply(.nodes).hasSuffix("\(id) 10.0.0.2:6379@0 myself,master - 0 0 0 connected 0-16383\n\r\n"))
        #expect(reply(.summary).contains("cluster_state:ok\r\ncluster_slots_assigned:16384\r\n"))
        #expect(
            reply(.shards)
                == "*1\r\n*6\r\n$5\r\nslots\r\n*2\r\n:0\r\n:16383\r\n$5\r\nnodes\r\n*1\r\n*14\r\n$2\r\nid\r\n$40\r\n\(id)\r\n"
                + "$4\r\nport\r\n:6379\r\n$2\r\nip\r\n$8\r\n10.0.0.2\r\n$8\r\nendpoint\r\n$8\r\n10.0.0.2\r\n"
                + "$4\r\nrole\r\n$6\r\nmaster\r\n$18\r\nreplication-offset\r\n:0\r\n$6\r\nhealth\r\n$6\r\nonline\r\n"
                + "$2\r\nid\r\n" + reply(.localShardID)
        )
    }

    @Test("Without the setting the commands are refused in the words of Redis")
    func off() {
        let harness = SessionHarness()
        for command in ["CLUSTER SLOTS", "CLUSTER KEYSLOT a", "READONLY"] {
            #expect(harness.command(command) == "-ERR This instance has cluster support disabled\r\n")
        }
    }

    @Test("A client learns the slot of a key, and may say what it wants to read")
    func on() {
        let harness = SessionHarness(configuration: SessionConfiguration(isCluster: true))

        #expect(harness.command("CLUSTER KEYSLOT foo") == ":12182\r\n")
        #expect(harness.command("CLUSTER KEYSLOT {a}b") == ":15495\r\n")
        #expect(harness.command("READONLY") == "+OK\r\n")
        #expect(harness.command("HELLO").contains("$4\r\nmode\r\n$7\r\ncluster\r\n"))
    }

    @Test("A node counts the keys that it holds of a slot")
    func keysInSlot() {
        let harness = SessionHarness(configuration: SessionConfiguration(isCluster: true))
        for command in ["SET {a}1 v", "SET {a}2 v", "SET {a}3 v", "SET foo v", "DEL {a}2"] {
            _ = harness.command(command)
        }

        let replies = ["15495", "0", "16384", "x"].map { harness.command("CLUSTER COUNTKEYSINSLOT \($0)") }

        #expect(
            replies == [
                ":2\r\n", ":0\r\n", "-ERR Invalid slot\r\n",
                "-ERR value is not an integer or out of range\r\n",
            ])
    }
}
