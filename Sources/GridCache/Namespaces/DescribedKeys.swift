private import GridCollections

/// Names the keys of types that rely on their `description`, and finds the types for which that is ambiguous.
///
/// The compiler cannot tell those types from the ones with unique descriptions, whose keys must keep their names. So this class
/// remembers recent keys. Once two unequal keys of a type have had the same description, this process appends the fields to the
/// names of all keys of that type.
final class DescribedKeys: Sendable {
    private struct State {
        /// Recent keys, indexed by the hash of their description; a later key replaces an earlier one.
        var recent = [(description: String, key: any CacheKey)?](repeating: nil, count: 4_096)
        var ambiguousTypes: Set<ObjectIdentifier> = []
    }

    static let shared = DescribedKeys()

    private let state = Locked(State())

    func name<Key: CacheKey & CustomStringConvertible>(of key: Key) -> String {
        let (description, type) = (key.description, ObjectIdentifier(Key.self))
        let (former, wasAmbiguous) = state.withLock { state in
            let index = description.hashValue & (state.recent.count - 1)
            return (
                exchange(&state.recent[index], with: (description, key)), state.ambiguousTypes.contains(type)
            )
        }
        if !wasAmbiguous {
            guard former?.description == description, let other = former?.key as? Key, other != key else {
                return description
            }
            state.withLock { _ = $0.ambiguousTypes.insert(type) }
        }
        return description + "#" + Self.fields(of: key, depth: 0)
    }

    /// The fields of a value as text, which is the same in every process.
    private static func fields(of value: Any, depth: Int) -> String {
        let mirror = Mirror(reflecting: value)
        guard depth < 16, !mirror.children.isEmpty else {
            return String(reflecting: (value as? any RawRepresentable)?.rawValue ?? value)
        }
        let parts = mirror.children.map { "\($0.label ?? ""):\(fields(of: $0.value, depth: depth + 1))" }
        let isUnordered = mirror.displayStyle == .set || mirror.displayStyle == .dictionary
        return "(\((isUnordered ? parts.sorted() : parts).joined(separator: ",")))"
    }
}
