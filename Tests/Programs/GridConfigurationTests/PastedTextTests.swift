import GridConfiguration
import Testing

@Suite("Text pasted from elsewhere")
struct PastedTextTests {
    private static let space = "replace the non-breaking space (U+00A0) with a normal space"
    private static let fence =
        "a Markdown code fence is not YAML or JSON; remove the lines that start with ```"

    @Test(
        "What is refused is named with its place and its remedy",
        arguments: [
            ("```yaml\nzone: a\n```\n", "1:1", fence), ("zone: a\n```\n", "2:1", fence),
            ("zone:\u{A0}a\n\nweight: 2\n", "1:6", space),
            ("weight: 2\nzone:\u{A0}a\nttl: 1s\n", "2:6", space),
            ("zone:\u{A0}a\n", "1:1", space), ("log:\n  level:\u{A0}warn\n", "2:3", space),
            ("log:\n\u{A0}\u{A0}level: warn\n", "2:1", space),
            ("seed_addrs:\n-\u{A0}a:1\nzone: a", "2:2", space),
            ("{“zone”: \"a\"}", "1:2", "replace the typographic quote “ (U+201C) with a straight quote"),
            ("ttl: ‘5m’", "1:6", "replace the typographic quote ‘ (U+2018) with a straight quote"),
            ("weight: ２", "1:9", "replace the full-width character ２ (U+FF12) with its ASCII form"),
            ("zone： a\nweight: 2", "1:5", "replace the full-width character ： (U+FF1A) with its ASCII form"),
            ("zo\u{200B}ne: a", "1:1", "remove the invisible character U+200B"),
            ("log:\n  level: warn\n\tformat: json", "3:1", "tabs cannot indent YAML; use spaces"),
            ("ZONE: a", "1:1", "did you mean zone?"),
        ])
    func refused(text: String, place: String, remedy: String) throws {
        let problems = ConfigurationSources(file: text).problems

        #expect(problems.count == 1)
        #expect(
            problems.allSatisfy { $0.hasPrefix("node.yaml:\(place): ") && $0.hasSuffix(remedy) },
            "\(problems)")
    }

    @Test("A typographic character inside a value is not blamed for another mistake")
    func innocent() {
        #expect(
            ConfigurationSources(file: "zone: a\u{A0}b # “c”\nweight: @2\n").problems == [
                "node.yaml:2:9: weight: an unquoted value cannot start with '@'; put it in quotes"
            ])
    }

    @Test("A flag with a typographic dash is named")
    func dash() {
        #expect(
            ConfigurationSources("—zone=a").problems == [
                "'—zone=a' is not a flag or the value of one; replace the typographic dash — (U+2014) with '-'"
            ])
    }

    @Test(
        "A name that is not what it looks like is kept, with a warning",
        arguments: [
            ("“shop”", "replace the typographic quote “ (U+201C) with a straight quote"),
            ("shop\u{A0}", space),
            (" shop", "remove the spaces around it"), ("\"shop\"", "remove the quotes that are part of it"),
        ])
    func names(name: String, remedy: String) throws {
        let configuration = try ConfigurationSources("--cluster-name", name).configuration()

        #expect(Setting.text(of: "cluster_name", in: configuration) == name)
        #expect(
            configuration.warnings.map(\.description) == [
                "--cluster-name: the name '\(name)' is used as written; \(remedy)"
            ])
    }

    @Test("An empty file is a warning, and one with only comments is not")
    func emptyFile() throws {
        #expect(
            try ConfigurationSources(file: "\n").configuration().warnings.map(\.description) == [
                "node.yaml: the file is empty, so it sets nothing"
            ])
        #expect(try ConfigurationSources(file: "# defaults\n").configuration().warnings == [])
    }
}
