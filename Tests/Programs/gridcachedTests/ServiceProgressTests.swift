import GridDeterminism
import Testing

@testable import gridcached

@Suite("What systemd is told")
struct ServiceProgressTests {
    private let start = Instant.zero
    private let moreTime = ServiceSupervisor.State.starting(within: .seconds(90))

    @Test("A node that is not ready asks for more time for as long as that lasts, and says why")
    func waiting() {
        var progress = ServiceProgress()

        let news = [0, 1, 2, 86_400].map {
            progress.observe(obstacle: "alone", memberCount: 1, at: start + .seconds($0))
        }
        let changed = progress.observe(obstacle: "syncing", memberCount: 2, at: start + .seconds(86_400))

        let alone = [moreTime, .status("not ready: alone")]
        #expect(news == [alone, [], alone, alone])
        #expect(changed == [moreTime, .status("not ready: syncing")])
        #expect(progress.afterReload == [])
    }

    @Test("A node reports ready once, and then only changes its status line")
    func running() {
        var progress = ServiceProgress()

        let news = [nil, nil, "drained", nil].map {
            progress.observe(obstacle: $0, memberCount: 3, at: start)
        }

        let serving = ServiceSupervisor.State.status("serving as one of 3 members")
        #expect(news == [[.ready, serving], [], [.status("not ready: drained")], [serving]])
        #expect(progress.afterReload == [.ready])
    }

    @Test("A node that stops neither becomes ready nor extends its start", arguments: [nil, "alone"])
    func stopping(obstacle: String?) {
        var progress = ServiceProgress()

        let last = progress.stop(within: .seconds(7))
        let later = progress.observe(obstacle: obstacle, memberCount: 1, at: start)

        #expect(last == [.stopping(within: .seconds(7)), .status("leaving the cluster")])
        #expect(later == [])
    }

    @Test("A status line cannot carry a further message")
    func oneLine() { #expect(ServiceSupervisor.text(of: .status("a\nREADY=1")) == "STATUS=a READY=1") }
}
