import GridDocument
import GridSimulatedCluster

extension FieldKind where Value == [Int] {
    /// Members by their names.
    static var members: FieldKind { FieldKind(listOf: .member) { .text(ClusterLayout.memberName($0)) } }
}

extension ScalarKind where Value == Int {
    /// One member by its name.
    fileprivate static var member: ScalarKind {
        ScalarKind(expected: "the name of a node such as 'b'") { text in
            (0..<Scenario.maximumNodeCount).first { ClusterLayout.memberName($0) == text.lowercased() }.map {
                .value($0)
            }
                ?? .mismatch()
        }
    }
}
