private import GridCollections
import GridReplication
private import GridStore

// Commands that compute a value from the current one. An owner of the key executes each atomically.
extension CommandTable {
    static func increment(_ request: RESPRequest, _ client: borrowing ClientState) -> KeyedCommand {
        edit(client, .add(1))
    }

    static func decrement(_ request: RESPRequest, _ client: borrowing ClientState) -> KeyedCommand {
        edit(client, .add(-1))
    }

    static func incrementBy(
        _ request: RESPRequest, _ client: borrowing ClientState
    ) throws(CommandError) -> KeyedCommand {
        guard let difference = request.integer(at: 2) else { throw .notAnInteger }
        return edit(client, .add(difference))
    }

    static func decrementBy(
        _ request: RESPRequest, _ client: borrowing ClientState
    ) throws(CommandError) -> KeyedCommand {
        guard let difference = request.integer(at: 2) else { throw .notAnInteger }
        guard difference != .min else { throw CommandError("ERR decrement would overflow") }
        return edit(client, .add(-difference))
    }

    /// `INCRBYFLOAT key difference`: sums are exact, where Redis rounds binary fractions.
    static func incrementByDecimal(
        _ request: RESPRequest, _ client: borrowing ClientState
    ) -> KeyedCommand? {
        DecimalNumber(request.span(at: 2)).map { edit(client, .addDecimal(UpdateRule.Difference($0))) }
    }

    /// `INCRBYFLOAT` with an increment that is not a finite number; as in Redis, an error in the stored value is reported first.
    static func refuseDecimal(_ request: RESPRequest, _ client: inout ClientState) -> CommandOutcome {
        let isInfinite = request.decimal(at: 2)?.isInfinite == true
        return .proceed([client.read(request.bytes(at: 1))]) { answers, _ throws(CommandError) in
            guard let entry = answers[0].entry else { throw isInfinite ? .infiniteSum : .notADecimal }
            let value = entry.value
            throw entry.kind != nil
                ? .wrongType : isInfinite && DecimalNumber(value.span) != nil ? .infiniteSum : .notADecimal
        }
    }

    static func append(_ request: RESPRequest, _ client: borrowing ClientState) -> KeyedCommand {
        edit(client, .append, operandAt: 2)
    }

    /// `SETRANGE key offset value`: a gap before the offset is filled with zeros.
    static func overwriteRange(
        _ request: RESPRequest, _ client: borrowing ClientState
    ) throws(CommandError) -> KeyedCommand {
        guard let offset = request.integer(at: 2) else { throw .notAnInteger }
        guard offset >= 0 else { throw CommandError("ERR offset is out of range") }
        guard offset <= UInt32.max else { throw .valueTooLong }
        return edit(client, .overwrite(offset: Int(offset)), operandAt: 3)
    }

    private static func edit(
        _ client: borrowing ClientState, _ action: UpdateRule.Action, operandAt index: Int = 1
    ) -> KeyedCommand {
        .change(UpdateRule(action, expiry: client.keptExpiry), operandAt: index, then: .edited)
    }

    /// `GETRANGE key start end`: both ends are included; negative ones count from the end of the value.
    static func getRange(
        _ request: RESPRequest, _ client: borrowing ClientState
    ) throws(CommandError) -> KeyedCommand {
        guard let start = request.integer(at: 2), let end = request.integer(at: 3) else {
            throw .notAnInteger
        }
        return .read(then: .valuePart(ValuePart(start: start, end: end)))
    }
}
