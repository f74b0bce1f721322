#if GRID_PLANTED_DEFECTS
    import GridCommandLine
    import GridDeterminism

    /// `--defect NAME`, which only a build for the search of planted defects knows: makes one mistake on purpose.
    struct PlantedDefectOption {
        static let description = CommandOption("--defect", "NAME", "Plant this defect in every node.")

        private let defect: PlantedDefect?

        /// Takes the option from the arguments of any command.
        init(_ arguments: [String]) throws(CommandProblem) {
            // Wrong arguments are reported by `Command`, which also knows those that ask for help.
            guard let name = (try? ProgramDescription.gridsim.parse(arguments))?["--defect"] else {
                defect = nil
                return
            }
            guard let defect = PlantedDefect(rawValue: name) else {
                let names = PlantedDefect.allCases.map(\.rawValue).joined(separator: ", ")
                throw CommandProblem(message: "unknown defect '\(name)'; defects: \(names)")
            }
            self.defect = defect
        }

        /// Carries out a command with the mistake made in everything that it does.
        func run(_ command: Command) async throws(CommandProblem) -> ExitStatus {
            let outcome: Result<ExitStatus, CommandProblem> = await PlantedDefect.$active.withValue(defect) {
                do throws(CommandProblem) {
                    return .success(try await command.run())
                } catch {
                    return .failure(error)
                }
            }
            return try outcome.get()
        }
    }
#endif
