import GridDeterminism
import GridDocument
import GridYAML
import Testing

@testable import gridctl

@Suite("What gridctl says of a node")
struct NodeReportTests {
    private func read(_ text: String) throws -> DocumentNode {
        try DocumentReader.read(Array(text.utf8), fileName: "answer")
    }

    private func owner(_ name: String, _ fields: String) -> String {
        #"{"name": "\#(name)", "zone": "", "state": "alive", \#(fields)}"#
    }

    @Test("Columns of numbers are flush right, and nothing follows the last word")
    func table() {
        var table = TextTable("Name", "Address", "Share", "Zone")
        table.append("a", "127.0.0.1:1", "9.0 %", "-")
        table.append("longer", "[::1]:22", "100.0 %", "north")

        #expect(
            table.text() == """
                Name    Address        Share  Zone
                a       127.0.0.1:1    9.0 %  -
                longer  [::1]:22     100.0 %  north
                """)
    }

    @Test("The members are listed with what they hold")
    func members() throws {
        let cluster = try read(
            """
            {"members": [
              {"name": "a", "address": "h:1", "zone": "", "weight": 1, "state": "dead", "is_on_trial": true, "owned_slots": 0},
              {"name": "b", "address": "h:2", "zone": "z", "weight": 2, "state": "alive", "is_on_trial": true, "owned_slots": 8192}
            ]}
            """)

        #expect(
            NodeReport.members(of: cluster).text() == """
                Name  State        Address  Zone  Weight   Share
                a     dead         h:1      -          1   0.0 %
                b     quarantined  h:2      z          2  50.0 %
                """)
    }

    @Test("An explanation tells a missing key from owners that differ or do not answer")
    func explanation() throws {
        let value = #""holds": "value", "version": "1-1", "value_bytes": 5, "ttl_seconds": null"#
        let newer = #""holds": "value", "version": "2-1", "value_bytes": 5, "ttl_seconds": 1.5"#
        let (nothing, silent) = (#""holds": "nothing""#, #""holds": "unknown""#)
        let removed = #""holds": "removed", "version": "3-1""#
        for (fields, expected) in [
            ([value, value], "all owners hold the same version"),
            ([value, newer], "the owners hold different versions"),
            ([value, nothing], "not every owner holds it yet"),
            ([#""holds": "collection", "version": "1-1""#, nothing], "not every owner holds it yet"),
            ([nothing, nothing], "no owner has it"),
            ([removed, nothing], "it was deleted, or has expired"),
            ([nothing, silent], "no responding owner has a value"),
        ] {
            let owners = fields.map { owner("a", $0) }.joined(separator: ",")
            let report = try read(#"{"slot": 7, "owners": [\#(owners)]}"#)
            let text = NodeReport.explanation(of: "key", report)
            #expect(text.hasPrefix("'key' is in slot 7: \(expected)"), "\(text)")
        }
    }

    @Test("A node is asked at the address and with the format that the arguments name")
    func arguments() throws {
        let now = WallTime(milliseconds: 0)
        let command = try NodeCommand(
            Command(["key", "explain", "a/b", "-o", "json", "--address", "h:1"], at: now).arguments)

        #expect(NodeCommand.Question.explain(key: "a/b", keySpace: 3).path == "/v1/owners/a%2Fb?database=3")
        #expect(command.client == NodeClient(address: "http://h:1", token: nil))
        #expect(command.wantsJSON)
    }

    @Test("States have colours for people on a terminal, and columns stay where they are")
    func colours() {
        var table = TextTable("Name", "State", "Zone")
        table.append("dead", "dead", "-")
        table.append("b", "suspected", "-")

        #expect(
            table.text(hasColours: true) == """
                Name  State      Zone
                dead  \u{1B}[31mdead\u{1B}[0m       \("   ")-
                b     \u{1B}[33msuspected\u{1B}[0m  \("   ")-
                """)
        #expect(!table.text().contains("\u{1B}"))
    }

    @Test("Whether a node can be stopped is said for each reason")
    func safety() throws {
        let safe = try read(
            #"{"node": "a", "is_safe": true, "obstacles": [], "remaining_members": 4, "remaining_copies": 3}"#
        )
        let unsafe = try read(#"{"node": "a", "is_safe": false, "obstacles": ["'b' is leaving", "more"]}"#)

        #expect(
            NodeReport.safety(of: safe) == "safe to stop 'a': 4 other members keep 3 replicas of each key")
        #expect(
            NodeReport.safety(of: unsafe)
                == "not safe to stop 'a': 'b' is leaving\nnot safe to stop 'a': more")
    }

    @Test("Hot keys are listed with their sample")
    func hotKeys() throws {
        let statistics = try read(
            """
            {"hot_keys": [
              {"key": "a", "share_per_thousand": 516, "sampled_reads": 16, "sample_size": 31},
              {"key": "b", "share_per_thousand": 90, "sampled_reads": 3, "sample_size": 31},
              {"key": "c", "share_per_thousand": 10}
            ]}
            """)

        #expect(
            NodeReport.hotKeys(of: statistics, limit: 2) == """
                 Reads  Key   Sampled
                51.6 %  'a'  16 of 31
                 9.0 %  'b'   3 of 31
                """)
    }

    @Test("What happened between two pictures is told for each second, unless the node has restarted")
    func rates() throws {
        func numbers(_ milliseconds: Int, _ hits: Int) throws -> TopCommand.Numbers {
            TopCommand.Numbers(milliseconds: milliseconds, statistics: try read(#"{"hits": \#(hits)}"#))
        }
        let former = try numbers(1_000, 100)

        #expect(try numbers(3_000, 300).rate(of: "hits", since: former) == 100)
        #expect(try numbers(3_000, 7).rate(of: "hits", since: former) == nil)
        #expect(try numbers(1_000, 100).rate(of: "hits", since: former) == nil)
    }

    @Test("A picture says which figures are the cluster's and which the node's, and that replicas count")
    func labels() throws {
        let cluster = try read(#"{"cluster": "c", "node": "a", "members": []}"#)
        let load = try read(
            """
            {"members": [{"name": "a"}], "total": {"hits": 1},
             "sync": {"is_complete": true, "owned_slots": 49152, "synced_slots": 49152}}
            """)
        let ownLoad = try read(#"{"total": {"hits": 1}}"#)
        let numbers = TopCommand.Numbers(milliseconds: 0, statistics: try read(#"{"hits": 1}"#))

        let whole = TopCommand.picture(of: cluster, load, numbers, since: nil, hasColours: false)
        let own = TopCommand.picture(of: cluster, ownLoad, numbers, since: nil, hasColours: false)

        let lines: [String] = whole.split(separator: "\n").map { String($0) }
        #expect(lines.first == "Status, with totals of all members")
        #expect(lines.contains("Slots     49152 of 49152 slot replicas synced"))
        #expect(lines.contains("Rates and hot keys of node a only"))
        #expect(own.hasPrefix("Status, with totals of this node only"))
    }

    @Test("All members are queried for the first picture, and then at most every five seconds")
    func loadInterval() {
        func pictures(every seconds: Int) -> [Int] {
            (0...6).filter { TopCommand.isLoadDue(atPicture: $0, intervalInSeconds: seconds) }
        }

        #expect(pictures(every: 1) == [0, 5])
        #expect(pictures(every: 2) == [0, 3, 6])
        #expect(pictures(every: 5) == [0, 1, 2, 3, 4, 5, 6])
    }
}
