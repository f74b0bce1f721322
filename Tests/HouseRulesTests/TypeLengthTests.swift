import Testing

@Suite("The length of a type")
struct TypeLengthTests {
    private func block(_ heading: String, lineCount: Int) -> String {
        heading + " {" + String(repeating: "\n", count: lineCount - 1) + "}\n"
    }

    /// `Frame` with 500 lines in GridWire, and an extension of it at `path`.
    private func repository(extendedBy lineCount: Int, at path: String = "Sources/Core/GridWire/A/B.swift")
        -> Repository
    {
        Repository([
            "Sources/Core/GridWire/Frame.swift": block("struct Frame<Body>: Sendable", lineCount: 500),
            path: block("extension Frame where Body: Hashable", lineCount: lineCount),
        ])
    }

    private func places(in repository: Repository, except exceptions: LongType...) -> [Substring] {
        Rule.typeLengths(except: exceptions).violations(in: repository).map { $0.prefix { $0 != ";" } }
    }

    @Test("A type and its extensions may have 800 lines together, and each part of a longer one is named")
    func limit() {
        #expect(places(in: repository(extendedBy: 300)) == [])
        #expect(
            places(in: repository(extendedBy: 301)) == [
                "Sources/Core/GridWire/A/B.swift:1: `GridWire.Frame` has 801 lines, more than 800",
                "Sources/Core/GridWire/Frame.swift:1: `GridWire.Frame` has 801 lines, more than 800",
            ])
    }

    @Test(
        "An extension in another module counts there",
        arguments: [
            "Sources/Core/GridNode", "Sources/GridCache", "Simulator/gridsim", "Benchmarks/gridbench",
        ])
    func modules(folder: String) {
        #expect(places(in: repository(extendedBy: 800, at: "\(folder)/A.swift")) == [])
        #expect(places(in: repository(extendedBy: 801, at: "\(folder)/A.swift")).count == 1)
    }

    @Test(
        "A comment counts with its type, a nested type by itself, and what only looks like a type not at all")
    func parts() {
        let text = """
            import struct Wire.Byte
            /// A frame.
            final class Frame {
                class func make() { let text = "struct Text { }" }
                // enum Comment {
                enum Kind {
                    case actor
                }
            }
            extension Frame.Kind: Hashable {}
            extension [Frame] {}
            """

        #expect(
            Repository(["Sources/GridCache/Frame.swift": text]).typeLengths == [
                "GridCache.Frame": 5, "GridCache.Frame.Kind": 4, "GridCache.[Frame]": 1,
            ])
    }

    @Test("Code outside of any type has the same limit in each file")
    func freeCode() {
        let repository = Repository(["Simulator/gridsim/main.swift": block("func run()", lineCount: 801)])

        #expect(places(in: repository) == ["Simulator/gridsim/main.swift:1: 801 lines outside of any type"])
    }

    @Test("An exception holds up to its ceiling, and only for its own type")
    func ceiling() {
        let frame = LongType("GridWire.Frame", atMost: 900, "")

        #expect(places(in: repository(extendedBy: 400), except: frame) == [])
        #expect(places(in: repository(extendedBy: 401), except: frame).count == 2)
        #expect(
            places(in: repository(extendedBy: 400), except: LongType("GridNode.Frame", atMost: 900, "")).count
                == 2)
    }

    @Test("An exception is not needed for a type that is short or gone")
    func needed() {
        let frame = LongType("GridWire.Frame", atMost: 900, "")

        #expect(frame.isNeeded(in: repository(extendedBy: 301)))
        #expect(!frame.isNeeded(in: repository(extendedBy: 300)))
        #expect(!frame.isNeeded(in: Repository([:])))
    }
}
