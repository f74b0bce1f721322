import GridCommandLine

// The options of gridsim, as the help documents them.

extension CommandOption {
    static let seed = CommandOption("--seed", "N", "Random seed (default: the scenario's seed, or 1).")
    static let measurementSeed = CommandOption("--seed", "N", "Random seed (default: 1).")
    static let configuration = CommandOption(
        "--config", "FILE",
        "Apply a gridcached configuration file to every node. It overrides the scenario's settings; node identity, "
            + "addresses, seed nodes and logging are ignored.", completedBy: .file)
    static let key = CommandOption("--key", "N", "Trace all replicas of workload key N, numbered from 0.")
    static let jobs = CommandOption("--jobs", "N", "Number of parallel runs, 1 to 256 (default: 1).")
    static let furtherSeeds = CommandOption(
        "--seeds", "N", "Also run each listed scenario with the seeds 1 to N.")
    static let collect = CommandOption(
        "--collect", "", "Continue after a failure and list all failing seeds.")
    static let junit = CommandOption(
        "--junit", "FILE", "Write a JUnit XML report with one test case per run.", completedBy: .file)
    static let shrinkingTime = CommandOption("--time", "DURATION", "Wall-clock time limit (default: 60s).")
    static let shrunkFile = CommandOption(
        "--output", "FILE", "Write the smallest failing run so far to FILE (default: shrunk.json).",
        completedBy: .file)
    static let otherProgram = CommandOption(
        "--with", "PROGRAM", "The gridsim binary of the second process (default: this one).",
        completedBy: .file)

    /// What ``SeedRunner`` reads.
    static let ofSeeds = [
        CommandOption("--seeds", "N", "Number of consecutive seeds to run."),
        CommandOption("--time", "DURATION", "Start no new seed after this wall-clock time, such as 5m."),
        CommandOption("--first", "N", "First seed (default: 1)."),
        jobs, configuration,
    ]

    /// What ``RunOutput`` reads.
    static let ofOutput = [
        CommandOption("--verbose", "", "Print the full report instead of the summary."),
        CommandOption(
            "--record", "FILE", "Record the run with all its faults, for 'replay' and 'shrink'.",
            completedBy: .file),
        CommandOption("--trace", "FILE", "Write every event as one line of JSON.", completedBy: .file),
        CommandOption(
            "--html", "FILE", "Write an interactive timeline as one HTML page.", completedBy: .file),
        CommandOption(
            "--html-window", "FROM-TO",
            "Keep the messages and operations of this time range in the page, such as 12s-15s (default: those "
                + "near faults)."),
        junit,
    ]
}
