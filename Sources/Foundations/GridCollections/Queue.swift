/// Elements that leave in the order in which they came, each in amortized constant time.
package struct Queue<Element> {
    package private(set) var elements: ArraySlice<Element> = []

    package init() {}

    package var isEmpty: Bool { elements.isEmpty }

    package mutating func append(_ element: Element) { elements.append(element) }

    package mutating func popFirst() -> Element? {
        let first = elements.popFirst()
        // A slice retains the storage of removed elements, so copy it once they outnumber the remaining ones.
        if elements.startIndex > elements.count { elements = Array(elements)[...] }
        return first
    }
}

extension Queue: Sendable where Element: Sendable {}
