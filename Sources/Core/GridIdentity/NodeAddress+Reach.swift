extension NodeAddress {
    /// Whether only this machine reaches the address: `localhost`, 127.0.0.0/8 or `::1`.
    ///
    /// Any other spelling counts as reachable, which errs on the safe side.
    package var isLoopback: Bool {
        if host == "::1" || host.lowercased() == "localhost" { return true }
        let parts = host.split(separator: ".", omittingEmptySubsequences: false)
        return parts.count == 4 && parts[0] == "127" && parts.allSatisfy { UInt8($0) != nil }
    }

    /// Whether the address stands for all interfaces of this machine, so that peers cannot connect to it.
    package var isWildcard: Bool { host == "0.0.0.0" || host == "::" }

    /// Whether the host is an IP address, which needs no looking up.
    package var isNumeric: Bool {
        host.utf8.contains(UInt8(ascii: ":"))
            || host.utf8.allSatisfy { (0x30...0x39).contains($0) || $0 == UInt8(ascii: ".") }
    }
}
