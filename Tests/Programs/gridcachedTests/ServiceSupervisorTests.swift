import GridDeterminism
import Testing

@testable import gridcached

@Suite("What systemd is told")
struct ServiceSupervisorTests {
    @Test("Signs of life are wanted as often as the variables say, by the process that they name")
    func watchdogTimeout() {
        func watchdogTimeout(_ variables: (String, String)...) -> Duration? {
            ServiceSupervisor(variables, processID: 7).watchdogTimeout
        }

        #expect(watchdogTimeout(("WATCHDOG_USEC", "30000000")) == .seconds(30))
        #expect(watchdogTimeout(("WATCHDOG_USEC", "30000000"), ("WATCHDOG_PID", "7")) == .seconds(30))
        #expect(watchdogTimeout(("WATCHDOG_USEC", "30000000"), ("WATCHDOG_PID", "8")) == nil)
        #expect(watchdogTimeout(("WATCHDOG_USEC", "0")) == nil)
        #expect(watchdogTimeout() == nil)
    }

    @Test("States have the form that sd_notify describes")
    func text() {
        #expect(ServiceSupervisor.text(of: .ready) == "READY=1")
        #expect(ServiceSupervisor.text(of: .starting(within: .seconds(90))) == "EXTEND_TIMEOUT_USEC=90000000")
        #expect(
            ServiceSupervisor.text(of: .reloading(since: Instant(nanoseconds: 5_000_999)))
                == "RELOADING=1\nMONOTONIC_USEC=5000")
        #expect(
            ServiceSupervisor.text(of: .stopping(within: .seconds(2)))
                == "STOPPING=1\nEXTEND_TIMEOUT_USEC=2000000")
    }
}
