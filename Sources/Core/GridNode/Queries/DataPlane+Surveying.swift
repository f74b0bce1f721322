import GridCollections
package import GridDeterminism
import GridIdentity
import GridLink
import GridPlacement
package import GridReplication
import GridStore
import GridWire

/// Questions about all keys of the cluster: one member after the other is asked for what it holds.
extension DataPlane {
    /// Begins what a user asks for; the answer comes as a ``CompletedSurvey``, perhaps with the effects of this call.
    package mutating func begin(
        _ survey: ClusterSurvey, at now: Moment, into effects: inout DataPlaneEffects
    ) -> SurveyID {
        let ownership = replica.ownership
        let id = SurveyID(rawValue: nextNumber)
        nextNumber += 1
        do throws(OperationFailure) {
            try replica.checkIsServing()
            guard ownership.localIndex != nil else { throw .notReady }
            let maximum = configuration.maximumOperationCount
            guard surveys.count < maximum else {
                throw .overloaded(pending: surveys.count, maximum: maximum)
            }
        } catch {
            effects.surveyed.append(CompletedSurvey(survey: id, result: .failure(error)))
            return id
        }
        if case .flush(let space) = survey {
            fences.begin(id, of: space, over: &rpc, at: now, into: &effects)
            links.flush(into: &effects.links)
            return id
        }
        let operation = SurveyOperation(
            survey, in: ownership.table, localKeyCount: replica.store.liveEntryCount)
        let key = surveys.insert(
            Survey(id: id, ownership: ownership, operation: operation, needsBarrier: barrier.isNeeded))
        advance(key, at: now, into: &effects) { $0.step }
        links.flush(into: &effects.links)
        return id
    }

    /// Lets something happen to a survey and does what follows; what this node holds is looked up at once.
    private mutating func advance(
        _ key: Survey.Key, at now: Moment, into effects: inout DataPlaneEffects,
        _ event: (inout SurveyOperation) -> SurveyOperation.Step
    ) {
        let replica = replica
        let advanced = surveys.update(key) { survey -> (SurveyOperation.Step?, Ownership) in
            var step = event(&survey.operation)
            while case .ask(let member, let question) = step {
                if question.takesKeysOfAnyOwner, exchange(&survey.needsBarrier, with: false) {
                    return (nil, survey.ownership)
                }
                guard member == survey.ownership.localIndex else { break }
                step = survey.operation.receive(replica.answer(question, at: now.wall))
            }
            return (step, survey.ownership)
        }
        guard let (step, ownership) = advanced else { return }
        switch step {
        case nil:
            resumeSurvey(
                barrier.begin(for: key, over: &rpc, at: now, into: &effects), at: now, into: &effects)
        case .ask(let member, let question):
            let purpose = PeerRequest.Purpose.survey(key)
            let request = rpc.ask(
                ownership.addresses[Int(member)], kind: DataKind.survey, purpose: purpose, at: now,
                into: &effects
            ) { $0.write(question) }
            guard let request else { return surveyFailed(key, at: now, into: &effects) }
            deadlines.add(.request(request), at: now.instant + configuration.readTimeout)
        case .finished(let findings):
            finish(key, with: .success(findings), into: &effects)
        case .failed(let silent):
            let failure = OperationFailure.ownersUnreachable(
                answered: 0, required: 1, unreachable: ownership.nodes(silent))
            finish(key, with: .failure(failure), into: &effects)
        }
    }

    /// Goes on with a survey that has waited at the barrier, if there is one.
    mutating func resumeSurvey(_ key: Survey.Key?, at now: Moment, into effects: inout DataPlaneEffects) {
        if let key { advance(key, at: now, into: &effects) { $0.step } }
    }

    private mutating func finish(
        _ key: Survey.Key, with result: Result<SurveyFindings, OperationFailure>,
        into effects: inout DataPlaneEffects
    ) {
        guard let survey = surveys.remove(key) else { return }
        effects.surveyed.append(CompletedSurvey(survey: survey.id, result: result))
    }

    mutating func receivedSurveyAnswer(
        _ answer: MemberAnswer, for key: Survey.Key, at now: Moment, into effects: inout DataPlaneEffects
    ) {
        advance(key, at: now, into: &effects) { $0.receive(answer) }
    }

    /// A member did not answer; when it has left meanwhile, the others have what it had.
    mutating func surveyFailed(_ key: Survey.Key, at now: Moment, into effects: inout DataPlaneEffects) {
        let latest = replica.ownership
        let isReplaced = surveys.update(key) { survey in
            guard survey.ownership !== latest, latest.localIndex != nil else { return false }
            survey.ownership = latest
            return true
        }
        advance(key, at: now, into: &effects) { operation in
            isReplaced == true ? operation.restart(in: latest.table) : operation.fail()
        }
    }

    // MARK: Serving

    mutating func receiveSurvey(
        _ reader: inout WireReader, _ header: DataHeader, on link: LinkID, at now: Moment
    ) throws(WireError) {
        let answer = replica.answer(try reader.readMemberQuestion(), at: now.wall)
        rpc.reply(kind: DataKind.surveyAnswer, to: header.request, on: link, at: now) { $0.write(answer) }
    }
}

/// A question about all keys, while it is under way.
struct Survey: Sendable {
    typealias Key = GenerationalTable<Survey>.Key

    let id: SurveyID
    /// The ownership by which members are asked.
    var ownership: Ownership
    var operation: SurveyOperation
    /// Whether it has to pass a ``DeliveryBarrier`` before it takes keys of members that are not their primaries.
    var needsBarrier: Bool
}

extension MemberQuestion {
    fileprivate var takesKeysOfAnyOwner: Bool {
        switch self {
        case .list(let question): question.isThorough
        case .draw: true
        case .count, .clientAddress, .custody: false
        }
    }
}
