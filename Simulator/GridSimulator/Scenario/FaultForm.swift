import GridDocument
import GridSimulatedCluster

/// How one kind of fault is written in a scenario, and what it means.
///
/// An entry of a timeline is a map with the time and one key that names the kind:
///
///     - {at: 8s, pause: b for 3s}
package struct FaultForm {
    /// The key of the entry.
    package let key: String
    /// A value of the key, as a user would write it.
    package let example: String
    /// A sentence for users.
    package let documentation: String
    /// Reads the value; `nil` when it is wrong, which is recorded.
    let read: (FaultReader) -> Fault?
    /// The value of a fault of this kind, `nil` for another kind.
    let write: (Fault) -> DocumentValue?

    /// Every kind, in the order of the reference.
    package static var all: [FaultForm] { ways + processes + machines }
}

extension Fault {
    /// The fault as an entry of a timeline.
    func document(at time: Duration) -> DocumentValue {
        for form in FaultForm.all {
            guard let value = form.write(self) else { continue }
            return .map([.init("at", .text(ScalarSpelling.duration(time))), .init(form.key, value)])
        }
        preconditionFailure("no form of a fault for \(self)")
    }
}

// MARK: The ways between members

extension FaultForm {
    private static var ways: [FaultForm] {
        [
            FaultForm(
                key: "partition", example: "[[a, b], [c]]",
                documentation:
                    "Members of different groups cannot reach each other until `heal`; a member in no "
                    + "group is isolated.",
                read: { $0.partition() },
                write: {
                    guard case .partition(let groups) = $0 else { return nil }
                    return .list(groups.map(names))
                }),
            FaultForm(
                key: "one_way_partition", example: "{from: a, to: [b, c]}",
                documentation: "Traffic from the members in `from` to those in `to` is dropped until `heal`.",
                read: { $0.oneWayPartition() },
                write: {
                    guard case .oneWayPartition(let from, let to) = $0 else { return nil }
                    return .map([.init("from", names(from)), .init("to", names(to))])
                }),
            FaultForm(
                key: "flap", example: "{between: a, and: [b, c], down: 1s, up: 4s}",
                documentation:
                    "The links between these members alternate between `down` and `up` until `heal`; with "
                    + "`from` and `to` instead, only that direction fails.",
                read: { $0.flap() },
                write: {
                    guard case .flap(let flap) = $0 else { return nil }
                    return .map([
                        .init(flap.isOneWay ? "from" : "between", names(flap.sources)),
                        .init(flap.isOneWay ? "to" : "and", names(flap.targets)),
                        .init("down", .text(ScalarSpelling.duration(flap.downTime))),
                        .init("up", .text(ScalarSpelling.duration(flap.upTime))),
                    ])
                }),
            FaultForm(
                key: "heal", example: "true",
                documentation: "All partitions end, and nothing flaps any more.",
                read: { $0.entry.value("heal", as: .heal) },
                write: { $0 == .heal ? .boolean(true) : nil }),
            FaultForm(
                key: "clog", example: "b for 5s",
                documentation: "All traffic to and from the member stalls for that long, then arrives.",
                read: { $0.clog() },
                write: {
                    guard case .clog(let members, let length) = $0 else { return nil }
                    return sentence(members, "for", ScalarSpelling.duration(length))
                }),
            FaultForm(
                key: "forget_connections", example: "b",
                documentation:
                    "All connections of the member are blackholed: they stay open but carry nothing.",
                read: { $0.members("forget_connections").map(Fault.forgetConnections) },
                write: {
                    guard case .forgetConnections(let members) = $0 else { return nil }
                    return names(members)
                }),
            FaultForm(
                key: "network", example: "{delay_mean: 20ms, loss: 5%}",
                documentation:
                    "Changes the network conditions; omitted fields take the scenario's values.",
                read: { .network($0.network($0.entry.map("network"))) },
                write: {
                    guard case .network(let conditions) = $0 else { return nil }
                    return .map(NetworkConditions.fields.written(conditions, comparedWith: nil))
                }),
        ]
    }
}

// MARK: Processes

