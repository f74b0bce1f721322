import GridDeterminism
import GridMembership
import GridNode

/// What may happen to a cluster; the raw value is the name in JSON.
enum Incident: String, CaseIterable, Sendable {
    case nodeLoss = "node_loss"
    case zoneLoss = "zone_loss"
    case rollingDeploy = "rolling_deploy"
    case coldStart = "cold_start"
    case warmStart = "warm_start"

    var title: String {
        switch self {
        case .nodeLoss: "loss of a node"
        case .zoneLoss: "loss of a zone"
        case .rollingDeploy: "rolling deploy"
        case .coldStart: "cold start"
        case .warmStart: "warm start"
        }
    }

    var definition: String {
        switch self {
        case .nodeLoss: "The process of the busiest node is killed and stays away."
        case .zoneLoss: "All machines of the busiest zone stop answering and stay away."
        case .rollingDeploy:
            "One node after the other hands off, is down for \(IncidentCourse.downtime.components.seconds) s, and joins empty."
        case .coldStart: "All nodes start empty; the time without any node is not counted."
        case .warmStart:
            "All nodes start from a snapshot taken at their stop; the time without any node is not counted."
        }
    }
}

/// Takes a ``ModelCluster`` through an incident.
struct IncidentCourse {
    private enum Step {
        case stop(Int)
        case start(Int)
        case place(leaving: Int?)
        case awaitHandoff
        case wait(Duration)
        case restore
    }

    static let downtime = Duration.seconds(10)

    /// The next one last.
    private var steps: [Step]
    private var waitEndsAt: WallTime?

    /// `shares`: how busy each node is.
    init(_ incident: Incident, of shape: ClusterShape, shares: [Double]) {
        let (nodes, membership) = (0..<shape.nodeCount, shape.settings.membership)
        func load(_ zone: [Int]) -> Double { zone.reduce(0) { $0 + shares[$1] } }
        let zones = nodes.map { node in nodes.filter { shape.zone(of: $0) == shape.zone(of: node) } }
        // A refused connection starts a probe at once; silence is only noticed by the next regular one.
        func loss(of lost: [Int], refuses: Bool) -> [Step] {
            var accusers = AccuserSet()
            for node in nodes where !lost.contains(node) { accusers.insert(node, wasRefused: refuses) }
            let suspicion = membership.suspicionTimeout(liveMemberCount: nodes.count, accusers: accusers)
            let detection = refuses ? suspicion : membership.probeInterval + suspicion
            return lost.map(Step.stop) + [.wait(detection), .place(leaving: nil), .awaitHandoff]
        }
        let steps: [Step] =
            switch incident {
            case .nodeLoss: loss(of: [nodes.max { shares[$0] < shares[$1] } ?? 0], refuses: true)
            case .zoneLoss: loss(of: zones.max { load($0) < load($1) } ?? [], refuses: false)
            case .rollingDeploy:
                nodes.flatMap { node -> [Step] in
                    [.place(leaving: node), .awaitHandoff, .stop(node), .wait(Self.downtime)]
                        + [.start(node), .place(leaving: nil), .awaitHandoff]
                }
            case .coldStart: nodes.flatMap { [.stop($0), .start($0)] }
            case .warmStart: [.restore]
            }
        self.steps = steps.reversed()
    }

    var isOver: Bool { steps.isEmpty }

    /// Takes the steps that are due.
    mutating func advance(_ cluster: ModelCluster, to now: WallTime) {
        cluster.advance(to: now)
        while let step = steps.last {
            switch step {
            case .stop(let node): cluster.stop(node)
            case .start(let node): cluster.start(node)
            case .place(let leaving): cluster.place(leaving: leaving, at: now)
            case .restore: cluster.restoreFromSnapshot(at: now)
            case .awaitHandoff: if cluster.isHandingOff { return }
            case .wait(let duration):
                waitEndsAt = waitEndsAt ?? now + duration
                guard let end = waitEndsAt, end <= now else { return }
                waitEndsAt = nil
            }
            steps.removeLast()
        }
    }
}
