extension Rule {
    /// The folder listing is the architecture.
    static let layout = [topLevel, testFolders, systemPackages, librariesWithoutYAML]

    static let topLevel = Rule(
        "The top level holds the agreed names and nothing else", in: .everything,
        instead: "put deployment files below configs/, and articles into Sources/GridCache/GridCache.docc"
    ) { file, _ in
        let name = file.path.split(separator: "/")[0]
        let allowed: Set<Substring> = [
            "Package.swift", "Sources", "Tests", "Simulator", "Benchmarks", "configs", "README.md", "LICENSE",
            ".ci", ".github", ".swift-format", ".gitignore", ".dockerignore", ".spi.yml",
        ]
        return allowed.contains(name) ? [] : [Finding(line: 1, found: "`\(name)` at the top level")]
    }

    static let testFolders = Rule(
        "Every test folder has its source folder", in: .swift(in: "Tests").excluding("Tests/GridTestSupport"),
        instead: "mirror the sources: Tests/Core/GridWireTests tests Sources/Core/GridWire"
    ) { file, repository in
        let components = file.path.split(separator: "/").dropFirst().dropLast()
        guard let last = components.lastIndex(where: { $0.hasSuffix("Tests") }) else {
            return [Finding(line: 1, found: "a test outside of a folder named …Tests")]
        }
        let tested = components[..<last] + [components[last].dropLast("Tests".count)]
        guard !testsOfEverything.contains(components[last]) else { return [] }
        let source = tested.joined(separator: "/")
        guard !repository.folders.contains("Sources/\(source)") && !repository.folders.contains(source) else {
            return []
        }
        return [Finding(line: 1, found: "tests of `\(source)`, which does not exist")]
    }

    /// The test folders that are about the whole repository.
    private static let testsOfEverything: Set<Substring> = [
        "HouseRulesTests", "IntegrationTests", "SimulationTests",
    ]

    static let systemPackages = Rule(
        "Every Debian package that the manifest names is installed by .ci/setup", in: .files("Package.swift"),
        instead: "add it to the list in .ci/setup, with a word why"
    ) { file, repository in
        let setup = repository[".ci/setup"]?.text ?? ""
        let listed = Set(setup.split { $0.isWhitespace })
        return file.findings { code, index in
            guard code.reads("apt", "(", "[", at: index) else { return false }
            return (index..<code.closingBracket(of: index + 1)).contains { position in
                code.tokens[position].kind == .string && !listed.contains(code[position].dropFirst())
            }
        }
    }

    static let librariesWithoutYAML = Rule(
        "GridCache and GridCacheTesting do not need libyaml", in: .files("Package.swift"),
        instead: "take a tree or a `DocumentParser` from the caller, or move the code to GridScenarioFiles"
    ) { file, _ in
        let graph = TargetGraph(manifest: file.code)
        let line = file.findings { code, index in code[index] == "\"CYAML" }.first?.line ?? 1
        let missing = ["GridCache", "GridCacheTesting", "CYAML"].filter { !graph.contains($0) }
        let chains = ["GridCache", "GridCacheTesting"].compactMap { graph.chain(from: $0, to: "CYAML") }
        return missing.map { Finding(line: 1, found: "no target `\($0)`") }
            + chains.map { Finding(line: line, found: $0.joined(separator: " → ")) }
    }
}
