import Foundation
import Testing

/// The result of a program that was run to its end, whatever its exit status.
struct FinishedProgram {
    let status: Int32
    /// Standard output and standard error.
    let output: String

    /// Runs `program` without environment variables, by default outside the checkout.
    init(_ program: URL, _ arguments: [String], in folder: String = "/") async throws {
        let process = try ChildProcess(program, arguments, environment: [:], in: folder)
        await eventually(within: .seconds(60)) { process.exitStatus != nil }
        status = try #require(process.exitStatus, "still runs:\n\(process.output)")
        output = process.output
    }
}
