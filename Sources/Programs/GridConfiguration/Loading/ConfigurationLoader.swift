package import GridDocument
private import GridIdentity
package import GridMembership
private import GridNode
private import GridStore

/// Turns flags, environment variables and a file into the configuration of one node.
///
/// Flags win over variables, variables over the file, the file over the defaults; a value that loses is checked
/// all the same. `${NAME}` is expanded in the values of all three. The loader itself touches neither files nor the process:
///
///     let loader = ConfigurationLoader(
///         arguments: Array(CommandLine.arguments.dropFirst()), environment: environmentVariables(),
///         hostName: hostName(), readFile: readWholeFile, parse: DocumentReader.read)
package struct ConfigurationLoader: Sendable {
    private let arguments: [String]
    private let environment: [(String, String)]
    private let hostName: String
    private let containerByteCount: Int?
    private let readFile: @Sendable (String) throws(FileProblem) -> [UInt8]
    private let parse: DocumentParser

    /// Names the sources; `arguments` do not include the name of the program.
    ///
    /// `containerByteCount` is the memory limit of the process, if it has one and the node may use all of it.
    package init(
        arguments: [String], environment: [(String, String)], hostName: String,
        containerByteCount: Int? = nil,
        readFile: @escaping @Sendable (String) throws(FileProblem) -> [UInt8], parse: @escaping DocumentParser
    ) {
        self.arguments = arguments
        self.environment = environment
        self.hostName = hostName
        self.containerByteCount = containerByteCount
        self.readFile = readFile
        self.parse = parse
    }

    /// Reads all sources and checks every value and their combination.
    ///
    /// - Throws: Everything that is wrong. Combinations are checked when every single value is right.
    package func load() throws(ConfigurationProblems) -> ConfigurationOutcome {
        let flags = FlagScanner(arguments)
        if flags.asksForFullHelp { return .print(FullHelp.text) }
        if flags.asksForHelp { return .print(shortHelpText) }
        if flags.asksForVersion { return .print("gridcached \(programVersion)\n") }
        let variables = EnvironmentScanner(environment)

        let expansion = VariableExpansion(environment)
        let file = fileLayer(flags, variables).expanded(by: expansion)
        let layers = [
            file.translatedFromGridKV, variables.layer.expanded(by: expansion),
            flags.layer.expanded(by: expansion),
        ]

        var configuration = SidecarConfiguration()
        for layer in layers { configuration.adoptProfile(of: layer) }
        var problems: [ConfigurationProblem] = []
        for layer in layers {
            var found = layer.problems
            for assignment in layer.assignments { assignment.apply(to: &configuration, &found) }
            problems += found.inOrderOfPosition
        }
        guard problems.isEmpty else { throw ConfigurationProblems(problems: problems) }

        if let path = variables.defaultSecretPath { configuration.adopt(defaultSecretFile: path) }
        configuration.containerByteCount = containerByteCount
        if let containerByteCount { configuration.fitMemory(toContainerOf: containerByteCount) }
        configuration.derive(hostName: hostName)
        let fitted = file.mayBeGridKV ? configuration.fitGridKVValues() : []
        var checks = CombinationChecks(configuration)
        checks.run()
        guard checks.problems.isEmpty else { throw ConfigurationProblems(problems: checks.problems) }
        configuration.warnings =
            (layers[0].warnings + fitted).inOrderOfPosition + variables.layer.warnings
            + configuration.nameWarnings + checks.warnings
        if let containerByteCount {
            configuration.warnings += configuration.warnings(inContainerOf: containerByteCount)
        }
        return .run(configuration)
    }

    private func fileLayer(_ flags: FlagScanner, _ variables: EnvironmentScanner) -> SettingLayer {
        if let path = flags.filePath { return layer(of: path, namedBy: .flag(FlagScanner.fileFlag)) }
        guard let path = variables.filePath else { return SettingLayer() }
        return layer(of: path, namedBy: .environment(variable: EnvironmentScanner.fileVariable))
    }

    private func layer(of path: String, namedBy origin: SettingOrigin) -> SettingLayer {
        do throws(FileProblem) {
            return FileScanner(try readFile(path), fileName: path, parse: parse).layer
        } catch {
            let message = "the file \(path.quotedForMessage) \(error)"
            return SettingLayer(problems: [ConfigurationProblem(origin, message)])
        }
    }
}

/// What the program is to do.
package enum ConfigurationOutcome: Hashable, Sendable {
    case run(SidecarConfiguration)
    /// Write this text to standard output and end with success.
    case print(String)
}

extension SettingAssignment {
    /// Stores the value and its origin in `configuration`, or appends to `problems` if the value is invalid.
    func apply(
        to configuration: inout SidecarConfiguration, _ problems: inout [ConfigurationProblem]
    ) {
        let setting = Setting.all[index]
        do throws(RefusedInput) {
            try setting.set(input, in: &configuration)
            configuration.origins[index] = origin
            configuration.templates[index] = input.template?.text
        } catch {
            let place = origin.moved(to: error.position)
            problems.append(ConfigurationProblem(place, path: setting.path, error.problem.message))
        }
    }
}

extension SidecarConfiguration {
    /// Where the value of the setting `path` comes from.
    package func origin(of path: String) -> SettingOrigin {
        guard let index = Setting.index(of: path) else {
            preconditionFailure("there is no setting \(path)")
        }
        return origins[index]
    }

    /// Applies the profile that `layer` names, if any; explicit settings are applied afterwards and override it.
    mutating func adoptProfile(of layer: SettingLayer) {
        for assignment in layer.assignments where Setting.all[assignment.index].path == "membership.profile" {
            // An invalid profile is reported later, when all assignments are applied.
            var problems: [ConfigurationProblem] = []
            assignment.apply(to: &self, &problems)
            adopt(membership.profile)
        }
    }

    /// Gives the settings of the membership and the timeouts the values of a profile.
    package mutating func adopt(_ profile: MembershipProfile) {
        membership.profile = profile
        membership.parameters = profile.configuration
        member.dataPlane.readTimeout = profile.readTimeout
        member.dataPlane.writeTimeout = profile.writeTimeout
    }

    /// Uses this secret if the file names neither a secret nor a certificate, and no flag or variable says to use none.
    fileprivate mutating func adopt(defaultSecretFile path: String) {
        guard !network.authenticatesPeers, let index = Setting.index(of: "network.secret_file") else {
            return
        }
        switch origins[index] {
        case .flag, .environment: return
        case .standard, .file:
            (network.secretFile, templates[index]) = (path, nil)
            origins[index] = .environment(variable: EnvironmentScanner.defaultSecretVariable)
        }
    }

    /// Fills in the defaults that depend on other values.
    fileprivate mutating func derive(hostName: String) {
        chooseReads()
        if origin(of: "network.bind_addr") == .standard { network.bindAddress = node.address }
        if origin(of: "storage.shard_count") == .standard {
            storage.shardCount = StoreConfiguration.shardCount(
                memoryLimitInBytes: storage.memoryLimitInBytes,
                maximumValueByteCount: storage.maximumValueByteCount)
        }
        if node.name.isEmpty {
            let name = "\(hostName)-\(node.address.port)"
            let isUsable = !hostName.isEmpty && NodeID.isValidName(name)
            node.name = isUsable ? name : "node-\(node.address.port)"
        }
    }
}
