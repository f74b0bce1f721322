import GridDocument
import GridIdentity

extension SettingKind where Value == String {
    /// A name of a node.
    static var name: SettingKind {
        SettingKind(
            "NAME", .matching("a name of 1 to 255 bytes without control characters", NodeID.isValidName),
            format: \.self)
    }

    /// The letters by which Redis selects events of keys.
    static var keyEvents: SettingKind {
        SettingKind(
            "LETTERS",
            .matching("some of the letters KEAg$lshzxenm, such as 'Ex'") {
                $0.allSatisfy("KEAg$lshzxenm".contains)
            },
            format: \.self)
    }

    /// A name, or nothing.
    static var optionalName: SettingKind {
        SettingKind(
            "NAME",
            .matching("a name of at most 255 bytes without control characters") {
                $0.isEmpty || NodeID.isValidName($0)
            },
            format: \.self)
    }
}

extension SettingKind where Value == String {
    /// A path of a file, or nothing.
    static var optionalPath: SettingKind {
        SettingKind(
            "FILE",
            .matching("a path, absolute or relative to the working directory") { !$0.utf8.contains(0) },
            format: \.self)
    }

    /// A path that fits into the address of a Unix socket, or nothing.
    static var socketPath: SettingKind {
        SettingKind(
            "FILE",
            .matching("a path of at most 103 bytes") { $0.utf8.count <= 103 && !$0.utf8.contains(0) },
            format: \.self)
    }
}

extension SettingKind where Value == String {
    /// An HTTP or HTTPS URL, or nothing; `file` names the setting where credentials belong instead of the URL.
    static func optionalURL(withSecretsIn file: String) -> SettingKind {
        SettingKind("URL", .url(withSecretsIn: file), format: \.self)
    }
}

extension SettingKind where Value == ClusterName {
    static var clusterName: SettingKind {
        SettingKind("NAME", .clusterName, format: \.rawValue)
    }
}

extension SettingKind where Value == Bool {
    static var boolean: SettingKind {
        SettingKind("[true|false]", .boolean, form: .boolean, format: \.description)
    }
}

extension SettingKind where Value == Int {
    /// A whole number of things.
    static func count(in range: ClosedRange<Int>) -> SettingKind {
        SettingKind("COUNT", .integer(in: range), format: \.description)
    }

    /// A size in mebibytes, which may be written with a unit.
    static func mebibytes(in range: ClosedRange<Int>) -> SettingKind {
        SettingKind("SIZE", .mebibytes(in: range), format: \.description)
    }

    /// A rate in mebibytes per second, which may be written with a unit.
    static func mebibytesPerSecond(in range: ClosedRange<Int>) -> SettingKind {
        SettingKind("SIZE", .mebibytes(in: range).allowing(suffix: "/s"), format: \.description)
    }

    /// A size in bytes, which may be written with a unit.
    static func bytes(in range: ClosedRange<Int>) -> SettingKind {
        SettingKind("SIZE", .byteCount(in: range), format: \.description)
    }

    /// The permissions of a file, as `chmod` takes them.
    static var fileMode: SettingKind {
        SettingKind("MODE", .fileMode) { String(String(0o1000 | $0, radix: 8).dropFirst()) }
    }

    /// A count that is a power of two.
    static func powerOfTwo(in range: ClosedRange<Int>) -> SettingKind {
        SettingKind("COUNT", .powerOfTwo(in: range), format: \.description)
    }
}

extension SettingKind where Value == Duration {
    /// A period of time with its unit.
    static func duration(in range: ClosedRange<Duration>) -> SettingKind {
        SettingKind("DURATION", .duration(in: range), format: ScalarSpelling.duration)
    }
}

extension SettingKind where Value == Duration? {
    /// A period of time, or 0 for none.
    static func optionalDuration(in range: ClosedRange<Duration>) -> SettingKind {
        SettingKind("DURATION", .optionalDuration(in: range)) { ScalarSpelling.duration($0 ?? .zero) }
    }

