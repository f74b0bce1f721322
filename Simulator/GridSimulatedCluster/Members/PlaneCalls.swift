import GridNode
import GridReplication

/// The calls to one data plane whose answers go to closures; each is called once, with `nil` if the process ends first.
final class PlaneCalls {
    private var requests: [(id: UInt64, completion: (CacheAnswer?) -> Void)] = []
    private var surveys: [(id: SurveyID, completion: (SurveyFindings?) -> Void)] = []

    /// Makes a request at a process; `completion` is called in an event of its own.
    static func perform(
        _ request: CacheRequest, at life: MemberLife, plane: Int, in world: World,
        _ completion: @escaping (CacheAnswer?, World) -> Void
    ) {
        call(life, plane: plane, in: world, completion) { box, finish, world in
            world.drivePlane(plane % life.planes.count, of: life) { plane, moment, effects in
                switch plane.begin(request, at: moment, into: &effects) {
                case .answered(let answer): finish(answer)
                case .pending(let id): box.requests.append((id.rawValue, finish))
                }
            }
        }
    }

    /// The same for a survey, whose failure is `nil`, too.
    static func perform(
        _ survey: ClusterSurvey, at life: MemberLife, plane: Int, in world: World,
        _ completion: @escaping (SurveyFindings?, World) -> Void
    ) {
        call(life, plane: plane, in: world, completion) { box, finish, world in
            world.drivePlane(plane % life.planes.count, of: life) { plane, moment, effects in
                box.surveys.append((plane.begin(survey, at: moment, into: &effects), finish))
            }
        }
    }

    /// Returns whether the answer was to one of these calls.
    func take(_ completed: CompletedOperation) -> Bool {
        guard let index = requests.firstIndex(where: { $0.id == completed.operation.rawValue }) else {
            return false
        }
        requests.remove(at: index).completion(completed.answer)
        return true
    }

    func take(_ completed: CompletedSurvey) -> Bool {
        guard let index = surveys.firstIndex(where: { $0.id == completed.survey }) else { return false }
        surveys.remove(at: index).completion(try? completed.result.get())
        return true
    }

    /// The process has ended.
    func abandon() {
        for request in exchange(&requests, with: []) { request.completion(nil) }
        for survey in exchange(&surveys, with: []) { survey.completion(nil) }
    }

    private static func call<Answer>(
        _ life: MemberLife, plane: Int, in world: World, _ completion: @escaping (Answer?, World) -> Void,
        _ begin: @escaping (PlaneCalls, @escaping (Answer?) -> Void, World) -> Void
    ) {
        let finish: (Answer?) -> Void = { [unowned world] answer in
            world.queue.schedule(.step { completion(answer, $0) }, at: world.now)
        }
        guard !life.isOver else { return finish(nil) }
        guard let end = world.pauseEnd(of: life.member) else {
            return begin(life.planes[plane % life.planes.count].calls, finish, world)
        }
        world.queue.schedule(.step { call(life, plane: plane, in: $0, completion, begin) }, at: end)
    }
}
