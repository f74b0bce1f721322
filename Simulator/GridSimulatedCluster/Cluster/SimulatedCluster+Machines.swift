package import GridDeterminism
import GridIdentity
package import GridLink
import GridMembership
package import GridNode
import GridReplication
import GridStore
import GridVersioning

/// What a driver does for state machines, and no more: report, perform, wake.
extension SimulatedCluster {
    /// Something that happened to a connection of a state machine.
    package enum ConnectionEvent {
        case opened(LinkID)
        case accepted(AcceptedPeer, Connection)
        case received(LinkID, [UInt8])
        case datagram(LinkID, [UInt8])
        case closed(LinkID)

        /// Whether it is messages that the machine reacts to, and not the state of a connection.
        var carriesMessages: Bool {
            switch self {
            case .received, .datagram: true
            case .opened, .accepted, .closed: false
            }
        }
    }

    package func handle(_ event: ConnectionEvent, by machine: Machine, _ life: MemberLife) {
        guard !life.isOver else { return }
        if let number = machine.planeNumber {
            if layout.hasLimitedCapacity, case .received(_, let bytes) = event {
                observer?.spent(messageCount: 0, byteCount: bytes.count, on: number, of: life)
            }
            drivePlane(number, of: life) { plane, moment, effects in
                report(event, to: &plane, machine, life, at: moment, into: &effects)
            }
        } else {
            let former = life.membershipTraffic
            driveNode(of: life) { node, moment, effects in
                report(event, to: &node, machine, life, at: moment, into: &effects)
            }
            guard event.carriesMessages else { return }
            invariants.report(
                .flood, FloodChecker().check(from: former, to: life.membershipTraffic, of: life.member),
                in: self)
        }
    }

    private func report<Owner: LinkOwner & ~Copyable>(
        _ event: ConnectionEvent, to owner: inout Owner, _ machine: Machine, _ life: MemberLife,
        at moment: Moment, into effects: inout Owner.Effects
    ) {
        switch event {
        case .opened(let link):
            offerDatagrams(on: link, to: &owner)
            owner.opened(link, at: moment, into: &effects)
        case .received(let link, let bytes): owner.receive(bytes.span, on: link, at: moment, into: &effects)
        case .datagram(let link, let bytes):
            owner.receiveDatagram(bytes.span, on: link, at: moment, into: &effects)
        case .closed(let link): owner.closed(link, reason: .reset, at: moment, into: &effects)
        case .accepted(let peer, let connection):
            let link = owner.accept(peer, at: moment, into: &effects)
            offerDatagrams(on: link, to: &owner)
            connection[.server].link = link
            life.remember(connection, .server, as: link, machine)
        }
    }

    private func offerDatagrams<Owner: LinkOwner & ~Copyable>(on link: LinkID, to owner: inout Owner) {
        guard let limit = network.conditions.maximumDatagramByteCount else { return }
        owner.links.offerDatagrams(upTo: limit, on: link)
    }

    // MARK: The control plane

    package func driveNode(of life: MemberLife, _ body: (inout Node, Moment, inout NodeEffects) -> Void) {
        let member = members[life.member]
        var effects = NodeEffects()
        swap(&effects, &spareNodeEffects)
        defer {
            effects.removeAll()
            swap(&effects, &spareNodeEffects)
        }
        // Not everything that a node does looks at its view.
        effects.viewRevision = life.viewRevision
        let separationCount = life.node.separationCount
        body(&life.node, member.moment(at: now), &effects)
        life.noteView(effects.viewRevision)
        if life.node.separationCount != separationCount {
            life.isStoreUsed = true
            epochOfViews += 1
            observer?.discardedOldEntries(of: nil, by: life)
        }
        perform(effects.links, of: .control, life)
        for change in effects.changes { noteChange(change, seenBy: life) }
        for seed in effects.lookUps { queue.schedule(.lookedUp(life, seed), at: now + Self.lookUpTime) }
        if let ownership = effects.ownership {
            life.isStoreUsed = true
            life.ownershipCount += 1
            life.latestOwnershipAt = now
            let gainedSlotCount = ownership.localSlots.subtracting(life.ownedSlots).count
            life.ownedSlots = ownership.localSlots
            epochOfViews += 1
            noteOwnership(ownership, of: life)
            observer?.placed(by: life, gainedSlotCount: gainedSlotCount)
            for number in life.planes.indices { post(.ownership(ownership), to: number, of: life) }
        }
        if !effects.overdueSlots.isEmpty {
            life.isStoreUsed = true
            observer?.discardedOldEntries(of: effects.overdueSlots, by: life)
        }
        if !effects.forgottenSlots.isEmpty {
            life.isStoreUsed = true
            observer?.dropped(effects.forgottenSlots, by: life)
        }
        for outbox in effects.wokenOutboxes { post(.wokenOutbox(outbox), of: life) }
        BackgroundWork(of: life, in: self).wakeIfWanted()
        scheduleWake(of: .control, life, at: life.node.nextDeadline)
    }