    /// A period of time, or `auto`.
    static func automaticDuration(in range: ClosedRange<Duration>) -> SettingKind {
        SettingKind("DURATION|auto", .automaticDuration(in: range)) {
            $0.map(ScalarSpelling.duration) ?? "auto"
        }
    }
}

extension SettingKind where Value == NodeAddress {
    /// An address to connect to or to listen at; port 0 lets the system choose a free port.
    static var address: SettingKind {
        SettingKind("HOST:PORT", .listenAddress, format: \.description)
    }
}

extension SettingKind where Value == NodeAddress? {
    /// An address to listen at, or `off`.
    static var optionalAddress: SettingKind {
        SettingKind("HOST:PORT|off", .optionalAddress) { $0?.description ?? "off" }
    }
}

extension SettingKind where Value == [NodeAddress] {
    /// Addresses to connect to.
    static func addresses(maximumCount: Int) -> SettingKind {
        SettingKind(
            listOf: "HOST:PORT", .address(), maximumCount: maximumCount, format: \.description)
    }
}

extension SettingKind where Value == [String] {
    /// Names of hosts, or of domains with a dot in front.
    static func hostNames(maximumCount: Int) -> SettingKind {
        SettingKind(
            listOf: "NAME",
            .matching("a host name without a port, such as 'cache.example.org'") { name in
                name.contains { $0 != "." }
                    && name.utf8.allSatisfy { byte in
                        switch byte {
                        case UInt8(ascii: "a")...UInt8(ascii: "z"), UInt8(ascii: "A")...UInt8(ascii: "Z"),
                            UInt8(ascii: "0")...UInt8(ascii: "9"), UInt8(ascii: "-"), UInt8(ascii: "_"),
                            UInt8(ascii: "."):
                            true
                        default: false
                        }
                    }
            }, maximumCount: maximumCount, format: \.self)
    }

    /// Sentinel master names, without the spaces and commas that separate names in Sentinel's messages and in `INFO`.
    static var masterNames: SettingKind {
        SettingKind(
            listOf: "NAME",
            .matching("a name of printable ASCII characters without spaces or commas, such as 'mymaster'") {
                name in
                !name.isEmpty
                    && name.utf8.allSatisfy { (0x21...0x7E).contains($0) && $0 != UInt8(ascii: ",") }
            }, maximumCount: 64, format: \.self)
    }
}

extension SettingKind where Value: Equatable & Sendable {
    /// One of a few words, or of other names for them.
    static func choice(_ words: KeyValuePairs<String, Value>, synonyms: [String: Value] = [:]) -> SettingKind
    {
        // More than four choices would make the flag's line in the help too long.
        let placeholder = words.count > 4 ? "NAME" : words.map(\.key).joined(separator: "|")
        return SettingKind(placeholder, .choice(words).accepting(synonyms)) { value in
            guard let word = words.first(where: { $0.value == value })?.key else {
                preconditionFailure("\(value) has no word")
            }
            return word
        }
    }
}

extension SettingKind where Value: CaseIterable & RawRepresentable & Sendable, Value.RawValue == String {
    /// One of the cases, by its raw value.
    static var name: SettingKind { SettingKind("NAME", .word) { $0.rawValue } }
}

// MARK: Scalars

extension ScalarKind {
    fileprivate func accepting(_ synonyms: [String: Value]) -> ScalarKind {
        ScalarKind(expected: expected) { text in
            synonyms[text.lowercased()].map { .value($0) } ?? reading(text)
        }
    }
}

extension ScalarKind where Value == String {
    /// A text that meets a condition.
    static func matching(
        _ expected: String, _ condition: @escaping (String) -> Bool
    ) -> ScalarKind {
        ScalarKind(expected: expected) { condition($0) ? .value($0) : .mismatch() }
    }

