import Testing

@testable import GridCommands

@Suite("RANDOMKEY")
struct RandomKeyTests {
    @Test("It finds the only key of a database beside a large one, and null only in an empty one")
    func smallDatabase() throws {
        let client = try LoneNode().connect(isDirect: true)
        for number in 0..<2_000 { client.command("SET page:\(number) v") }
        for command in ["SELECT 1", "SET gone v", "DEL gone", "SET only v"] { client.command(command) }

        for _ in 0..<10 { #expect(client.command("RANDOMKEY") == "$4\r\nonly\r\n") }
        client.command("DEL only")
        #expect(client.command("RANDOMKEY") == "$-1\r\n")
    }
}
