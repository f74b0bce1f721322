import GridCollections
import GridDeterminism

/// The ACL users of a node, and the hosts that have recently tried wrong passwords.
package final class UserDirectory: Sendable {
    /// The lines of the users that are disabled only because they lack `on`.
    package let linesWithoutState: [Int]
    private let users: Locked<[User]>
    private let throttle = Locked(GuessThrottle())

    /// Reads a user from each line; empty lines and those that begin with `#` are skipped.
    ///
    /// If the text does not define the default user, that user may do nothing, so every client has to authenticate.
    ///
    /// - Throws: ``Problem`` with the number of the line.
    package init(_ text: String) throws(Problem) {
        var (users, linesWithoutState) = ([User](), [Int]())
        let lines = text.split(omittingEmptySubsequences: false) { $0 == "\n" || $0 == "\r" || $0 == "\r\n" }
        for (index, line) in lines.enumerated() {
            guard let first = line.first(where: { !$0.isWhitespace }), first != "#" else { continue }
            do throws(UserProblem) {
                let user = try User(line)
                guard !users.contains(where: { $0.name == user.name }) else { throw .repeated(user.name) }
                users.append(user)
                let rules = line.split(whereSeparator: \.isWhitespace).dropFirst(2).map { $0.lowercased() }
                if !user.isEnabled, !rules.contains("off") { linesWithoutState.append(index + 1) }
            } catch {
                throw Problem(line: index + 1, reason: error)
            }
        }
        if !users.contains(where: { $0.name == User.nobody.name }) { users.append(.nobody) }
        self.linesWithoutState = linesWithoutState
        self.users = Locked(users.sorted { $0.name < $1.name })
    }

    package struct Problem: Error, Hashable, Sendable {
        package let line: Int
        package let reason: UserProblem
    }

    /// Replaces the users with those of `other`; each open connection then needs ``CommandSession/followUsers(isMonitoring:)``.
    package func adopt(_ other: UserDirectory) {
        let latest = other.all
        users.withLock { $0 = latest }
    }

    /// All users, ordered by their names.
    var all: [User] { users.withLock { $0 } }

    func user(named name: String) -> User? { all.first { $0.name == name } }

    /// The user of a client that has not authenticated; `nil` if authentication is required.
    var anonymousUser: User? {
        let user = user(named: User.nobody.name)
        return user?.needsNoPassword == true && user?.isEnabled == true ? user : nil
    }

    /// Returns how long a client at `host` has to wait before its password is checked; `nil` if it need not wait.
    func delay(for host: String, at now: WallTime) -> Duration? {
        throttle.withLock { $0.delay(for: host, at: now) }
    }

    /// Checks the credentials of a client at `host`; the caller must already have waited for ``delay(for:at:)``.
    func authenticate(
        _ name: String, _ password: [UInt8], from host: String, at now: WallTime
    ) throws(CommandError) -> User {
        guard let user = user(named: name), user.hasPassword(password) else {
            throttle.withLock { $0.noteFailure(of: name, password, from: host, at: now) }
            throw CommandError("WRONGPASS invalid username-password pair or user is disabled.")
        }
        return user
    }
}
