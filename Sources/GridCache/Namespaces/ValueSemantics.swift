#if canImport(FoundationEssentials)
    private import FoundationEssentials
#else
    private import Foundation
#endif
#if os(Linux)
    @_spi(Reflection) private import Swift
#endif

/// Finds out whether callers that each get a copy of a value could see each other's changes.
///
/// They could if it holds an instance of a class, or a closure. What reflection cannot look into counts as an instance.
struct ValueSemantics {
    private static let maximumDepth = 64

    /// Whether every value of the type is free of instances; `false` means that each value has to be checked.
    static func holds<Value>(forAllOf type: Value.Type) -> Bool { holds(forAllOf: type, within: []) }

    /// Whether this value holds no instance; the check takes about as long as decoding the value from JSON.
    static func holds<Value>(for value: Value, depth: Int = 0) -> Bool {
        if isPlain(Value.self) { return true }
        guard depth < maximumDepth, !(Value.self is AnyClass) else { return false }
        let mirror = Mirror(reflecting: value)
        let isContainer = [.collection, .dictionary, .set, .optional].contains(mirror.displayStyle)
        guard mirror.displayStyle != .class, mirror.displayStyle != nil,
            isContainer || !(value is any CustomReflectable)
        else { return false }
        func check(_ child: some Any) -> Bool { holds(for: child, depth: depth + 1) }
        // Opened, so that the check sees the child's own type.
        return mirror.children.allSatisfy { _openExistential($0.value, do: check) }
    }

    /// `outer` has the enclosing types that are being checked; a recursive type passes if its other fields do.
    private static func holds<Value>(forAllOf type: Value.Type, within outer: [Any.Type]) -> Bool {
        if isPlain(type) || outer.contains(where: { $0 == type }) { return true }
        guard outer.count < maximumDepth else { return false }
        let parts = (type as? any Container.Type)?.elementTypes ?? fieldTypes(of: type)
        func check<Part>(_ part: Part.Type) -> Bool { holds(forAllOf: part, within: outer + [type]) }
        for part in parts {
            let isShareable = _openExistential(part, do: check)
            guard isShareable else { return false }
        }
        return !parts.isEmpty
    }

    /// The field types of a struct or tuple; empty for any other type, and where the standard library does not expose them.
    private static func fieldTypes<Value>(of type: Value.Type) -> [Any.Type] {
        var types: [Any.Type] = []
        #if os(Linux)
            // `_forEachField` crashes on an existential, so first check that `Value` is a struct or tuple. The runtime reports the kind
            // only of a field, so `Value` is wrapped in a tuple; its other field, `Int`, is a struct and always passes.
            let isAggregate = unsafe _forEachField(of: (Value, Int).self) { _, _, _, kind in
                kind == .struct || kind == .tuple
            }
            guard isAggregate else { return [] }
            // Safe because the closure ignores the only unsafe argument, the pointer to the field's name.
            _ = unsafe _forEachField(of: type) { _, _, field, _ in
                types.append(field)
                return true
            }
        #endif
        return types
    }

    private static func isPlain<Value>(_ type: Value.Type) -> Bool {
        _isPOD(type) || type == String.self || type == Data.self || type == URL.self || type == Substring.self
            || type == Character.self
    }
}

/// A standard container, which shares its storage only until it is changed.
private protocol Container {
    static var elementTypes: [Any.Type] { get }
}

extension Optional: Container {
    fileprivate static var elementTypes: [Any.Type] { [Wrapped.self] }
}

extension Array: Container {
    fileprivate static var elementTypes: [Any.Type] { [Element.self] }
}

extension Set: Container {
    fileprivate static var elementTypes: [Any.Type] { [Element.self] }
}

extension Dictionary: Container {
    fileprivate static var elementTypes: [Any.Type] { [Key.self, Value.self] }
}
