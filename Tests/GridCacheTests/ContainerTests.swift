import GridCache
import Testing

@Suite("A member in a container")
struct ContainerTests {
    @Test(
        "The default memory limit is a quarter of the container, from 32 MiB to 1 GiB",
        arguments: [(nil, 1_024), (8_192, 1_024), (512, 128), (64, 32)] as [(Int?, Int)])
    func memoryLimit(mebibytes: Int?, expected: Int) {
        #expect(GridCache.Options.memoryLimit(inContainerOf: mebibytes.map { $0 << 20 }) == expected << 20)
    }
}
