import GridIdentity
import GridPlacement
import GridReplication
import Testing

@testable import GridCommands

@Suite("The topology for clients of Redis Cluster")
struct ClusterTopologyTests {
    private func node(_ number: Int) -> NodeID { NodeID(name: "node-\(number)", epoch: 1) }

    private func topology(servedBy numbers: [Int], at local: Int? = nil, replicaCount: Int = 2) throws
        -> ClusterTopology
    {
        let table = PlacementTable(
            members: (0..<3).map { RingMember(id: node($0)) },
            configuration: PlacementConfiguration(virtualNodeCount: 16, replicaCount: replicaCount))
        let members = try numbers.map { number in
            ServingMember(node: node(number), address: try #require(NodeAddress("10.0.0.\(number):6379")))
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
                == "*1\r\n*4\r\n$5\r\nslots\r\n*2\r\n:0\r\n:16383\r\n$5\r\nnodes\r\n*1\r\n*14\r\n$2\r\nid\r\n$40\r\n\(id)\r\n"
                + "$4\r\nport\r\n:6379\r\n$2\r\nip\r\n$8\r\n10.0.0.2\r\n$8\r\nendpoint\r\n$8\r\n10.0.0.2\r\n"
                + "$4\r\nrole\r\n$6\r\nmaster\r\n$18\r\nreplication-offset\r\n:0\r\n$6\r\nhealth\r\n$6\r\nonline\r\n"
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
