package import GridDeterminism

/// What only the program that runs the node can measure.
package struct ProgramStatistics: Sendable {
    let droppedLogLineCount: UInt64
    /// When the certificate of each port that has one expires.
    let certificateExpiries: [(port: String, time: WallTime)]

    package init(droppedLogLineCount: UInt64 = 0, certificateExpiries: [(port: String, time: WallTime)] = [])
    {
        self.droppedLogLineCount = droppedLogLineCount
        self.certificateExpiries = certificateExpiries
    }
}
