import GridCommandLine
import GridRuntime

#if canImport(Glibc)
    import Glibc
#else
    import Darwin
#endif

/// Overwrites the credentials of URLs among the arguments, which other users can read in the process list.
func hideCredentials() {
    for index in 1..<Int(CommandLine.argc) {
        // Safe because the arguments are writable strings that end with a zero, and `CommandLine.arguments` has copied them.
        guard let text = unsafe CommandLine.unsafeArgv[index], let scheme = unsafe strstr(text, "://"),
            let end = unsafe strrchr(scheme, Int32(UInt8(ascii: "@")))
        else { continue }
        unsafe memset(scheme + 3, Int32(UInt8(ascii: "x")), end - (scheme + 3))
    }
}

let arguments = Array(CommandLine.arguments.dropFirst())
hideCredentials()
do throws(CommandProblem) {
    // `NO_COLOR` turns colours off; see no-color.org. Safe because `getenv` does not keep the pointer, and its result is not dereferenced.
    let isPlain = unsafe getenv("NO_COLOR") != nil
    let command = try Command(
        arguments, at: SystemClock().wall,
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
