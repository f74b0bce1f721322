import GridDeterminism
import GridIdentity
import GridVersioning
import Testing

@testable import GridNode
@testable import GridReplication

@Suite("A machine that was suspended")
struct SuspendTests {
    private let cluster = PlaneCluster(2)

    @Test("A renewal whose answer has waited out a suspend grants no time after it")
    func renewalBeforeSuspend() {
        let (source, before) = (CopySource(), cluster.wire.moment(of: 0))
        let end = Moment(instant: before.instant + .seconds(1), wall: before.wall + .seconds(1))
        source.noteRequest(until: end)
        source.noteRequest(
            until: Moment(instant: end.instant + .milliseconds(300), wall: end.wall + .seconds(3_600)))

        _ = source.receive(
            InvalidationMessage(
                invalidations: [], position: .init(stream: 1, number: 1), leaseEnd: end.instant),
            at: before.instant + .milliseconds(300))

        #expect(source.wallEnd == end.wall)
    }

    @Test(
        "It stamps by its wall clock at once only if the operating system reports the suspend",
        arguments: [true, false])
    func stamps(isReported: Bool) {
        let (replica, before) = (cluster.replicas[0], cluster.wire.moment(of: 0))
        let after = Moment(instant: before.instant, wall: before.wall + .seconds(3_600))
        replica.time.noteSuspension(total: .zero, at: before)
        replica.followClock(at: before)

        replica.time.noteSuspension(total: .seconds(isReported ? 3_600 : 0), at: after)

        #expect(
            replica.clock.stamp(at: after.wall).wall == (isReported ? after.wall : before.wall + .seconds(1)))
        #expect(replica.time.continuousTime(at: .zero) == .zero + .seconds(isReported ? 3_600 : 0))
        #expect(
            replica.primaryState.confirmed.contains(KeySlot(of: cluster.key(ownedBy: [0, 1]).span))
                != isReported)
    }

    @Test("It notices the stall although its clock was set back before")
    func setBack() {
        let key = cluster.key(ownedBy: [0, 1])
        cluster.warmUp()
        cluster.plant("100", key, at: 0, age: .seconds(60))
        cluster.plant("500", key, at: 1, age: .seconds(30))
        let (stalls, wall) = (cluster.replicas[0].stalls, cluster.wire.moment(of: 0).wall)
        stalls.begin(for: DataPlaneConfiguration(), at: wall + .seconds(3_600))
        stalls.noteRunning(at: wall - .seconds(5))
        stalls.noteRunning(at: wall)

        cluster.wait(for: incrementing(key), at: 0)

        #expect(cluster.held(key, at: 0) == "501")
    }
}
