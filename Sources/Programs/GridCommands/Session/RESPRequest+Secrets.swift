private import GridCollections

extension RESPRequest {
    /// The bytes of one argument as others may see them: without passwords.
    func publicBytes(at index: Int, upTo byteCount: Int = .max) -> [UInt8] {
        if isPassword(at: index) { return Array("(redacted)".utf8) }
        return [UInt8](copying: span(at: index).extracting(first: byteCount))
    }

    /// Whether the argument is a credential: it follows the `AUTH` command, or the `AUTH` in `HELLO 3 AUTH name password`.
    private func isPassword(at index: Int) -> Bool {
        guard index > 0 else { return false }
        if isKeyword("AUTH", at: 0) { return true }
        return isKeyword("HELLO", at: 0)
            && (max(2, index - 2)..<max(2, index)).contains { isKeyword("AUTH", at: $0) }
    }
}
