import GridCache
import Testing

@Suite("Former names of options")
struct FormerNameTests {
    @Test("They set the same options")
    func options() {
        var (former, current) = (GridCache.Options(), GridCache.Options())
        (former.hotCacheCapacity, former.hotCacheLimitInBytes, former.hotCacheLifetime) = (7, 8, .seconds(9))
        (current.nearCacheCapacity, current.nearCacheLimitInBytes, current.nearCacheLifetime) = (
            7, 8, .seconds(9)
        )
        (former.handOverBytesPerSecond, current.handoffBytesPerSecond) = (10, 10)

        #expect(former == current)
        #expect(former != GridCache.Options())
    }
}
