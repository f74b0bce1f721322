/// What only the program that runs the node can measure.
package struct ProgramStatistics: Sendable {
    let droppedLogLineCount: UInt64

    package init(droppedLogLineCount: UInt64 = 0) {
        self.droppedLogLineCount = droppedLogLineCount
    }
}
