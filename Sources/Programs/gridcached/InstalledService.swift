import GridConfiguration
import GridFolder
import GridRuntime

#if canImport(Glibc)
    private import Glibc
#else
    private import Darwin
#endif

/// The systemd service of this host, whose place `check` and `config show` take so that they see what it sees.
///
/// Memory safety: the calls below keep no pointer, and what they return is copied at once. No other thread uses the environment or
/// the user database meanwhile.
struct InstalledService {
    private static let name = "gridcached.service"
    private static let maximumPropertiesByteCount = 1 << 20

    let unit: ServiceUnit
    private let isChecked: Bool

    /// `nil` unless the command names the service's file and sets nothing else; `check` need not name a file.
    init?(meantBy task: ProgramTask, _ arguments: [String]) {
        guard task != .run else { return nil }
        let asked = SettingSources(arguments: arguments, environment: environmentVariables())
        guard asked.isFileOnly, asked.filePath != nil || task == .check,
            let unit = ServiceUnit(Self.properties)
        else { return nil }
        let own = SettingSources(arguments: unit.arguments, environment: Self.environment(of: unit))
        guard asked.filePath == nil || asked.filePath?.resolvingLinks == own.filePath?.resolvingLinks else {
            return nil
        }
        (self.unit, isChecked) = (unit, task == .check)
    }

    /// Gives this process the service's variables and working directory, and for `check` its user.
    ///
    /// - Returns: why that is impossible, in which case the service would not start either.
    func imitate() -> String? {
        let variables = Self.environment(of: unit)
        for (name, _) in environmentVariables() { unsafe unsetenv(name) }
        let account =
            unsafe getpwnam(unit.user.isEmpty ? "root" : unit.user)
            ?? uid_t(unit.user).flatMap { unsafe getpwuid($0) }
        if let home = unsafe account?.pointee.pw_dir { unsafe setenv("HOME", home, 1) }
        for (name, value) in variables { unsafe setenv(name, value, 1) }
        guard unsafe chdir(unit.workingDirectory) == 0 else {
            return "cannot enter \(unit.workingDirectory), the WorkingDirectory= of \(Self.name)"
        }
        guard isChecked else { return nil }
        guard let account = unsafe account?.pointee else {
            return
                "the user \(unit.user) of \(Self.name) does not exist; create it with 'useradd --system --user-group'"
        }
        let (user, name) = unsafe (account.pw_uid, String(cString: account.pw_name))
        if geteuid() == 0, let problem = become(user, named: name, ownGroup: unsafe account.pw_gid) {
            return problem
        }
        StandardStream.error.write(
            geteuid() == user
                ? "checking the configuration of \(Self.name), as its user \(name)\n"
                : "checking the configuration of \(Self.name); run this as root to check what its user \(name) may read\n"
        )
        return nil
    }

    /// Checks that the sandbox and the user leave the service the files that the settings name; call it after ``imitate()``.
    ///
    /// - Returns: the warnings of ``ServiceSandbox/check(_:)``.
    func check(_ configuration: SidecarConfiguration) throws(ConfigurationProblems) -> [ConfigurationProblem]
    {
        let warnings = try unit.sandbox.check(configuration)
        let closed = configuration.paths.filter {
            unsafe $0.use == .file && access($0.path, R_OK) != 0 && errno == EACCES
        }
        let problems = closed.map { named in
            ConfigurationProblem(
                configuration.origin(of: named.setting), path: named.setting,
                "cannot read '\(configuration.shownText(of: named.setting))': Permission denied; the service needs a file "
                    + "that its group can read, such as a copy by 'install --group gridcached --mode 0640 FILE /etc/gridcached'"
            )
        }
        guard problems.isEmpty else { throw ConfigurationProblems(problems: problems) }
        return warnings
    }

    private func become(_ user: uid_t, named name: String, ownGroup: gid_t) -> String? {
        var groups: [gid_t] = []
        for group in [unit.group.isEmpty ? "\(ownGroup)" : unit.group] + unit.supplementaryGroups {
            guard let id = unsafe getgrnam(group)?.pointee.gr_gid ?? gid_t(group) else {
                return "the group \(group) of \(Self.name) does not exist; create it with 'groupadd'"
            }
            groups.append(id)
        }
        var memberships = [gid_t](repeating: 0, count: Int(NGROUPS_MAX))
        guard unsafe initgroups(name, numericCast(groups[0])) == 0,
            case let count = unsafe getgroups(NGROUPS_MAX, &memberships), count >= 0,
            case let all = memberships.prefix(Int(count)) + groups,
            unsafe setgroups(numericCast(all.count), Array(all)) == 0, setgid(groups[0]) == 0,
            setuid(user) == 0
        else { return "cannot change to the user \(name) of \(Self.name) (error \(errno))" }
        return nil
    }

    /// The unit's variables, one of each name.
    private static func environment(of unit: ServiceUnit) -> [(String, String)] {
        // A file may be optional, or closed to this user; the check then reports the settings that are missing.
        let files = unit.environmentFiles.compactMap { try? readWholeFile($0) }
        let lines =
            unit.variables
            + files.flatMap { ServiceUnit.variables(inFile: String(decoding: $0, as: UTF8.self)) }
        let pairs = lines.map { line in
            let name = line.prefix { $0 != "=" }
            return (String(name), String(line.dropFirst(name.count + 1)))
        }
        return Dictionary(pairs) { _, last in last }.map { ($0.key, $0.value) }
    }

    /// What systemd says of the unit; empty without systemd.
    private static var properties: String {
        #if os(Linux)
            let command =
                "systemctl show --property=\(ServiceUnit.properties.joined(separator: ",")) \(name) 2>/dev/null"
            guard let output = unsafe popen(command, "r") else { return "" }
            defer { unsafe pclose(output) }
            var bytes = [UInt8](repeating: 0, count: maximumPropertiesByteCount)
            let count = unsafe fread(&bytes, 1, maximumPropertiesByteCount, output)
            return String(decoding: bytes[..<count], as: UTF8.self)
        #else
            ""
        #endif
    }
}
