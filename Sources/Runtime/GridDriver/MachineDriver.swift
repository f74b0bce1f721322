import GridDeterminism
import GridLink
import GridNode
import GridRuntime
import GridTransport

/// Drives one state machine on one loop: passes it events, performs its effects, and calls it at its deadlines.
///
/// It decides nothing about the protocol. Confined to the thread of its loop. It lives until it is closed.
final class MachineDriver<Machine: DrivenMachine & ~Copyable>: @unchecked Sendable {
    // `@unchecked Sendable`: a reference may be kept anywhere, but every use happens on the loop's thread, which
    // `run` checks.
    // Only `machine` keeps its exclusivity checks: any overlapping access to the other properties would access `machine` first.

    let loop: EventLoop
    private let transport: LinkTransport
    private let timer: LoopTimer
    /// When the timer fires.
    @safe @exclusivity(unchecked) private var alarm = Instant.distantFuture
    /// Whether the timer fired late and was rearmed, so that the sockets are read first.
    private var hasPutOffAlarm = false
    private let clock = SystemClock()
    private let clusterTime: ClusterTime
    private var machine: Machine
    /// The effects that the machine has emitted and that have not been performed yet.
    @safe @exclusivity(unchecked) private var effects = Machine.Effects()
    /// The effects being performed; a separate buffer, because performing one can make the machine emit more.
    @safe @exclusivity(unchecked) private var performing = Machine.Effects()
    @safe @exclusivity(unchecked) private var isPerforming = false
    @safe @exclusivity(unchecked) private var hasMoreEffects = false
    /// Performs the effects other than link effects.
    private let performOthers: (inout Machine.Effects) -> Void

    /// Makes a driver on the current loop, which alone uses `transport` from now on.
    init(
        _ machine: consuming Machine, following clusterTime: ClusterTime, on loop: EventLoop,
        over transport: LinkTransport,
        performOthers: @escaping (inout Machine.Effects) -> Void
    ) {
        precondition(loop.isCurrent, "a driver is made on its own loop, \(loop.name)")
        self.loop = loop
        let replica = machine.replica
        self.machine = machine
        self.clusterTime = clusterTime
        self.performOthers = performOthers
        self.transport = transport
        timer = LoopTimer(on: loop)
        timer.onFire = { [self] in reachedDeadline() }
        transport.onOpened = { [self] link in
            if let names = self.transport.provenNames(on: link) {
                self.machine.links.peerProved(names, on: link)
            }
            offerDatagrams(on: link)
            run { $0.opened(link, at: $1, into: &$2) }
        }
        transport.onReceived = { [self] link, bytes in
            run { machine, now, effects in
                // After a suspend no timer is overdue, so a peer's request can be the first event; check for a stall before serving it.
                replica.noteRunningIfDue(at: now.wall)
                machine.receive(bytes, on: link, at: now, into: &effects)
            }
        }
        transport.onDatagram = { [self] link, bytes in
            run { $0.receiveDatagram(bytes, on: link, at: $1, into: &$2) }
        }
        transport.onSent = { [self] link, byteCount in
            // This produces no effects, so it need not go through `run`.
            self.machine.links.outputLeft(link, byteCount: byteCount)
        }
        transport.onClosed = { [self] link, reason in
            run { $0.closed(link, reason: reason, at: $1, into: &$2) }
        }
    }

    private func reachedDeadline() {
        // Timers run before sockets are read, so a busy thread would time out requests whose answers have already arrived.
        if !exchange(&hasPutOffAlarm, with: false), alarm != .distantFuture,
            loop.now > alarm + .milliseconds(10)
        {
            hasPutOffAlarm = true
            return timer.arm(at: loop.now)
        }
        alarm = .distantFuture
        guard machine.isToTakeLong(at: loop.now) else {
            return run { $0.reachedDeadline(at: $1, into: &$2) }
        }
        loop.withoutHurry { run { $0.reachedDeadline(at: $1, into: &$2) } }
    }

    /// Applies `event` to the machine, then performs its effects and arms the timer.
    ///
    /// With `mayWait`, those two steps are left to a later call, which the caller must guarantee within this loop iteration.
    @discardableResult
    func run<Result>(mayWait: Bool = false, _ event: (inout Machine, Moment, inout Machine.Effects) -> Result)
        -> Result
    {
        precondition(loop.isCurrent, "a machine is driven on its own loop, \(loop.name)")
        let result = event(
            &machine, clusterTime.adjust(Moment(instant: loop.now, wall: clock.wall)), &effects)
        if !mayWait { performEffects() }
        return result
    }

    /// Applies `event`, and sends its messages without waiting for the end of the loop's iteration.
    func runAndFlush(_ event: (inout Machine, Moment, inout Machine.Effects) -> Void) {
        run(mayWait: true, event)
        let linkEffects = effects.links
        performEffects()
        transport.flush(after: linkEffects)
    }

    /// Hands over a connection whose hello was accepted.
    func accept(_ peer: AcceptedPeer, over connection: any HandedOverStream) {
        // If the connection broke meanwhile, the peer reconnects when it needs to.
        guard let stream = try? connection.adopt(on: loop) else { return }
        let now = clusterTime.adjust(Moment(instant: loop.now, wall: clock.wall))
        let link = machine.accept(peer, at: now, into: &effects)
        // The transport must know the connection before the welcome is written to it.
        transport.serve(stream, as: link)
        offerDatagrams(on: link)
        performEffects()
    }

    private func offerDatagrams(on link: LinkID) {
        let byteCount = transport.maximumDatagramByteCount(on: link)
        if byteCount > 0 { machine.links.offerDatagrams(upTo: byteCount, on: link) }
    }

    /// Performs the pending effects, and any further effects that they cause.
    ///
    /// A completion handler may begin the next request at once. The nested call then returns, and the outer call performs its effects.
    private func performEffects() {
        hasMoreEffects = true
        guard !isPerforming else { return }
        isPerforming = true
        while hasMoreEffects {
            hasMoreEffects = false
            swap(&effects, &performing)
            transport.perform(performing.links)
            performOthers(&performing)
            performing.removeAll()
        }
        isPerforming = false
        // Most request deadlines become obsolete, and one spurious wake-up costs less than moving the timer for each.
        guard let deadline = machine.nextDeadline, deadline < alarm else { return }
        alarm = deadline
        timer.arm(at: deadline)
    }

    /// Looks at the machine without changing it.
    func inspect<Result>(_ body: (borrowing Machine) -> Result) -> Result {
        body(machine)
    }

    func close() {
        timer.close()
        transport.closeAll()
    }
}

/// The requirements that a driver has of a state machine, in addition to those of `LinkOwner`.
protocol DrivenMachine: LinkOwner, ~Copyable where Effects: DrivenEffects {
    var replica: Replica { get }
    var nextDeadline: Instant? { mutating get }
    /// Whether the work that is due at `now` is slow enough that the thread should drop to normal priority for it.
    func isToTakeLong(at now: Instant) -> Bool
    mutating func reachedDeadline(at now: Moment, into effects: inout Effects)
}

/// Effects in a buffer that is reused.
protocol DrivenEffects: LinkEffects {
    init()
    mutating func removeAll()
}

extension Node: DrivenMachine {
    func isToTakeLong(at now: Instant) -> Bool { isPlacementDue(at: now) }
}
extension NodeEffects: DrivenEffects {}
extension DataPlane: DrivenMachine {
    func isToTakeLong(at now: Instant) -> Bool { false }
}
extension DataPlaneEffects: DrivenEffects {}
