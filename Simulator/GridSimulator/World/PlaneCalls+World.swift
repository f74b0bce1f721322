import GridNode
import GridReplication
import GridSimulatedCluster

extension PlaneCalls {
    /// Makes a request at a process; `completion` is called in an event of its own.
    static func perform(
        _ request: CacheRequest, at life: MemberLife, plane: Int, in world: World,
        _ completion: @escaping (CacheAnswer?, World) -> Void
    ) {
        call(life, plane: plane, in: world, completion) { box, finish, world in
            let plane = plane % life.planes.count
            admit(request, at: life, plane: plane, in: world, finish) { [unowned world] finish in
                world.cluster.drivePlane(plane, of: life) { plane, moment, effects in
                    switch plane.begin(request, at: moment, into: &effects) {
                    case .answered(let answer): finish(answer)
                    case .pending(let id): box.add(id, finish)
                    }
                }
            }
        }
    }

    /// Calls `begin` once the plane's gate, if it has one, has room for the request.
    private static func admit(
        _ request: CacheRequest, at life: MemberLife, plane: Int, in world: World,
        _ finish: @escaping (CacheAnswer?) -> Void,
        _ begin: @escaping (@escaping (CacheAnswer?) -> Void) -> Void
    ) {
        guard let gate = world.gates?.gate(plane, of: life), !request.usesLocks else { return begin(finish) }
        let lane = gate.lane(for: request, byteCount: request.byteCount)
        let take = { [unowned world] in
            guard !life.isOver else { return finish(nil) }
            let charge = gate.charge(lane, byteCount: request.byteCount, at: world.now)
            begin { [unowned world] answer in
                if let answer { gate.release(charge, with: answer, at: world.now) }
                finish(answer)
            }
        }
        if gate.isOpen(lane, at: world.now) { take() } else { gate.wait(in: lane, take) }
    }

    /// The same for a survey, whose failure is `nil`, too.
    static func perform(
        _ clusterQuery: ClusterQuery, at life: MemberLife, plane: Int, in world: World,
        _ completion: @escaping (ClusterQueryResults?, World) -> Void
    ) {
        call(life, plane: plane, in: world, completion) { box, finish, world in
            world.cluster.drivePlane(plane % life.planes.count, of: life) { plane, moment, effects in
                box.add(plane.begin(clusterQuery, at: moment, into: &effects), finish)
            }
        }
    }

    private static func call<Answer>(
        _ life: MemberLife, plane: Int, in world: World, _ completion: @escaping (Answer?, World) -> Void,
        _ begin: @escaping (PlaneCalls, @escaping (Answer?) -> Void, World) -> Void
    ) {
        let finish: (Answer?) -> Void = { [unowned world] answer in
            world.schedule(at: world.now) { completion(answer, $0) }
        }
        guard !life.isOver else { return finish(nil) }
        guard let end = world.cluster.pauseEnd(of: life.member) else {
            return begin(life.planes[plane % life.planes.count].calls, finish, world)
        }
        world.schedule(at: end) { call(life, plane: plane, in: $0, completion, begin) }
    }
}
