private import GridCollections

/// The scripts that clients of this node have sent, so that others can name them by their digests.
///
/// A script of `SCRIPT LOAD` stays until `SCRIPT FLUSH`, because a client cannot resend one within a transaction. Those that only `EVAL`
/// has brought are evicted by the CLOCK algorithm, so those in use stay.
package final class ScriptLibrary: Sendable {
    private static let maximumEvaluatedCount = 1_000
    private static let maximumEvaluatedByteCount = 16 << 20
    static let maximumLoadedByteCount = 64 << 20
    /// About what a script takes besides its text.
    private static let overheadByteCount = 512

    private struct Kept: Sendable {
        let script: Script
        var isLoaded = false
        /// Whether it was used since eviction last passed it.
        var isUsed = false
    }

    private struct State {
        var scripts: [String: Kept] = [:]
        /// The digests by text, so that `EVAL` need not compute them.
        var digests: [ScriptText: String] = [:]
        /// The digests of the scripts that `EVAL` has brought, in the order of eviction.
        var evaluated: [String] = []
        var (evaluatedByteCount, loadedByteCount) = (0, 0)
        /// The script that was found last, cached because most clients use few scripts.
        var latest: Script?

        mutating func add(_ script: Script, isLoaded: Bool) {
            scripts[script.digest] = Kept(script: script, isLoaded: isLoaded)
            digests[ScriptText(bytes: script.text)] = script.digest
        }

        mutating func use(_ digest: String) -> Script? {
            guard let index = scripts.index(forKey: digest) else { return nil }
            scripts.values[index].isUsed = true
            latest = scripts.values[index].script
            return latest
        }

        /// Evicts the first script that `EVAL` has brought, or moves it to the end if it was used.
        mutating func passOldest() {
            let digest = evaluated.removeFirst()
            latest = nil
            guard let oldest = scripts[digest], !oldest.isUsed else {
                scripts[digest]?.isUsed = false
                return evaluated.append(digest)
            }
            (scripts[digest], digests[ScriptText(bytes: oldest.script.text)]) = (nil, nil)
            evaluatedByteCount -= oldest.script.text.count
        }
    }

    private let state = Locked(State())

    /// Keeps a script of `EVAL` while there is room.
    func insert(_ script: Script) {
        state.withLock { state in
            guard state.scripts[script.digest] == nil else { return }
            state.evaluatedByteCount += script.text.count
            while !state.evaluated.isEmpty,
                state.evaluated.count >= Self.maximumEvaluatedCount
                    || state.evaluatedByteCount > Self.maximumEvaluatedByteCount
            {
                state.passOldest()
            }
            state.add(script, isLoaded: false)
            state.evaluated.append(script.digest)
        }
    }

    /// Keeps a script of `SCRIPT LOAD`; returns `false`, and changes nothing, if there is no room for it.
    func load(_ script: Script) -> Bool {
        state.withLock { state in
            let known = state.scripts[script.digest]
            guard known?.isLoaded != true else { return true }
            let byteCount = state.loadedByteCount + script.text.count + Self.overheadByteCount
            guard byteCount <= Self.maximumLoadedByteCount else { return false }
            if known != nil {
                state.evaluated.removeAll { $0 == script.digest }
                state.evaluatedByteCount -= script.text.count
            }
            state.loadedByteCount = byteCount
            state.add(known?.script ?? script, isLoaded: true)
            return true
        }
    }

    /// The script with this digest, in any case of letters.
    func script(withDigest digest: Span<UInt8>) -> Script? {
        state.withLock { state in
            if let latest = state.latest?.digest, hasEqualBytes(latest.utf8.span, digest) {
                return state.latest
            }
            let name = String(decoding: [UInt8](copying: digest), as: UTF8.self)
            return state.use(name) ?? state.use(name.lowercased())
        }
    }

    func script(withText text: Span<UInt8>) -> Script? {
        state.withLock { state in
            if let latest = state.latest?.text, hasEqualBytes(latest.span, text) { return state.latest }
            guard let digest = state.digests[ScriptText(bytes: [UInt8](copying: text))] else { return nil }
            return state.use(digest)
        }
    }

    package var count: Int { state.withLock { $0.scripts.count } }

    func removeAll() { state.withLock { $0 = State() } }
}

/// A script text that is hashed in one call; an array would be hashed byte by byte.
private struct ScriptText: Hashable {
    let bytes: [UInt8]

    func hash(into hasher: inout Hasher) {
        // Safe because the hasher does not keep the pointer.
        unsafe bytes.withUnsafeBytes { unsafe hasher.combine(bytes: $0) }
    }
}
