/// How a client of the text protocol authenticates: with a `set` of any key, whose data is a user, a space and a password.
///
/// It bypasses the command table, so that neither `MONITOR` nor the slow log shows the password.
struct TextLogin {
    /// Returns `false`, having done nothing, for any other request and for a client that has a user.
    @inline(never)
    static func perform(_ request: RESPRequest, for client: inout ClientState) -> Bool {
        guard client.user == nil, client.configuration.dialect == .memcached, client.binaryFrame == nil,
            request.refusal == nil, request.count > 5, request.isKeyword("SET", at: 0)
        else { return false }
        let words = request.bytes(at: request.count - 1).split(separator: UInt8(ascii: " "), maxSplits: 1)
        guard words.count == 2 else { return false }
        if let user = try? client.authenticate(String(decoding: words[0], as: UTF8.self), Array(words[1])) {
            client.become(user)
            client.writeLine("STORED")
        } else {
            client.write(CommandError("CLIENT_ERROR authentication failure"))
        }
        return true
    }
}