    /// How long a name server takes.
    private static let lookUpTime: Duration = .milliseconds(1)

    /// Every member is found under its name.
    func lookedUp(_ seed: NodeAddress, by life: MemberLife) {
        guard !life.isOver, !isDeferred(.lookedUp(life, seed), by: members[life.member], on: .control) else {
            return
        }
        driveNode(of: life) { node, moment, effects in
            node.found(seed, at: [seed], now: moment, into: &effects)
        }
    }

    /// How long a data plane's word takes to the thread of the control plane.
    private static let mailTime: Duration = .microseconds(10)

    func compareView(with dissenter: NodeAddress, by life: MemberLife) {
        guard !life.isOver, !isDeferred(.dissent(life, dissenter), by: members[life.member], on: .control)
        else { return }
        driveNode(of: life) { node, moment, effects in
            node.compareView(with: dissenter, at: moment, into: &effects)
        }
    }

    // MARK: The data planes

    package func drivePlane(
        _ number: Int, of life: MemberLife, _ body: (inout DataPlane, Moment, inout DataPlaneEffects) -> Void
    ) {
        let box = life.planes[number]
        life.isStoreUsed = true
        var effects = DataPlaneEffects()
        swap(&effects, &sparePlaneEffects)
        defer {
            effects.removeAll()
            swap(&effects, &sparePlaneEffects)
        }
        let formerCount = layout.hasLimitedCapacity ? box.messageCount : 0
        body(&box.plane, members[life.member].moment(at: now), &effects)
        if layout.hasLimitedCapacity {
            observer?.spent(
                messageCount: box.messageCount - formerCount, byteCount: effects.links.writtenByteCount,
                on: number, of: life)
        }
        perform(effects.links, of: .plane(number), life)
        for completed in effects.completed
        where observer?.take(completed, from: life, plane: number) != true && !box.calls.take(completed) {
            guard let operation = box.operations.removeValue(forKey: completed.operation.rawValue) else {
                invariants.report(.unknownAnswer, "\(life.id) answered an operation twice", in: self)
                continue
            }
            observer?.finish(operation, with: completed.answer)
        }
        for completed in effects.completedQueries
        where observer?.take(completed, from: life, plane: number) != true && !box.calls.take(completed) {
            finish(completed, of: life)
        }
        for message in life.messages?.take() ?? [] {
            for observer in messageObservers { observer(message, life) }
        }
        if let dissenter = effects.dissenter {
            queue.schedule(.dissent(life, dissenter), at: now + Self.mailTime)
        }
        for outbox in effects.wokenOutboxes { post(.wokenOutbox(outbox), of: life) }
        for waiter in effects.wokenWaiters { post(.wokenWaiter(waiter), to: waiter.plane, of: life) }
        if effects.hasOpenRequestBatches {
            // Now and then an iteration takes long, so that request batches have several requests.
            var chance = random.stream(.lateness, UInt64(life.member), UInt64(number), now.nanoseconds)
            let rest: Duration = chance.next(below: 8) == 0 ? .milliseconds(1) : .microseconds(20)
            queue.schedule(
                .mail(life, plane: number, .requestBatches), at: now + chance.duration(in: .zero...rest))
        }
        BackgroundWork(of: life, in: self).wakeIfWanted()
        scheduleWake(of: .plane(number), life, at: box.plane.nextDeadline)
    }

