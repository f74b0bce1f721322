private import GridCollections
import GridIdentity

/// All commands by name: what they are called, what they take, what they do.
///
/// The table is the single place that knows the commands. Dispatch, errors about arguments and everything that
/// `COMMAND` tells come from it.
package struct CommandTable: Sendable {
    /// The commands, ordered by the length of their names and then by their letters.
    let commands: [CommandSpecification]
    /// The commands and then all subcommands, as ``CommandPlace`` counts them.
    let rows: [CommandSpecification]
    private let names: [PackedName]
    /// A hash table of the names, with linear probing; each element is 1 + an index into ``names``, or 0 if free.
    private let places: [UInt8]
    /// Where the commands of a ``PlainRequest`` are.
    private let plainPlaces: (get: CommandPlace, set: CommandPlace, setWithSeconds: CommandPlace)
    /// The facts about each command that a ``KeyedRun`` needs, stored without references to avoid reference counting.
    let keyedForms: [KeyedForm]

    /// How many values ``CommandPlace/number`` takes: one for each row, and one for an unknown command.
    var placeCount: Int { rows.count + 1 }

    init(_ commands: [CommandSpecification]) {
        let pairs = commands.map { (name: PackedName(known: $0.name), command: $0) }
            .sorted { $0.name < $1.name }
        for (left, right) in zip(pairs, pairs.dropFirst()) {
            precondition(left.name < right.name, "two commands have the name \(left.command.name)")
        }
        let commands = pairs.map(\.command)
        let rows = commands + commands.flatMap(\.subcommands)
        precondition(rows.count <= UInt16.max, "there are too many subcommands: \(rows.count) rows")
        self.commands = commands
        self.rows = rows
        names = pairs.map(\.name)
        precondition(pairs.count < PackedName.placeCount / 2, "there are too many commands: \(pairs.count)")
        var places = [UInt8](repeating: 0, count: PackedName.placeCount)
        for index in pairs.indices {
            var place = pairs[index].name.place
            while places[place] != 0 { place = (place + 1) % PackedName.placeCount }
            places[place] = UInt8(index + 1)
        }
        self.places = places
        keyedForms = commands.map(KeyedForm.init)
        func place(of name: String) -> CommandPlace {
            commands.firstIndex { $0.name == name }.map { CommandPlace(row: $0) } ?? CommandPlace()
        }
        plainPlaces = (place(of: "get"), place(of: "set"), place(of: "setex"))
    }

    static func of(_ dialect: ClientDialect) -> CommandTable {
        switch dialect {
        case .redis: .standard
        case .memcached: .memcached
        case .sentinel: SentinelCommands.table
        }
    }

    func place(of command: PlainRequest.Command) -> CommandPlace {
        switch command {
        case .get: plainPlaces.get
        case .set: plainPlaces.set
        case .setWithSeconds: plainPlaces.setWithSeconds
        }
    }

    /// Returns the row and first key index of a keyed command or script with a valid argument count; `nil` for any other request.
    @inline(__always)
    func keyedRow(of request: borrowing RESPRequest) -> (row: Int, firstKey: Int)? {
        guard let row = index(of: request.span(at: 0)) else { return nil }
        guard keyedForms[row].argumentCounts.contains(request.count) else { return nil }
        return (row, keyedForms[row].isScript ? 3 : 1)
    }

    /// Where the command is that `request` asks for.
    func place(of request: RESPRequest) -> CommandPlace { place(of: specification(of: request)) }

    private func place(of command: CommandSpecification?) -> CommandPlace {
        rows.firstIndex { $0 === command }.map { CommandPlace(row: $0) } ?? CommandPlace()
    }

    /// The command that an argument of a client names, in any case of letters.
    func command(named name: Span<UInt8>) -> CommandSpecification? {
        guard let index = index(of: name) else { return nil }
        return commands[index]
    }

    /// Finds what `request` asks for and checks the number of its arguments.
    func handler(of request: RESPRequest) throws(CommandError) -> CommandHandler {
        var place = CommandPlace()
        return try handler(of: request, noting: &place)
    }

    /// Finds what `request` asks for, and notes where that is in the table, if it is there.
    func handler(
        of request: RESPRequest, noting place: inout CommandPlace
    ) throws(CommandError) -> CommandHandler {
        guard let index = index(of: request.span(at: 0)) else { throw .unknownCommand(request) }
        let command = commands[index]
        if command.subcommands.isEmpty || request.count == 1 {
            place = CommandPlace(row: index)
            return try Self.checkedHandler(of: command, request)
        }
        guard let subcommand = command.subcommand(named: request.span(at: 1)) else {
            throw .unknownSubcommand(request, of: command.name)
        }
        place = self.place(of: subcommand)
        return try Self.checkedHandler(of: subcommand, request)
    }

    /// Begins what `request` asks for in the selected key space.
    func begin(_ request: RESPRequest, _ client: inout ClientState) throws(CommandError) -> CommandOutcome {
        try handler(of: request)(localized(request, client.keySpace), &client)
    }

    /// Returns the request with each key replaced by its stored name in `keySpace`.
    func localized(_ request: RESPRequest, _ keySpace: KeySpace) -> RESPRequest {
        guard !request.namesKeysAsStored(in: keySpace), let positions = specification(of: request)?.keys,
            positions != .none, !positions.isOfScript
        else { return request }
        var arguments = request.bytes(from: 0)
        for index in positions.indices(in: request) { arguments[index] = keySpace.name(of: arguments[index]) }
        return RESPRequest(arguments: arguments)
    }

    /// Finds what `request` asks for, and checks that the client may do that.
    func handler(
        of request: RESPRequest, for client: inout ClientState
    ) throws(CommandError) -> CommandHandler {
        let handler = try handler(of: request, noting: &client.latestCommand)
        if let command = specification(of: request) { try client.authorize(request, as: command) }
        return handler
    }

    /// The full name of what is at a place; `nil` when nothing is.
    func name(at place: CommandPlace) -> String? {
        place.number == 0 ? nil : rows[Int(place.number) - 1].name
    }

    func mayFeedBlockedClients(at place: CommandPlace) -> Bool {
        guard place.number > 0 else { return false }
        let command = rows[Int(place.number) - 1]
        guard command.topics.isDisjoint(with: [.scripting, .transaction]) else { return true }
        return command.flags.contains(.writes)
            && (!command.topics.isDisjoint(with: [.list, .sortedSet]) || command.keys == .two)
    }

    /// The command or subcommand that `request` asks for, whatever its arguments.
    func specification(of request: RESPRequest) -> CommandSpecification? {
        guard let command = command(named: request.span(at: 0)) else { return nil }
        guard !command.subcommands.isEmpty, request.count > 1 else { return command }
        return command.subcommand(named: request.span(at: 1))
    }

    /// Whether a request is kept for `EXEC` after `MULTI`; its command must be known.
    func isQueued(_ request: RESPRequest) -> Bool {
        command(named: request.span(at: 0)).map { !$0.flags.contains(.isNeverQueued) } ?? false
    }

    /// Whether the command is allowed in RESP2 subscriber mode.
    func isForListeners(_ request: RESPRequest) -> Bool {
        command(named: request.span(at: 0))?.flags.contains(.isForListeners) ?? false
    }

    /// Whether `MONITOR` shows `request`, which it does not for administrative commands or those that may contain a password.
    func isToldToMonitors(_ request: RESPRequest) -> Bool {
        guard let flags = specification(of: request)?.flags else { return false }
        return !flags.contains(.administers) && !flags.contains(.withoutAuthentication)
    }

    private static func checkedHandler(
        of command: CommandSpecification, _ request: RESPRequest
    ) throws(CommandError) -> CommandHandler {
        guard command.argumentCounts.contains(request.count), let handler = command.handler else {
            throw .wrongArgumentCount(of: command.name)
        }
        return handler
    }

    @inline(__always)
    private func index(of name: Span<UInt8>) -> Int? {
        guard let name = PackedName(name) else { return nil }
        var place = name.place
        while places[place] != 0 {
            let index = Int(places[place]) - 1
            if names[index] == name { return index }
            place = (place + 1) % PackedName.placeCount
        }
        return nil
    }
}

