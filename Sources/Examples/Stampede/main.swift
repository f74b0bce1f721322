// Three members on loopback, and 200 callers that want the same cold key at once:
//
//     swift run Stampede

import GridCache

struct User: Codable, Sendable {
    let id: Int
    let name: String
}

/// A slow origin that counts its calls.
actor Database {
    private(set) var callCount = 0

    func user(_ id: Int) async throws -> User {
        callCount += 1
        try await Task.sleep(for: .milliseconds(200))
        return User(id: id, name: "user \(id)")
    }
}

func user(_ id: Int, from cache: GridCache, or database: Database) async throws -> User {
    // region: load
    let users = cache.namespace("users", of: User.self, expiring: .after(.seconds(300)))
    let user = try await users.get(id, tags: ["team:7"]) { try await database.user(id) }
    // endregion: load
    return user
}

var members: [GridCache] = []
for name in ["a", "b", "c"] {
    var options = GridCache.Options()
    options.memberName = name
    options.listenAddress = "127.0.0.1:0"
    options.seeds = members.map(\.address)
    options.minimumInitialMemberCount = 3
    members.append(try GridCache(options: options))
}
for member in members { try await member.waitUntilReady() }

let database = Database()
let answerCount = try await withThrowingTaskGroup(of: User.self) { [members] group in
    for caller in 0..<200 {
        group.addTask { try await user(42, from: members[caller % members.count], or: database) }
    }
    var count = 0
    for try await user in group where user.id == 42 { count += 1 }
    return count
}
await withDiscardingTaskGroup { [members] group in
    for member in members { group.addTask { await member.shutdown() } }
}
print("members: \(members.count)")
print("callers served: \(answerCount)")
print("origin calls: \(await database.callCount)")
