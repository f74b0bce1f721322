import Testing

@testable import GridCommands

@Suite("Requests that a parser holds")
struct HeldRequestTests {
    @Test("A parser that holds a request whenever bytes arrive keeps that request, and forgets those before")
    func boundedBuffer() throws {
        var parser = RESPParser()
        func send(_ number: Int) {
            let bytes = Array("*2\r\n$3\r\nGET\r\n$4\r\n\(number)\r\n".utf8)
            parser.receive(bytes.span)
        }
        send(1_000)
        _ = try parser.nextRequest()

        for number in 1_000..<2_000 {
            parser.holdRequest()
            send(number + 1)
            _ = try parser.nextRequest()
            #expect(parser.request.bytes(at: 1) == Array("\(number)".utf8))
            _ = try parser.nextRequest()
        }

        #expect(parser.request.buffer.count < 200)
    }
}
