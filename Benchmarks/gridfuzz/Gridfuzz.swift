import GridCommandLine
import GridTLS

#if canImport(Glibc)
    import Glibc
#else
    import Darwin
#endif

/// The program: has libFuzzer make up what comes in at one ``FuzzTarget``.
enum Gridfuzz {
    /// How many arguments are not for libFuzzer.
    static let argumentCount = 2

    private static let usage = """
        gridfuzz TARGET SECRET_FILE [FOLDER] [OPTION]...
            Has libFuzzer make up what a node receives there, and ends when the node would. FOLDER keeps what led
            somewhere new; the options are those of libFuzzer, such as -max_total_time=60.

        The targets are \(FuzzTarget.allCases.map(\.rawValue).joined(separator: " ")).
        """

    /// Sets up the target that the arguments name, or prints the usage and ends the process.
    static func openTarget() -> (Span<UInt8>) -> Void {
        var program = ProgramDescription(name: "gridfuzz", summary: "fuzz what a node receives")
        program.commands = FuzzTarget.allCases.map {
            CommandDescription($0.rawValue, followedBy: CommandOperand(placeholder: "SECRET_FILE"), [], "")
        }
        // All options are libFuzzer's. The usage explains every mistake, so the parser's message is not needed.
        guard
            let command = try? program.parse(
                ["--"] + CommandLine.arguments.dropFirst().prefix(argumentCount)),
            let fuzzTarget = FuzzTarget(rawValue: command.description.name)
        else {
            print(usage)
            exit(2)
        }
        do throws(CredentialProblem) {
            return try fuzzTarget.open(secretPath: command.requiredOperand)
        } catch {
            print("gridfuzz: \(error)")
            exit(2)
        }
    }
}

#if !GRID_FUZZER
    /// Stands in for the `main` of libFuzzer.
    @main
    extension Gridfuzz {
        static func main() {
            _ = openTarget()
            print("gridfuzz was built without libFuzzer; .ci/hunts/20-fuzz builds it with it")
            exit(2)
        }
    }
#endif
