private import GridCollections

/// The scripts that clients of this node have sent, so that others can name them by their digests.
///
/// When the cache is full, the oldest script is evicted; clients then send it again.
package final class ScriptLibrary: Sendable {
    private static let maximumCount = 1_000
    private static let maximumByteCount = 16 << 20

    private struct State {
        var scripts: [String: Script] = [:]
        /// The scripts by their text, so that `EVAL` need not compute the digest.
        var scriptsByText: [ScriptText: Script] = [:]
        /// The digests in the order in which the scripts came.
        var order: [String] = []
        var byteCount = 0
        /// The script that was found last, cached because most clients use few scripts.
        var latest: Script?
    }

    private let state = Locked(State())

    /// Keeps a script.
    func insert(_ script: Script) {
        state.withLock { state in
            guard state.scripts.updateValue(script, forKey: script.digest) == nil else { return }
            state.scriptsByText[ScriptText(bytes: script.text)] = script
            state.order.append(script.digest)
            state.byteCount += script.text.count
            while state.order.count > Self.maximumCount || state.byteCount > Self.maximumByteCount {
                let oldest = state.scripts.removeValue(forKey: state.order.removeFirst())
                state.byteCount -= oldest?.text.count ?? 0
                if let oldest { state.scriptsByText[ScriptText(bytes: oldest.text)] = nil }
                state.latest = nil
            }
        }
    }

    /// The script with this digest, in any case of letters.
    func script(withDigest digest: Span<UInt8>) -> Script? {
        state.withLock { state in
            if let latest = state.latest?.digest, hasEqualBytes(latest.utf8.span, digest) {
                return state.latest
            }
            let name = String(decoding: [UInt8](copying: digest), as: UTF8.self)
            state.latest = state.scripts[name] ?? state.scripts[name.lowercased()]
            return state.latest
        }
    }

    func script(withText text: Span<UInt8>) -> Script? {
        state.withLock { state in
            if let latest = state.latest?.text, hasEqualBytes(latest.span, text) { return state.latest }
            state.latest = state.scriptsByText[ScriptText(bytes: [UInt8](copying: text))]
            return state.latest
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
