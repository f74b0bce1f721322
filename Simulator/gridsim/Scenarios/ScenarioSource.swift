import GridCommandLine
import GridSimulator

/// Where the scenario of a run comes from.
struct ScenarioSource: Sendable {
    /// Who decides on the scenario.
    private enum Origin {
        /// A file, for all seeds alike.
        case file(Scenario)
        /// Each seed for itself.
        case seed(Scenario.Chooser)
    }

    private let origin: Origin
    /// Settings that count more than those of the scenario.
    private let configuration: ConfigurationFile?
    /// What names the same scenario again on a command line.
    let arguments: [String]

    /// The arguments as a person types them.
    var path: String { arguments.map(\.quotedForShell).joined(separator: " ") }

    /// Reads the file of that name, unless the seed is to choose.
    ///
    /// `configuration`: the path of a file for `gridcached`.
    init(named name: String, configuration configurationPath: String?) throws(CommandProblem) {
        let configuration = try configurationPath.map { path throws(CommandProblem) in
            try ConfigurationFile(path)
        }
        var path = name
        if let chooser = Scenario.chooser(named: name) {
            origin = .seed(chooser)
            // What is wrong with the settings is wrong for every seed.
            var sample = Scenario(name: name)
            try configuration?.apply(to: &sample, printsWarnings: true)
        } else {
            let file = try ScenarioFile(named: name)
            var scenario = file.scenario
            try configuration?.apply(to: &scenario, printsWarnings: true)
            origin = .file(scenario)
            path = file.path
        }
        arguments = [path] + (configurationPath.map { ["--config", $0] } ?? [])
        self.configuration = configuration
    }

    /// Whether each seed chooses a scenario for itself.
    var isRandom: Bool {
        switch origin {
        case .file: false
        case .seed: true
        }
    }

    /// Whether the seeds choose everything, so that enough of them give every rule its cases.
    var exercisesAllRules: Bool { arguments == [Scenario.randomName] }

    func scenario(for seed: UInt64) -> Scenario {
        switch origin {
        case .file(let scenario): return scenario
        case .seed(let choose):
            guard let configuration else { return choose(seed, true) }
            // The settings count. Limits that the seed chose and that do not go with them are left out.
            for hasLimits in [true, false] {
                var scenario = choose(seed, hasLimits)
                do throws(CommandProblem) {
                    try configuration.apply(to: &scenario)
                    return scenario
                } catch {
                    continue
                }
            }
            preconditionFailure("the settings do not suit the scenario of seed \(seed)")
        }
    }

    /// The seed that the scenario itself names.
    var seed: UInt64? {
        switch origin {
        case .file(let scenario): scenario.seed
        case .seed: nil
        }
    }
}

extension String {
    /// The text as one word of a command.
    var quotedForShell: String {
        let isPlain = utf8.allSatisfy { byte in
            byte > 0x7F || "/.-_+=:,@%".utf8.contains(byte) || Character(Unicode.Scalar(byte)).isLetter
                || Character(Unicode.Scalar(byte)).isNumber
        }
        guard !isPlain || isEmpty else { return self }
        return "'" + split(separator: "'", omittingEmptySubsequences: false).joined(separator: "'\\''") + "'"
    }
}
