extension Rule {
    /// Who may see what, and what has to be proved.
    static let access = [
        publicDeclarations, uncheckedConcurrency, locks, lockedClosures, unsafeCode, commands,
    ]

    static let commands = Rule(
        "Commands do not reach into the store", in: .swift(in: "Sources/Programs/GridCommands"),
        instead: "use an operation of `Replica`, which knows what the node owns",
        noToken: { code, index in code.reads("replica", ".", "store", at: index) })

    static let publicDeclarations = Rule(
        "Only the libraries are public",
        in: .swift(in: "Sources", "Simulator", "Benchmarks", "Tests").excluding(
            "Sources/GridCache", "Sources/GridCacheConfiguration", "Sources/GridCacheTesting",
            "Sources/GridCacheOperations", "Sources/GridCacheS3"),
        instead: "write `package` for what other modules need, and nothing or `private` otherwise",
        noToken: { code, index in
            switch code[index] {
            case "public":
                !code.isMember(at: index) && !code.reads("import", "Synchronization", at: index + 1)
            case "open": ["class", "func", "var", "subscript"].contains(code[index + 1])
            default: false
            }
        })

    static let uncheckedConcurrency = Rule(
        "What the compiler cannot check about threads is proved in a comment", in: .swift(),
        instead:
            "use `Locked` or `Atomic`; outside of Core, a comment directly above may prove why it is sound"
    ) { file, _ in
        let mayProve = !Scope.deterministic.contains(file.path)
        return file.findings { code, index in
            let isUnchecked = code.reads("@", "unchecked", "Sendable", at: index - 1)
            guard isUnchecked || code.reads("nonisolated", "(", "unsafe", at: index) else { return false }
            let line = code.tokens[index].lines.lowerBound
            return !(mayProve && file.hasComment(in: max(1, line - 2)...line))
        }
    }

    static let locks = Rule(
        "The thread sanitizer sees through every lock",
        in: .swift(in: "Sources", "Simulator").excluding("Sources/Foundations/GridCollections"),
        instead: "use `Locked`; the thread sanitizer does not see a contended `Mutex` work",
        noToken: { code, index in code[index] == "Mutex" })

    /// Each `inout` access to a generic value of function type wraps it in two more reabstraction thunks and writes it back.
    ///
    /// Elements of arrays and dictionaries, and properties of structs, keep their representation.
    static let lockedClosures = Rule(
        "No lock holds a bare closure", in: .swift(),
        instead: "put the closure into a struct; held bare, it grows by a thunk with every access"
    ) { file, repository in
        let locks = ["Locked", "SystemLocked", "Mutex"]
        guard file.code.tokens.contains(where: { locks.contains($0.text) }) else { return [] }
        let aliases = Set(repository.files.flatMap(\.functionTypeNames))
        return file.findings { code, index in
            guard locks.contains(code[index]) else { return false }
            if code.reads("(", "{", at: index + 1) { return true }
            return code.heldType(ofLockAt: index).contains { position in
                code.reads("-", ">", at: position) || aliases.contains(code[position])
            }
        }
    }

    /// How many lines above an `unsafe` its reason may stand.
    private static let reach = 12

    static let unsafeCode = Rule(
        "Every `unsafe` has its reason near, or one for the whole file",
        in: .swift(in: "Sources", "Simulator", "Benchmarks"),
        instead: "state in a comment above it the invariant that makes it sound; a type that wraps a pointer "
            + "states it once, in a paragraph that begins with `Memory safety:`"
    ) { file, _ in
        guard !file.comments.contains(where: { $0.text.contains("Memory safety:") }) else { return [] }
        return file.findings { code, index in
            guard code[index] == "unsafe", !code.reads("nonisolated", "(", at: index - 2) else {
                return false
            }
            let line = code.tokens[index].lines.lowerBound
            return !file.hasComment(in: max(1, line - reach)...line + 2)
        }
    }
}

extension Code {
    /// The tokens of the generic argument of a lock, or else of its initial value, without those in brackets or braces.
    fileprivate func heldType(ofLockAt index: Int) -> [Int] {
        guard ["<", "("].contains(self[index + 1]) else { return [] }
        var (positions, position, depth) = ([Int](), index + 1, 0)
        repeat {
            switch self[position] {
            case "[", "{": position = closingBracket(of: position)
            case "<", "(": depth += 1
            case ">" where self[position - 1] != "-", ")": depth -= 1
            default: positions.append(position)
            }
            position += 1
        } while depth > 0 && position < tokens.count
        return positions
    }
}