extension RESPRequest {
    /// Whether no argument would need a database prefix or an escape if it were a key of `keySpace`.
    @inline(__always)
    func namesKeysAsStored(in keySpace: KeySpace) -> Bool {
        guard keySpace == .zero else { return false }
        for index in 1..<count where KeySpace.escapes(span(at: index)) { return false }
        return true
    }
}

/// The facts about a command that a ``KeyedRun`` needs to execute it.
struct KeyedForm: Sendable {
    /// The valid argument counts; empty if a ``KeyedRun`` does not execute the command.
    let argumentCounts: Range<Int>
    let isScript: Bool
    let plainOperation: PlainOperation?

    fileprivate init(_ command: CommandSpecification) {
        (isScript, plainOperation) = (command.keys.isOfScript, command.plainOperation)
        argumentCounts = isScript ? 4..<Int.max : command.keyedHandler == nil ? 0..<0 : command.argumentCounts
    }
}

/// Where a command is in its table: small, because each connection remembers its latest one.
struct CommandPlace: Hashable, Sendable {
    /// 1 for the first row; 0 for what is in no table.
    private(set) var number: UInt16 = 0

    init() {}

    init(row: Int) { number = UInt16(row + 1) }
}

extension CommandSpecification {
    /// The subcommand that an argument of a client names, in any case of letters.
    func subcommand(named name: Span<UInt8>) -> CommandSpecification? {
        subcommands.first { subcommand in
            let expected = subcommand.lastName.utf8
            guard expected.count == name.count else { return false }
            return zip(expected, name.indices).allSatisfy { $0 == name[$1].lowercasedASCII }
        }
    }
}

/// A name of up to 16 bytes in two machine words, so that finding a command compares no strings.
private struct PackedName: Hashable, Comparable, Sendable {
    let high: UInt64
    let low: UInt64

    /// Packs a name that a client sent, in lower case; `nil` when no command's name is so long.
    @inline(__always)
    init?(_ name: Span<UInt8>) {
        guard name.count <= 16 else { return nil }
        var high: UInt64 = 0
        var low: UInt64 = 0
        for index in name.indices {
            high = high << 8 | low >> 56
            // Not `lowercasedASCII`, which is a call into another module for each letter.
            low = low << 8 | UInt64(name[index] &- UInt8(ascii: "A") < 26 ? name[index] | 0x20 : name[index])
        }
        // Reject a leading zero byte, because such a name would pack to the same words as the name without it.
        guard name.count > 0, name[0] != 0 else { return nil }
        self.high = high
        self.low = low
    }

    /// Packs a name of the table.
    init(known name: String) {
        let bytes = Array(name.utf8)
        guard let packed = PackedName(bytes.span) else {
            preconditionFailure("a command's name has 1 to 16 bytes: \(name)")
        }
        self = packed
    }

    /// The number of buckets in the hash table; a power of two, above twice the number of commands.
    static var placeCount: Int { 512 }

    /// The first bucket to probe, from a multiplicative hash whose upper bits depend on all letters of the name.
    var place: Int {
        Int(truncatingIfNeeded: ((low ^ high) &* 0x9E37_79B9_7F4A_7C15) >> 55)
    }

    static func < (left: PackedName, right: PackedName) -> Bool {
        left.high != right.high ? left.high < right.high : left.low < right.low
    }
}
