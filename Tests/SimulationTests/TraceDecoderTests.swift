import GridDocument
import GridTraces
import Testing

@Suite("Reading a trace")
struct TraceDecoderTests {
    /// Each request as `milliseconds operation key size ttl`, with the time counted from the first.
    private func read(_ bytes: [UInt8], in pieceLength: Int = .max, as format: TraceFormat? = nil) throws
        -> (requests: [String], decoder: TraceDecoder)
    {
        var (decoder, requests, rest) = (
            TraceDecoder(fileName: "t", format: format), [TraceRequest](), bytes[...]
        )
        while !rest.isEmpty {
            try decoder.read(Array(rest.prefix(pieceLength)), isLast: false) { requests.append($0) }
            rest = rest.dropFirst(pieceLength)
        }
        try decoder.read([], isLast: true) { requests.append($0) }
        let lines = requests.map { request in
            let time = request.nanoseconds.map { ($0 - (requests[0].nanoseconds ?? 0)) / 1_000_000 }
            let numbers = [
                time.map(Int.init), request.valueByteCount, request.timeToLive.map { Int($0 / .seconds(1)) },
            ]
            .map { $0.map(String.init) ?? "-" }
            return "\(numbers[0]) \(request.operation) \(request.key.printable()) \(numbers[1]) \(numbers[2])"
        }
        return (lines, decoder)
    }

    private func read(_ text: String) throws -> [String] { try read(Array(text.utf8)).requests }

    private static let samples: [(TraceFormat, String)] = [
        (
            .monitor,
            """
            OK
            1798200055.5 [0 127.0.0.1:50312] "SET" "né" "hello" "EX" "60"
            1798200056.0 [0 lua] "PING"
            1798200057.5 [0 127.0.0.1:50312] "get" "n\\xc3\\xa9"
            """
        ),
        (.gridsim, "# time client operation key size ttl\n0.5s 0 write né 5B 1m # first\n2500ms 1 read né"),
        (.csv, "time,op,key,size,ttl\n1,set,né,5,60\n3,get,né,,"),
        (
            .csv,
            "My trace\n\n\"TTL (ms)\";Key;Value Size;Command;Timestamp\n60000;\"né\";5,0;SETEX;0,5\n;;;;\nNULL; né ;;GET;2,5"
        ),
        (
            .csv,
            "timestamp\tkey\toperation\tbytes\texpiry\n1798200055000\tné\twrite\t5B\t1798200115\n1798200057000\tné\tread"
        ),
        (
            .csv,
            "#time,key,op,size,ttl\n2028-02-29T23:59:59Z,né,put,5,1m\n2028-03-01 01:00:01+01:00,né,get,-,0"
        ),
    ]

    @Test(
        "Every format is recognised, with any line end and encoding, however it arrives", arguments: samples)
    func variants(format: TraceFormat, text: String) throws {
        for end in ["\n", "\r\n", "\r"] {
            let lines = text.split(separator: "\n", omittingEmptySubsequences: false).joined(separator: end)
            let units = Array(("\u{FEFF}" + lines).utf16)
            let files = [
                Array(lines.utf8), Array(("\u{FEFF}" + lines + end + end).utf8),
                units.flatMap { [UInt8($0 & 255), UInt8($0 >> 8)] },
                units.flatMap { [UInt8($0 >> 8), UInt8($0 & 255)] },
            ]
            for (file, pieceLength) in files.flatMap({ [($0, 1), ($0, 4_096)] }) {
                let (requests, decoder) = try read(file, in: pieceLength)
                #expect(decoder.format == format)
                #expect(requests == ["0 write né 5 60", "2000 read né - -"])
            }
        }
    }

