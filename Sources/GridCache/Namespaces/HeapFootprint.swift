#if canImport(FoundationEssentials)
    private import FoundationEssentials
#else
    private import Foundation
#endif

/// Estimates by reflection how much memory a value holds on the heap.
///
/// Of a collection it looks at a few elements, so it mostly costs less than decoding the value.
struct HeapFootprint {
    private static let sampleCount = 4
    private static let maximumDepth = 16

    /// Bounds the time for deep values, and for instances that refer to each other.
    private var remainingStepCount = 4_096
    private var depth = 0

    static func byteCount<Value>(of value: Value) -> Int {
        var footprint = HeapFootprint()
        return footprint.measure(value)
    }

    /// What `malloc` takes for an object with a header of so many bytes.
    fileprivate static func allocation(of byteCount: Int, header: Int) -> Int {
        (byteCount + header + 23) & ~15
    }

    /// The buckets of a set or dictionary, of which a quarter stay empty.
    fileprivate static func table(capacity: Int, stride: Int) -> Int {
        capacity == 0 ? 0 : allocation(of: (capacity * 4 + 2) / 3 * stride, header: 72)
    }

    /// The heap memory of all elements, estimated from an evenly spread sample.
    fileprivate mutating func measure<Elements: Collection>(allOf elements: Elements) -> Int {
        guard !_isPOD(Elements.Element.self), !elements.isEmpty else { return 0 }
        let (count, sampleCount) = (elements.count, min(elements.count, Self.sampleCount))
        var (index, total) = (elements.startIndex, 0)
        for _ in 0..<sampleCount {
            total += measure(elements[index])
            elements.formIndex(&index, offsetBy: count / sampleCount)
        }
        return total / sampleCount * count
    }

    private mutating func measure<Value>(_ value: Value) -> Int {
        guard !_isPOD(Value.self), depth < Self.maximumDepth, remainingStepCount > 0 else { return 0 }
        (depth, remainingStepCount) = (depth + 1, remainingStepCount - 1)
        defer { depth -= 1 }
        if let known = value as? any HeapMeasurable { return known.heapByteCount(by: &self) }
        let mirror = Mirror(reflecting: value)
        let isInstance = mirror.displayStyle == .class
        func size<Child>(of child: Child) -> Int {
            measure(child) + (isInstance ? MemoryLayout<Child>.stride : 0)
        }
        var total = isInstance ? Self.allocation(of: 0, header: 16) : 0
        for child in mirror.children { total += _openExistential(child.value, do: size) }
        return total
    }
}

/// A standard type whose storage reflection does not show.
private protocol HeapMeasurable {
    func heapByteCount(by footprint: inout HeapFootprint) -> Int
}

extension String: HeapMeasurable {
    fileprivate func heapByteCount(by footprint: inout HeapFootprint) -> Int {
        utf8.count <= 15 ? 0 : HeapFootprint.allocation(of: utf8.count + 1, header: 32)
    }
}

extension Data: HeapMeasurable {
    fileprivate func heapByteCount(by footprint: inout HeapFootprint) -> Int {
        count <= 14 ? 0 : HeapFootprint.allocation(of: count, header: 80)
    }
}

extension Array: HeapMeasurable {
    fileprivate func heapByteCount(by footprint: inout HeapFootprint) -> Int {
        capacity == 0
            ? 0
            : HeapFootprint.allocation(of: capacity * MemoryLayout<Element>.stride, header: 32)
                + footprint.measure(allOf: self)
    }
}

extension Set: HeapMeasurable {
    fileprivate func heapByteCount(by footprint: inout HeapFootprint) -> Int {
        HeapFootprint.table(capacity: capacity, stride: MemoryLayout<Element>.stride)
            + footprint.measure(allOf: self)
    }
}

extension Dictionary: HeapMeasurable {
    fileprivate func heapByteCount(by footprint: inout HeapFootprint) -> Int {
        HeapFootprint.table(capacity: capacity, stride: MemoryLayout<Key>.stride + MemoryLayout<Value>.stride)
            + footprint.measure(allOf: keys) + footprint.measure(allOf: values)
    }
}
