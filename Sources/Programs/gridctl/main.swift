import GridCommandLine
import GridRuntime

#if canImport(Glibc)
    import Glibc
#else
    import Darwin
#endif

do throws(CommandProblem) {
    // `NO_COLOR` turns colours off; see no-color.org. Safe because `getenv` does not keep the pointer, and its result is not dereferenced.
    let isPlain = unsafe getenv("NO_COLOR") != nil
    let command = try Command(
        Array(CommandLine.arguments.dropFirst()), at: SystemClock().wall,
        hasColours: isatty(1) == 1 && !isPlain)
    let result = try command.run()
    if !result.text.isEmpty, let reason = StandardStream.output.problem(writing: result.text + "\n") {
        throw CommandProblem(message: "the command has run, but its output cannot be written: \(reason)")
    }
    exit(result.isSuccess ? 0 : 1)
} catch {
    StandardStream.error.write("gridctl: \(error.message)\n")
    exit(error.isMisuse ? 2 : 1)
}
