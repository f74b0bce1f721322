import GridDeterminism
import Testing

@testable import GridSimulatedCluster
@testable import GridSimulator

@Suite("The account of a run")
struct TimelineTests {
    @Test("Faults are told however often views have changed before")
    func faultsAfterChatter() {
        var trace = Trace(sink: nil)
        for number in 0..<100_000 {
            let time = Instant.zero + .milliseconds(number)
            trace.note(TimelineEntry(time: time, kind: .view, member: 0, text: "a view changes"))
        }

        trace.note(TimelineEntry(time: .zero + .seconds(100), kind: .fault, text: "fault: crash a"))

        #expect(trace.notes.last?.text == "fault: crash a")
        #expect(trace.notes.count < 100_000)
        #expect(trace.notes.dropLast().last?.kind == .other)
    }
}
