import GridCommandLine

#if canImport(Glibc)
    import Glibc
#else
    import Darwin
#endif

do throws(CommandProblem) {
    let arguments = Array(CommandLine.arguments.dropFirst())
    #if GRID_PLANTED_DEFECTS
        let status = try await PlantedDefectOption(arguments).run(Command(arguments: arguments))
    #else
        let status = try await Command(arguments: arguments).run()
    #endif
    exit(status.rawValue)
} catch {
    printToStandardError("gridsim: \(error.message)")
    exit(ExitStatus.badInput.rawValue)
}
