private import GridCommandLine
private import GridDocument

/// Reads `--name value`, `--name=value` and, for booleans, a bare `--name`.
///
/// The table of settings supplies the names. Unlike a command, which stops at its first mistake, this reports all.
struct FlagScanner {
    static let fileFlag = "--config"
    static let helpFlag = "--help"
    static let fullHelpFlag = "--help-all"
    static let versionFlag = "--version"

    private(set) var layer = SettingLayer()
    /// The file that `--config` names.
    private(set) var filePath: String?
    private(set) var asksForHelp = false
    private(set) var asksForFullHelp = false
    private(set) var asksForVersion = false

    private var scanner: ArgumentScanner
    private var seenFlags: [String] = []

    /// Reads all of `arguments`, which do not include the name of the program.
    init(_ arguments: [String]) {
        scanner = ArgumentScanner(arguments)
        while let argument = scanner.next() {
            switch argument {
            case .option(let name, let inlineValue) where name.hasPrefix("--"): scanFlag(name, inlineValue)
            case .option(let text, inlineValue: _), .word(let text): reportStray(text)
            case .separator: reportStray("--")
            }
        }
    }

    private mutating func reportStray(_ argument: String) {
        let isFile = [".yaml", ".yml", ".json", ".conf"].contains(where: argument.hasSuffix)
        let advice =
            argument.strayCharacterAdvice
            ?? (isFile ? "put \(Self.fileFlag) before a file" : "see gridcached --help")
        report(nil, "\(argument.quotedForMessage) is not a flag or the value of one; \(advice)")
    }

    private mutating func scanFlag(_ name: String, _ inlineValue: String?) {
        if seenFlags.contains(name) { report(name, "the flag is given twice") }
        seenFlags.append(name)
        switch name {
        case Self.helpFlag: asksForHelp = true
        case Self.fullHelpFlag: asksForFullHelp = true
        case Self.versionFlag: asksForVersion = true
        case Self.fileFlag: filePath = value(of: name, inline: inlineValue)
        default: scanSetting(name, inlineValue)
        }
    }

    private mutating func scanSetting(_ name: String, _ inlineValue: String?) {
        guard let index = Setting.all.firstIndex(where: { $0.flag == name }) else {
            let all =
                [Self.fileFlag, Self.helpFlag, Self.fullHelpFlag, Self.versionFlag] + Setting.all.map(\.flag)
            let advice = RedisDirective(named: name.dropFirst(2)).map {
                "this is a flag of Redis; use \(Self.asFlags($0.equivalent))"
            }
            let renaming = Setting.path(formerlyNamed: name, spelling: Setting.flag).map {
                "this flag is now called \(Setting.flag(for: $0))"
            }
            report(name, renaming ?? advice ?? unknownName(name, of: "flag", among: all, prefix: "--"))
            // Skip the unknown flag's value, so that it is not reported as a stray argument.
            if inlineValue == nil { _ = scanner.takeValue() }
            return
        }
        let form = Setting.all[index].form
        guard let text = value(of: name, inline: inlineValue, isBoolean: form == .boolean) else { return }
        layer.assignments.append(
            SettingAssignment(index: index, input: DocumentNode(argument: text), origin: .flag(name)))
    }

    /// The text with flags in place of the names of settings.
    private static func asFlags(_ text: String) -> String {
        text.split(separator: " ").map { word in
            let name = word.prefix { $0 != "," }
            return (Setting.all.first { $0.path == name }?.flag ?? String(name)) + word.dropFirst(name.count)
        }.joined(separator: " ")
    }

    /// The value of the flag `name`, which is part of the same argument or the next one.
    private mutating func value(of name: String, inline: String?, isBoolean: Bool = false) -> String? {
        if let value = inline ?? scanner.takeValue() { return value }
        if isBoolean { return "true" }
        report(name, "missing value; write \(name) VALUE or \(name)=VALUE")
        return nil
    }

    private mutating func report(_ flag: String?, _ message: String) {
        let origin = flag.map { SettingOrigin.flag($0.clippedForMessage) } ?? .standard
        layer.problems.append(ConfigurationProblem(origin, message))
    }
}