    @Test("A key of Twitter's may have commas, and a plain key anything but a line end")
    func keys() throws {
        #expect(
            try read("0,a:b,10,200,7,add,3600\n1,a,b,10,0,7,gets,0\n") == [
                "0 add a:b 200 3600", "1000 read a,b 0 -",
            ])
        #expect(try read("a\n\n17 \nkey\nx, y\n") == ["a", "17", "key", "x, y"].map { "- read \($0) - -" })
        #expect(try read("key\na\n") == ["- read a - -"])
        #expect(try read(Array("#a b\n".utf8), as: .keys).requests == ["- read #a b - -"])
        #expect(try read("1s 0 read a#b\n2s 0 read 17#c") == ["0 read a#b - -", "1000 read 17 - -"])
    }

    @Test(
        "A command becomes what it does to each key",
        arguments: [
            ("MGET a b", ["read a - -", "read b - -"]), ("MSET a 1 b 22", ["write a 1 -", "write b 2 -"]),
            ("SET a 1 NX PX 5000 GET", ["read a - -", "add a 1 5"]), ("SETEX a 9 xyz", ["write a 3 9"]),
            ("EXPIREAT a 1070", ["expire a - 70"]), ("EXPIRE a -1", ["delete a - -"]),
            ("HSET a f vv", ["edit a 3 -"]),
            ("GETDEL a", ["read a - -", "delete a - -"]), ("GET", []), ("SELECT 1", []),
            ("PEXPIRE a 9223372036854775807", ["expire a - 630720000"]),
        ])
    func commands(command: String, expected: [String]) throws {
        let arguments = command.split(separator: " ").map { "\"\($0)\"" }.joined(separator: " ")
        #expect(try read("1000.0 [0 unix:/s] \(arguments)\n") == expected.map { "0 " + $0 })
    }

    @Test(
        "A bad line is named with its number",
        arguments: [
            (
                "0,a,1,2,3,get,0\r\n\r\n1,a,1,x,3,get,0\r\n",
                "t:3:1: column 'value size': expected a number of bytes"
            ),
            ("0,a,1,2\n1,a,1,2,3,get,0\n", "t:1:1: expected 7 fields, found 4"),
            (
                "key,size\na,\"1,024\"\n",
                "t:2:1: column 'size': expected a number of bytes below 2 GiB, without a thousands"
            ),
            ("key,size\na,1,024\n", "t:2:1: expected 2 fields, found 3"),
            (
                "key,op\na,\u{1B}[2J\n",
                "t:2:1: column 'op': expected get, set, delete or another command of Redis or memcached on a key, found '\\x1b[2J'"
            ),
            ("time,key\n1.8E+99,a\n", "t:2:1: column 'time': expected a number such as 1.5"),
            (
                "time,key\n3/4/2026 23:59,a\n3/5/2026 0:01,a\n",
                "t:3:1: the dates may have the day or the month first"
            ),
            (
                "time,key\n13/4/2026 1:00,a\n4/14/2026 1:00,a\n",
                "t:3:1: '4/14/2026' is no date, or does not have the order"
            ),
            ("OK\n1.0 [0 x] \"GET\" \"a\n", "t:2:17: the quotation mark is not closed"),
            (
                "1,a,100\n2,b,200\n",
                "t:1:1: the lines have several fields, but no header names a column 'key'"
            ),
            ("time,key\n1,a\n999,b\n2,c\n", "t:4:1: the time goes back by 997 s"),
            ("time,key\n4,a\n3,b\n2,c\n1,d\n", "t:3:1: most requests are out of time order"),
            ("a\0b\0", "t:1:1: the file is not text"),
            ("PK\u{3}\u{4}", "t:1:1: the file is compressed with zip"),
        ])
    func mistakes(text: String, beginning: String) {
        let problem = #expect(throws: DocumentProblem.self) { try read(text) }
        #expect(problem?.description.hasPrefix(beginning) == true, "\(problem as Any)")
    }

    @Test("Columns with other headings are named by the user, also in place of one that would be recognised")
    func namedColumns() throws {
        var decoder = TraceDecoder(fileName: "t", columns: try #require(ColumnNames("key=LBN,time_ms=when")))
        var requests: [String] = []

        try decoder.read(Array("id,when,lbn\n1,1500,a\n2,2500,b\n".utf8), isLast: true) {
            requests.append("\($0.nanoseconds ?? 0) \($0.key.printable())")
        }

        #expect(requests == ["1500000000 a", "2500000000 b"])
        #expect(["key", "lbn=key", "key=a,key=b", "key=a,size=a"].allSatisfy { ColumnNames($0) == nil })
    }

    @Test(
        "Numbers that may be a spreadsheet's dates are read as seconds with a note, until their unit is named"
    )
    func serialDates() throws {
        let rows = ",key\n46384.5,a\n46384.75,b\n"
        func warns(_ text: String) throws -> Bool {
            try read(Array(text.utf8)).decoder.notes.contains { $0.contains("spreadsheet") }
        }

        #expect(try warns("time" + rows))
        #expect(try read("time" + rows) == ["0 read a - -", "250 read b - -"])
        #expect(try !warns("time_days" + rows))
        #expect(try read("time_days" + rows) == ["0 read a - -", "21600000 read b - -"])
        #expect(try !warns("time,key\n46384.5,a\n46500,b\n"))
    }

    @Test("Placeholders and a row of totals are reported")
    func spreadsheetRows() throws {
        let (requests, decoder) = try read(Array("time_s,op,key,size\n1,get,total,n/a\nTotal,,,12\n".utf8))

        #expect(requests == ["0 read total - -"])
        #expect(
            decoder.notes == [
                "Fields such as 'n/a' or 'null', taken as empty: 1.", "Rows with totals, ignored: 1.",
            ])
    }

    @Test("What is left out or reordered is said")
    func notes() throws {
        let text = "2.0 [0 x] \"GET\" \"a\"\n1.0 [1 x] \"GET\" \"a\"\n3.0 [0 x] \"FLUSHALL\"\n4.0 [0 x] \"GE"
        let (requests, decoder) = try read(Array(text.utf8))

        #expect(requests == ["0 read a - -", "0 read db1 a - -"])
        #expect(
            decoder.notes == [
                "The trace is cut in line 4, which is ignored: the quotation mark is not closed.",
                "Requests out of time order, taken in the order of the file: 1, from line 2 on.",
                "Commands that are not replayed: FLUSHALL 1.",
            ])
    }

    @Test("Numbers may have exponents")
    func exponents() throws {
        #expect(
            try read("time,key,size,ttl,op_count\n1e0,a,1.00000E+03,6E1,1E0\n1.5E+00,a,\"2,5e3\",,\n") == [
                "0 read a 1000 60", "500 read a 2500 -",
            ])
    }

    @Test(
        "Dates with slashes are read where their order is evident or does not matter",
        arguments: [
            (["3/4/2026 10:00:00", "3/4/2026 10:00:02.5"], [0, 2_500]),
            (["3/4/26 11:59 PM", "3/5/26 12:01 AM", "3/13/26 12:01 AM"], [0, 120_000, 691_320_000]),
            (["12/4/2026 23:59", "13/4/2026 0:00"], [0, 60_000]),
            (["31/3/2026 23:59", "1/4/2026 0:00"], [0, 60_000]),
            (["03.04.2026 23:59", "04.04.2026 00:00"], [0, 60_000]),
        ])
    func localDates(times: [String], milliseconds: [Int]) throws {
        let text = "time,key\n" + times.map { "\($0),a\n" }.joined()

        #expect(try read(text) == milliseconds.map { "\($0) read a - -" })
    }

    @Test("The order of a date can be given", arguments: [(DateOrder.monthFirst, 1), (.dayFirst, 30)])
    func dateOrder(order: DateOrder, dayCount: Int) throws {
        var (decoder, times) = (TraceDecoder(fileName: "t", dateOrder: order), [Int64]())

        try decoder.read(Array("time,key\n3/4/2026 1:00,a\n3/5/2026 1:00,a\n".utf8), isLast: true) {
            times.append($0.nanoseconds ?? 0)
        }

        #expect(times[1] - times[0] == Int64(dayCount) * 86_400_000_000_000)
    }
}
