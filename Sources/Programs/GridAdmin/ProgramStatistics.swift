package import GridDeterminism
package import GridReplication

/// What only the program that runs the node can measure.
package struct ProgramStatistics: Sendable {
    let droppedLogLineCount: UInt64
    /// When the certificate of each port that has one expires.
    let certificateExpiries: [(port: String, time: WallTime)]
    /// The settings that should be the same on all members.
    package var settings: [MemberHealth.Setting] = []
    /// How long a handoff may take; zero if that is unknown.
    package var leaveLimit = Duration.zero

    package init(droppedLogLineCount: UInt64 = 0, certificateExpiries: [(port: String, time: WallTime)] = [])
    {
        self.droppedLogLineCount = droppedLogLineCount
        self.certificateExpiries = certificateExpiries
    }
}
