import GridCollections
import GridDeterminism

/// The users of a node, and who has tried wrong passwords lately.
package final class UserDirectory: Sendable {
    /// So many wrong passwords from one host, and no further one is looked at for a while.
    private static let maximumFailureCount = 10
    private static let penalty = Duration.seconds(60)
    /// Beyond so many hosts all are forgiven: memory must not follow them.
    private static let maximumHostCount = 10_000

    private struct Failures {
        var count = 0
        var latest: WallTime
    }

    private let users: Locked<[User]>
    private let failures = Locked<[String: Failures]>([:])

    /// Reads a user from each line; empty lines and those that begin with `#` are skipped.
    ///
    /// A default user who is not named may do nothing: everybody has to authenticate.
    ///
    /// - Throws: ``Problem`` with the number of the line.
    package init(_ text: String) throws(Problem) {
        var users: [User] = []
        for (index, line) in text.split(separator: "\n", omittingEmptySubsequences: false).enumerated() {
            guard let first = line.first(where: { !$0.isWhitespace }), first != "#" else { continue }
            do throws(UserProblem) {
                let user = try User(line)
                guard !users.contains(where: { $0.name == user.name }) else { throw .repeated(user.name) }
                users.append(user)
            } catch {
                throw Problem(line: index + 1, reason: error)
            }
        }
        if !users.contains(where: { $0.name == User.nobody.name }) { users.append(.nobody) }
        self.users = Locked(users.sorted { $0.name < $1.name })
    }

    package struct Problem: Error, Hashable, Sendable {
        package let line: Int
        package let reason: UserProblem
    }

    /// From now on has the users of another directory; who has authenticated stays who he is.
    package func adopt(_ other: UserDirectory) {
        let latest = other.all
        users.withLock { $0 = latest }
    }

    /// All users, ordered by their names.
    var all: [User] { users.withLock { $0 } }

    func user(named name: String) -> User? { all.first { $0.name == name } }

    /// Who a client is that has not said so; `nil` when it has to.
    var anonymousUser: User? {
        let user = user(named: User.nobody.name)
        return user?.needsNoPassword == true && user?.isEnabled == true ? user : nil
    }

    /// Finds out whether somebody at `host` is who he says he is.
    func authenticate(
        _ name: String, _ password: [UInt8], from host: String, at now: WallTime
    ) throws(CommandError) -> User {
        let isLockedOut = failures.withLock { failures in
            guard let known = failures[host] else { return false }
            return known.count >= Self.maximumFailureCount && now < known.latest + Self.penalty
        }
        guard !isLockedOut else {
            throw CommandError(
                "WRONGPASS too many failed attempts from this address; try again in a minute")
        }
        guard let user = user(named: name), user.hasPassword(password) else {
            noteFailure(from: host, at: now)
            throw CommandError("WRONGPASS invalid username-password pair or user is disabled.")
        }
        failures.withLock { $0[host] = nil }
        return user
    }

    private func noteFailure(from host: String, at now: WallTime) {
        failures.withLock { failures in
            if failures.count >= Self.maximumHostCount { failures.removeAll() }
            var known = failures[host] ?? Failures(latest: now)
            if known.latest + Self.penalty <= now { known.count = 0 }
            known.count += 1
            known.latest = now
            failures[host] = known
        }
    }
}
