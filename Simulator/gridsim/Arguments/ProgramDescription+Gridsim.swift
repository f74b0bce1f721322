import GridCommandLine
import GridSimulator

extension ProgramDescription {
    /// The command line of `gridsim`.
    static var gridsim: ProgramDescription {
        var program = ProgramDescription(
            name: "gridsim", summary: "deterministic fault simulator for GridCache clusters")
        program.synopses = ["COMMAND [ARGUMENT] [OPTION]..."]
        program.paragraphs = [
            "Runs the production cluster code in virtual time, injects faults and checks invariants. The same "
                + "scenario and seed always produce the same run.",
            "SCENARIO is a YAML or JSON file, the name of a shipped scenario, 'random' (the seed chooses the "
                + "cluster, network, workload and faults), 'brief' (a short random scenario for comparing digests), "
                + "'loading' (a random scenario with loaders, tags and watchers), 'collections' (one with "
                + "collections and transfers), 'zones' (one of these in several zones) or 'overload' (bursts on "
                + "nodes of limited capacity).",
        ]
        program.commands = CommandName.allCases.map(\.description)
        program.options = [
            CommandOption("--help", "", "Print this help; after a command, print the help of that command."),
            CommandOption("--version", "", "Print the version."),
        ]
        program.optionGroups = [OptionGroup(program.options)]
        program.allowsDashedValues = true
        program.exitStatus =
            "The exit status is 0 on success, 1 if an invariant or expectation is violated or a hit ratio is out of reach, and 2 for invalid input."
        return program
    }
}

extension CommandName {
    /// The arguments and the documentation of the command; it accepts no other options.
    var description: CommandDescription {
        switch self {
        case .run:
            described(
                .scenario(), [.seed, .configuration, .key] + CommandOption.ofOutput,
                "Run one seed of a scenario and print a summary. SCENARIO is a YAML or JSON file, the name of a "
                    + "shipped scenario (see 'gridsim list'), 'random', 'brief', 'loading', 'collections', 'overload' or 'zones'."
            )
        case .plan:
            described(
                CommandOperand(placeholder: "TRACE", completion: .file), PlanCommand.options,
                "Predict hit ratio, origin load, hot keys and skew from a trace of requests. TRACE is Redis MONITOR "
                    + "output, a Twitter cache trace, CSV with a header, one key per line, a gridsim trace or a file of "
                    + "'gridctl record'; it may be compressed with gzip, and - is standard input.")
        case .swarm:
            described(
                .scenario(isRequired: false), CommandOption.ofSeeds + [.collect, .junit],
                "Run many seeds and stop at the first failure. SCENARIO defaults to 'random'; for a file or a "
                    + "shipped scenario, the minimum, median and maximum of each outcome are printed. "
                    + "Requires --seeds or --time.")
        case .replay:
            described(
                .file, CommandOption.ofOutput,
                "Replay a recording and report whether the events match. 'run --record' and 'shrink' write "
                    + "recordings.")
        case .repeat:
            described(
                .file, [.furtherSeeds, .jobs, .junit],
                "Run a regression list and report every failure. FILE has a list 'runs' whose entries name a "
                    + "'scenario' and a 'seed'.")
        case .shrink:
            described(
                .scenario(), [.seed, .configuration, .shrinkingTime, .shrunkFile],
                "Minimize a failing run. Removes faults, nodes, requests and time while the same failure occurs. "
                    + "SCENARIO may be a recording.")
        case .check:
            described(
                .scenario(), [.seed, .configuration, .otherProgram],
                "Check that a run is deterministic. Runs one seed in two processes and prints the first event that "
                    + "differs.")
        case .digest:
            described(
                .scenario(isRequired: false), CommandOption.ofSeeds,
                "Print the event digest of each seed, to compare builds or machines. SCENARIO defaults to 'random'. "
                    + "Requires --seeds or --time.")
        case .explain:
            described(.scenario(), [.seed, .configuration], "Describe a scenario without running it.")
        case .measure:
            described(
                .choice("NAME", among: ClusterQuestion.all.map(\.name), isRequired: false),
                [.measurementSeed],
                "Measure failure detection, gossip cost and staleness against their bounds. NAME is one of "
                    + "\(ClusterQuestion.all.map(\.name).joined(separator: ", ")) (default: all).")
        case .restarts:
            described(
                nil, RestartsCommand.options,
                "Rehearse restarts from snapshots on a disk that is slow, full, torn or absent, and check what is restored."
            )
        case .list:
            described(
                nil, [],
                "List the shipped scenarios. They are built in; a file NAME.yaml in ./\(ScenarioFile.folder) takes "
                    + "precedence.")
        case .completion:
            described(
                .choice("SHELL", among: Shell.allCases.map(\.rawValue)), [],
                "Print the completion script for bash, zsh or fish.")
        case .manual:
            described(nil, [], "Print the manual page. View it with 'gridsim manual | man -l -'.")
        case .help:
            described(
                .choice("COMMAND", among: Self.allCases.map(\.rawValue), isRequired: false), [],
                "Print the help of gridsim or of one command.")
        }
    }

    private func described(
        _ operand: CommandOperand?, _ options: [CommandOption], _ documentation: String
    ) -> CommandDescription {
        #if GRID_PLANTED_DEFECTS
            let options = options + [PlantedDefectOption.description]
        #endif
        return CommandDescription(rawValue, followedBy: operand, options, documentation)
    }
}

extension CommandOperand {
    fileprivate static let file = CommandOperand(placeholder: "FILE", completion: .file)

    fileprivate static func scenario(isRequired: Bool = true) -> CommandOperand {
        let names =
            ShippedScenario.all.map(\.name) + [
                Scenario.randomName, Scenario.briefName, Scenario.loadingName, CollectionsScenario.name,
                ZonesScenario.name, OverloadScenario.name,
            ]
        return CommandOperand(
            placeholder: "SCENARIO", isRequired: isRequired, completion: Completion.file.adding(names))
    }

    fileprivate static func choice(
        _ placeholder: String, among words: [String], isRequired: Bool = true
    ) -> CommandOperand {
        CommandOperand(placeholder: placeholder, isRequired: isRequired, completion: .words(words))
    }
}