    fileprivate static func url(withSecretsIn file: String) -> ScalarKind {
        ScalarKind(expected: "a URL that begins with http:// or https://") { text in
            // Reject `user:password@`, because settings are printed. A collector's URL needs `@` for nothing else.
            guard !text.contains("@") else {
                return .mismatch(
                    found: "a URL with credentials",
                    advice: "put 'Authorization: Basic ...' in \(file)")
            }
            guard !text.contains("?"), !text.contains("#") else {
                return .mismatch(
                    found: "a URL with a query or fragment", advice: "put secrets in \(file)")
            }
            guard !text.hasSuffix("/v1/metrics"), !text.hasSuffix("/v1/metrics/") else {
                return .mismatch(
                    found: "a URL that ends in /v1/metrics",
                    advice: "remove that path, which is appended automatically")
            }
            let isComplete = ["http://", "https://"].contains {
                text.hasPrefix($0) && text.utf8.count > $0.utf8.count
            }
            let isPlain = text.utf8.allSatisfy { (0x21...0x7E).contains($0) }
            return text.isEmpty || isComplete && isPlain ? .value(text) : .mismatch()
        }
    }
}

extension ScalarKind where Value == ClusterName {
    fileprivate static var clusterName: ScalarKind {
        ScalarKind(expected: "a name of 1 to 255 bytes without control characters") { text in
            ClusterName(text).map { .value($0) } ?? .mismatch()
        }
    }
}

extension ScalarKind where Value == Int {
    fileprivate static var fileMode: ScalarKind {
        ScalarKind(expected: "three octal digits, such as 660") { text in
            let digits = text.dropFirst(
                text.hasPrefix("0o") ? 2 : text.count == 4 && text.hasPrefix("0") ? 1 : 0)
            guard digits.count == 3, digits.allSatisfy(\.isNumber), let mode = Int(digits, radix: 8) else {
                return .mismatch()
            }
            return .value(mode)
        }
    }

    fileprivate static func powerOfTwo(in range: ClosedRange<Int>) -> ScalarKind {
        let integer = ScalarKind.integer(in: range)
        let expected = "a power of two from \(range.lowerBound) to \(range.upperBound)"
        return ScalarKind(expected: expected) { text in
            guard case .success(let number) = integer.parse(text) else { return .mismatch() }
            if number.nonzeroBitCount == 1 { return .value(number) }
            let lower = 1 << (Int.bitWidth - 1 - number.leadingZeroBitCount)
            return .mismatch(advice: "the nearest are \(lower) and \(lower * 2)")
        }
    }
}

extension ScalarKind where Value == Duration? {
    fileprivate static func automaticDuration(in range: ClosedRange<Duration>) -> ScalarKind {
        let inRange = ScalarKind<Duration>.duration(in: range)
        return ScalarKind(expected: "'auto' or \(inRange.expected)") { text in
            if text.lowercased() == "auto" { return .value(nil) }
            return switch inRange.parse(text) {
            case .success(let duration): .value(duration)
            case .failure(let problem): .mismatch(advice: problem.advice)
            }
        }
    }

    fileprivate static func optionalDuration(in range: ClosedRange<Duration>) -> ScalarKind {
        let inRange = ScalarKind<Duration>.duration(in: range)
        return ScalarKind(expected: "0 or \(inRange.expected)") { text in
            switch (ScalarParser.duration(text), inRange.parse(text)) {
            case (.success(.zero), _): .value(nil)
            case (_, .success(let duration)): .value(duration)
            case (_, .failure(let problem)): .mismatch(advice: problem.advice)
            }
        }
    }
}

extension ScalarKind where Value == NodeAddress {
    /// An address with any port; `:7946` means all IPv4 interfaces.
    fileprivate static var listenAddress: ScalarKind {
        let address = ScalarKind.address(allowsAnyPort: true)
        return ScalarKind(expected: address.expected) { text in
            address.reading(text.hasPrefix(":") ? "0.0.0.0" + text : text)
        }
    }
}

extension ScalarKind where Value == NodeAddress? {
    fileprivate static var optionalAddress: ScalarKind {
        let address = ScalarKind<NodeAddress>.listenAddress
        return ScalarKind(expected: "'off' or \(address.expected)") { text in
            // YAML 1.1 tools rewrite an unquoted `off` as `false`.
            if ["off", "false"].contains(text.lowercased()) { return .value(nil) }
            return switch address.parse(text) {
            case .success(let address): .value(address)
            case .failure(let problem): .mismatch(advice: problem.advice)
            }
        }
    }
}
