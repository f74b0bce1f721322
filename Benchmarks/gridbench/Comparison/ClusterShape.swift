/// The size of a cluster; its peer is a primary with replicas that holds as many copies.
struct ClusterShape {
    let nodeCount: Int
    let copyCount: Int

    static let named = [
        (name: "single", shape: ClusterShape(nodeCount: 1, copyCount: 1)),
        (name: "copies", shape: ClusterShape(nodeCount: 3, copyCount: 3)),
        (name: "forward", shape: ClusterShape(nodeCount: 6, copyCount: 2)),
    ]
}
