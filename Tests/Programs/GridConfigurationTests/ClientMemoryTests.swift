import GridConfiguration
import Testing

@Suite("The memory for clients")
struct ClientMemoryTests {
    private func memory(container: Int? = nil, _ flags: String...) throws -> ClientMemory {
        var sources = ConfigurationSources()
        sources.flags = flags
        sources.containerByteCount = container.map { $0 << 20 }
        return ClientMemory(try sources.configuration())
    }

    @Test(
        "Clients get a share of the limit, and half of what the store does not use",
        arguments: [(1_000, 56), (1_100, 56), (800, 156), (0, 556)])
    func borrowing(used: Int, expected: Int) throws {
        let limit = try memory().backlogByteCount(memoryLimitInBytes: 1_000 << 20, usedByteCount: used << 20)

        #expect(limit == expected << 20)
    }

    @Test("A memory limit beyond the container lends clients nothing that the container lacks")
    func oversized() throws {
        let memory = try memory(container: 256, "--storage-max-memory-mb=1000")

        #expect(memory.backlogByteCount(memoryLimitInBytes: 1_000 << 20, usedByteCount: 128 << 20) == 6 << 20)
    }

    @Test(
        "Socket buffers are limited only in a small container",
        arguments: [(nil, nil), (64, 128), (256, 128), (1_024, 512), (8_192, nil)] as [(Int?, Int?)])
    func socketBuffers(container: Int?, kibibytes: Int?) throws {
        #expect(try memory(container: container).socketBufferByteCount == kibibytes.map { $0 << 10 })
    }

    @Test("A backlog that the operator has chosen fits even at a full node")
    func chosen() throws {
        let memory = try memory("--resp-max-backlog-mb=256")

        #expect(memory.backlogByteCount(memoryLimitInBytes: 100 << 20, usedByteCount: 100 << 20) == 320 << 20)
    }

    @Test(
        "A default node has no more threads than its container has room for; what the operator sets stays",
        arguments: [
            (nil, "--io-threads=0", 32), (256, "--io-threads=0", 2), (1_024, "--io-threads=0", 5),
            (8_192, "--io-threads=0", 32), (256, "--io-threads=8", 8),
            (256, "--storage-max-memory-mb=128", 32),
        ] as [(Int?, String, Int)])
    func threads(container: Int?, flag: String, expected: Int) throws {
        var sources = ConfigurationSources()
        (sources.flags, sources.containerByteCount) = ([flag], container.map { $0 << 20 })

        #expect(try sources.configuration().threadCount(onCores: 32) == expected)
    }

    @Test(
        "Only a container limits a request or reply, and never below one value",
        arguments: [(nil, nil), (128, 17), (256, 24), (2_048, 145)] as [(Int?, Int?)])
    func messages(container: Int?, expected: Int?) throws {
        #expect(try memory(container: container).messageByteCount.map { $0 >> 20 } == expected)
    }
}
