import Testing

@testable import GridRuntime

@Suite("Places in the output queue")
struct OutputQueuePlaceTests {
    @Test("A queue that never becomes empty keeps its order, and no place for every piece that it has sent")
    func neverEmpty() {
        var (queue, buffers) = (OutputQueue(), OutputBufferPool())
        let byteCount = OutputQueue.wholeByteCount
        let pieces = (0..<3).map { [UInt8](repeating: $0, count: byteCount) }
        var firstBytes: [UInt8] = []
        queue.append(pieces[0], using: &buffers)

        for turn in 1...3_000 {
            queue.append(pieces[turn % 3], using: &buffers)
            firstBytes.append(queue.withFirstBytes { $0[0] })
            queue.removeFirst(byteCount, returningTo: &buffers)
        }

        #expect(firstBytes == (0..<3_000).map { UInt8($0 % 3) })
        #expect(queue.placeCount <= 257)
        #expect(queue.sentByteCount == 3_000 * byteCount)
    }
}
