import GridCollections
import Testing

@testable import GridAdmin

@Suite("What an operator changes by HTTP")
struct ControlRouteTests {
    /// What the program was told.
    private final class Program: Sendable {
        let level = Locked("info")
        let isEnding = Locked(false)
        let isRestarting = Locked(false)
        let isDrained = Locked(false)

        var controls: ProgramControls {
            ProgramControls(
                logLevel: { self.level.withLock { $0 } },
                setLogLevel: { name in
                    guard ["info", "debug"].contains(name) else { return false }
                    self.level.withLock { $0 = name }
                    return true
                },
                end: { isRestart in
                    self.isEnding.withLock { $0 = true }
                    self.isRestarting.withLock { $0 = isRestart }
                },
                setDrained: { isDrained in self.isDrained.withLock { $0 = isDrained } })
        }
    }

    private let program = Program()
    private let readiness = ReadinessProbe()

    private func ask(_ method: String, _ path: String, _ body: String = "") -> HTTPResponse {
        ControlRoute(controls: program.controls, readiness: readiness, clientCount: 7)
            .response(to: HTTPRequest(method, path, body: Array(body.utf8)))
    }

    @Test("A node is drained, tells how many clients it still has, and is taken back")
    func drain() {
        let answer = String(decoding: ask("PUT", "/v1/drain").body, as: UTF8.self)
        #expect(answer.contains(#""is_drained": true"#) && answer.contains(#""clients": 7"#))
        #expect(readiness.isDrained && program.isDrained.withLock { $0 })

        #expect(ask("DELETE", "/v1/drain").status == .ok)
        #expect(!readiness.isDrained && !program.isDrained.withLock { $0 })
    }

    @Test("The level of the log is read and set, and a level that is none changes nothing")
    func logLevel() {
        #expect(ask("PUT", "/v1/log-level", "debug\n").status == .noContent)
        #expect(ask("GET", "/v1/log-level").body == Array("debug\n".utf8))
        #expect(ask("PUT", "/v1/log-level", "loud").status == .badRequest)
        #expect(ask("GET", "/v1/log-level").body == Array("debug\n".utf8))
    }

    @Test("Nothing changes by a method that a page of another origin may send")
    func methods() {
        for path in ControlRoute.paths {
            #expect(ask("POST", String(path), "debug").status == .methodNotAllowed)
        }
        #expect(ask("GET", "/v1/leave").status == .methodNotAllowed)
        #expect(!program.isEnding.withLock { $0 } && !readiness.isDrained)

        #expect(ask("PUT", "/v1/leave").status == .noContent)
        #expect(program.isEnding.withLock { $0 } && !program.isRestarting.withLock { $0 })
    }

    @Test("A leave can be for a restart")
    func restart() {
        #expect(ask("PUT", "/v1/leave?restart=soon").status == .badRequest)
        #expect(!program.isEnding.withLock { $0 })

        #expect(ask("PUT", "/v1/leave?restart=true").status == .noContent)
        #expect(program.isRestarting.withLock { $0 })
    }
}