extension FaultForm {
    private static var processes: [FaultForm] {
        [
            FaultForm(
                key: "crash", example: "b",
                documentation: "The process exits immediately and loses its store.",
                read: { $0.members("crash").map(Fault.crash) },
                write: {
                    guard case .crash(let members) = $0 else { return nil }
                    return names(members)
                }),
            FaultForm(
                key: "restart", example: "b",
                documentation:
                    "The process starts with an empty store and a new epoch, unless it is running.",
                read: { $0.members("restart").map(Fault.restart) },
                write: {
                    guard case .restart(let members) = $0 else { return nil }
                    return names(members)
                }),
            FaultForm(
                key: "restart_unchanged", example: "b",
                documentation:
                    "The process starts with an empty store and its previous epoch, as a restored "
                    + "snapshot would.",
                read: { $0.members("restart_unchanged").map(Fault.restartUnchanged) },
                write: {
                    guard case .restartUnchanged(let members) = $0 else { return nil }
                    return names(members)
                }),
            FaultForm(
                key: "leave", example: "b",
                documentation: "The member hands off its data, leaves the cluster and exits.",
                read: { $0.members("leave").map(Fault.leave) },
                write: {
                    guard case .leave(let members) = $0 else { return nil }
                    return names(members)
                }),
            FaultForm(
                key: "pause", example: "b for 3s",
                documentation:
                    "The process stands still for that long, as by an overloaded machine or a debugger.",
                read: { $0.pause() },
                write: {
                    guard case .pause(let members, let length) = $0 else { return nil }
                    return sentence(members, "for", ScalarSpelling.duration(length))
                }),
            FaultForm(
                key: "slow", example: "b by 5ms for 20s",
                documentation: "Each event takes the process that much longer; events are handled serially.",
                read: { $0.slow() },
                write: {
                    guard case .slow(let members, let each, let time) = $0 else { return nil }
                    let (step, length) = (ScalarSpelling.duration(each), ScalarSpelling.duration(time))
                    return sentence(members, "by", step, "for", length)
                }),
        ]
    }
}

// MARK: Machines

extension FaultForm {
    private static func suspension(_ key: String, byHypervisor: Bool, _ documentation: String) -> FaultForm {
        FaultForm(
            key: key, example: "b for 1m", documentation: documentation,
            read: { $0.suspend(key, byHypervisor: byHypervisor) },
            write: {
                guard case .suspend(let members, let length, byHypervisor) = $0 else { return nil }
                return sentence(members, "for", ScalarSpelling.duration(length))
            })
    }

    private static var machines: [FaultForm] {
        [
            suspension(
                "suspend", byHypervisor: false,
                "The machine sleeps for that long. Its monotonic clock and timers stop, and the operating "
                    + "system reports the sleep."),
            suspension(
                "suspend_vm", byHypervisor: true,
                "A hypervisor stops the machine for that long. Only the wall clock shows it afterwards."),
            FaultForm(
                key: "memory_limit", example: "b to 1MiB",
                documentation: "Sets the member's memory limit from its next start.",
                read: { $0.memoryLimit() },
                write: {
                    guard case .memoryLimit(let members, let limit) = $0 else { return nil }
                    return sentence(members, "to", ScalarSpelling.byteCount(limit))
                }),
            FaultForm(
                key: "exchange_addresses", example: "b with c",
                documentation:
                    "The two members swap addresses at their next start, like containers that "
                    + "reuse an address.",
                read: { $0.exchangeAddresses() },
                write: {
                    guard case .exchangeAddresses(let one, let other) = $0 else { return nil }
                    return sentence([one], "with", ClusterLayout.memberName(other))
                }),
            FaultForm(
                key: "clock_step", example: "b by -300ms",
                documentation: "The wall clock of the member jumps.",
                read: { $0.clockStep() },
                write: {
                    guard case .clockStep(let members, let milliseconds) = $0 else { return nil }
                    let step = ScalarSpelling.duration(.milliseconds(milliseconds.magnitude))
                    return sentence(members, "by", milliseconds < 0 ? "-\(step)" : step)
                }),
            FaultForm(
                key: "clock_drift", example: "b by 2%",
                documentation:
                    "The member's wall clock runs fast or slow by that rate; 0 ends the drift.",
                read: { $0.clockDrift() },
                write: {
                    guard case .clockDrift(let members, let rate) = $0 else { return nil }
                    let share = ScalarSpelling.fraction(partsPerMillion: abs(rate))
                    return sentence(members, "by", rate < 0 ? "-\(share)" : share)
                }),
        ]
    }

    private static func names(_ members: [Int]) -> DocumentValue {
        members.count == 1
            ? .text(ClusterLayout.memberName(members[0]))
            : .list(members.map { .text(ClusterLayout.memberName($0)) })
    }

    private static func sentence(_ members: [Int], _ words: String...) -> DocumentValue {
        .text((members.map(ClusterLayout.memberName) + words).joined(separator: " "))
    }
}

extension ScalarKind where Value == Fault {
    /// `true`, in any of its spellings.
    fileprivate static var heal: ScalarKind {
        ScalarKind(expected: "'true'") {
            ScalarParser.boolean($0) == .success(true) ? .value(.heal) : .mismatch()
        }
    }
}