    /// Passes a woken outbox to the data plane that flushes it.
    func post(_ mail: PlaneMail, of life: MemberLife) {
        guard case .wokenOutbox(let outbox) = mail else { preconditionFailure("only outboxes have a plane") }
        life.wake(outbox, at: now)
        post(mail, to: Int(outbox.number) % life.planes.count, of: life)
    }

    /// Leaves a message for the thread of a data plane; messages arrive in order, a little later.
    func post(_ mail: PlaneMail, to number: Int, of life: MemberLife) {
        var chance = random.stream(
            .lateness, UInt64(life.member), UInt64(number), now.nanoseconds, UInt64(life.number))
        let box = life.planes[number]
        box.latestMail = max(
            box.latestMail, now + chance.duration(in: .microseconds(1) ... .microseconds(30)))
        queue.schedule(.mail(life, plane: number, mail), at: box.latestMail)
    }

    func deliver(_ mail: PlaneMail, to number: Int, of life: MemberLife) {
        guard !life.isOver,
            !isDeferred(.mail(life, plane: number, mail), by: members[life.member], on: .plane(number))
        else { return }
        record(.mail, life, machine: .plane(number))
        drivePlane(number, of: life) { plane, moment, effects in
            switch mail {
            case .ownership(let ownership):
                plane.ownershipChanged(to: ownership, at: moment, into: &effects)
            case .wokenOutbox(let outbox):
                plane.outboxWoke(outbox, at: moment, into: &effects)
            case .wokenWaiter(let waiter):
                plane.resume(waiter, at: moment, into: &effects)
            case .compared(let result):
                plane.resume(with: result, at: moment, into: &effects)
            case .requestBatches:
                plane.sendRequestBatches(at: moment, into: &effects)
            }
        }
    }

    // MARK: Waking

    private func scheduleWake(of machine: Machine, _ life: MemberLife, at deadline: Instant?) {
        guard !life.isOver, deadline != life.deadlines[machine.index] else { return }
        life.deadlines[machine.index] = deadline
        // As on a real event loop, a timer that has fired keeps its turn; otherwise a backlog of input could postpone it again and again.
        if life.wakes[machine.index].map({ $0 < now }) == true { return }
        guard let deadline, deadline < .distantFuture else {
            life.wakes[machine.index] = nil
            return alarms.cancel(alarmOwner(life.member, machine))
        }
        var chance = random.stream(
            .lateness, UInt64(life.member), UInt64(machine.index), deadline.nanoseconds)
        // Timers of operating systems are late, never early.
        let due = max(deadline + members[life.member].stoppedTime, now)
        let time = due + chance.duration(in: .microseconds(1) ... .milliseconds(1))
        life.wakes[machine.index] = time
        alarms.set(alarmOwner(life.member, machine), at: queue.takePosition(at: time))
    }

    /// Sets the alarms again after the monotonic clock has stood still; those that went off meanwhile are void.
    func postponeWakes(of life: MemberLife) {
        for index in life.deadlines.indices {
            let deadline = life.deadlines[index].take()
            life.wakes[index] = nil
            scheduleWake(of: Machine(index: index), life, at: deadline)
        }
    }

    func wake(_ life: MemberLife, _ machine: Machine, scheduledAt time: Instant) {
        guard !life.isOver, life.wakes[machine.index] == time,
            !isDeferred(.wake(life, machine, at: time), by: members[life.member], on: machine)
        else { return }
        life.wakes[machine.index] = nil
        life.deadlines[machine.index] = nil
        record(.wake, life, machine: machine)
        if let number = machine.planeNumber {
            drivePlane(number, of: life) { plane, moment, effects in
                plane.reachedDeadline(at: moment, into: &effects)
            }
        } else {
            driveNode(of: life) { node, moment, effects in node.reachedDeadline(at: moment, into: &effects) }
        }
    }
}

extension [LinkEffect] {
    fileprivate var writtenByteCount: Int {
        reduce(0) { if case .write(_, let bytes) = $1 { $0 + bytes.count } else { $0 } }
    }
}
