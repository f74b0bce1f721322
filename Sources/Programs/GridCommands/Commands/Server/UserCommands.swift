// The subcommands of ACL. Users are defined in a file, so these commands only report on them.
extension CommandTable {
    static func tellUser(_ request: RESPRequest, _ client: inout ClientState) -> CommandOutcome {
        client.reply.writeBulk(client.user?.name ?? "")
        return .replied
    }

    static func listUsers(_ request: RESPRequest, _ client: inout ClientState) -> CommandOutcome {
        let users = client.facilities.users?.all ?? [.everybody]
        client.reply.beginArray(count: users.count)
        for user in users { client.reply.writeBulk(user.description) }
        return .replied
    }

    static func listUserNames(_ request: RESPRequest, _ client: inout ClientState) -> CommandOutcome {
        let users = client.facilities.users?.all ?? [.everybody]
        client.reply.beginArray(count: users.count)
        for user in users { client.reply.writeBulk(user.name) }
        return .replied
    }

    static func describeUser(_ request: RESPRequest, _ client: inout ClientState) -> CommandOutcome {
        let name = request.text(at: 2)
        let users = client.facilities.users?.all ?? [.everybody]
        guard let user = users.first(where: { $0.name == name }) else {
            client.reply.writeNull()
            return .replied
        }
        client.reply.beginMap(count: 6)
        client.reply.writeBulk("flags")
        client.reply.beginSet(count: user.flags.count)
        for flag in user.flags { client.reply.writeBulk(flag) }
        client.reply.writeBulk("passwords")
        client.reply.beginArray(count: user.passwordDigests.count)
        for digest in user.passwordDigests { client.reply.writeBulk(digest) }
        user.permissions[0].writeFields(to: &client.reply)
        client.reply.writeBulk("selectors")
        client.reply.beginArray(count: user.permissions.count - 1)
        for selector in user.permissions.dropFirst() {
            client.reply.beginMap(count: 3)
            selector.writeFields(to: &client.reply)
        }
        return .replied
    }

    /// `ACL CAT [class]`.
    static func listClasses(
        _ request: RESPRequest, _ client: inout ClientState
    ) throws(CommandError) -> CommandOutcome {
        let commands = standard.commands.flatMap { [$0] + $0.subcommands }.filter { $0.handler != nil }
        let names: [String]
        if request.count == 2 {
            names = Set(commands.flatMap(\.categories)).sorted().map { String($0.dropFirst()) }
        } else if request.count == 3 {
            let category = "@" + request.text(at: 2).lowercased()
            names = commands.filter { $0.categories.contains(category) }.map(\.name)
            guard !names.isEmpty else { throw .unknownOption("Unknown category", request, at: 2) }
        } else {
            throw .wrongArgumentCount(of: "acl|cat")
        }
        client.reply.beginArray(count: names.count)
        for name in names { client.reply.writeBulk(name) }
        return .replied
    }
}

extension Permissions {
    /// Writes three entries of a map.
    fileprivate func writeFields(to reply: inout RESPWriter) {
        for word in ["commands", commandDescription, "keys", keyDescription, "channels", channelDescription] {
            reply.writeBulk(word)
        }
    }
}
