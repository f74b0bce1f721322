import GridReplication
import GridStore

/// Builds commands for which Redis checks the key before the other arguments, so that the reply to a bad argument depends on the key.
struct LateRefusal {
    /// The row of such a command; `writeAbsence` gives the reply when there is no such key.
    static func specification(
        _ name: String, arity: Int, _ flags: CommandFlags, _ topics: CommandTopics, of kind: CollectionKind,
        keyed: @escaping KeyedHandler, orElse writeAbsence: @escaping @Sendable (inout RESPWriter) -> Void
    ) -> CommandSpecification {
        CommandSpecification(name, arity: arity, flags, topics, keys: .one, keyed: { try? keyed($0, $1) }) {
            request, client throws(CommandError) in
            var refusal = CommandError.syntax
            do throws(CommandError) { _ = try keyed(request, client) } catch { refusal = error }
            guard refusal != .invalidCursor else { throw refusal }
            return .proceed([client.operate(CollectionOperation(.count, of: kind), on: request.bytes(at: 1))])
            {
                [refusal] answers, client throws(CommandError) in
                guard !(try answers[0].collection.hadElements) else { throw refusal }
                writeAbsence(&client.reply)
                return .replied
            }
        }
    }

    /// The row of `HSCAN`, `SSCAN` or `ZSCAN`.
    static func scan(_ name: String, _ topics: CommandTopics, of kind: CollectionKind) -> CommandSpecification
    {
        specification(name, arity: -3, .readsOnly, topics, of: kind) { request, client throws(CommandError) in
            .operate(try .scan(request, of: kind), client, then: kind == .sortedSet ? .scoredPage : .page)
        } orElse: {
            CollectionReply.page.write(CollectionResult(), to: &$0)
        }
    }
}
