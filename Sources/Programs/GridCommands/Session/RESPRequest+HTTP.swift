extension RESPRequest {
    /// Whether this is a line of an HTTP request, and not a command.
    ///
    /// A web page can have a browser send HTTP to this port, with commands as the lines of its body. Every such
    /// request has a line that begins with `POST` or `Host:`, before its body, and no command of Redis is called so.
    /// The commands of memcached are in lower case, so there the request line is recognised, too.
    func isHTTP(isMemcached: Bool) -> Bool {
        if isKeyword("POST", at: 0) || isKeyword("HOST:", at: 0) { return true }
        guard isMemcached, (2...3).contains(count) else { return false }
        let method = span(at: 0)
        return !method.isEmpty && (UInt8(ascii: "A")...UInt8(ascii: "Z")).contains(method[0])
            && text(at: count - 1).hasPrefix("HTTP/")
    }
}
