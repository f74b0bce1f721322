private import GridIdentity
import GridWire

/// The first byte of an encoded failure; the numbers are part of the protocol.
///
/// The tags 5, 7, 8, 10 and 40 stand alone. The others are followed by two variable integers, a count, and that many nodes. Tag 4
/// with the numbers 0 and 1 means "out of memory".
private enum FailureTag {
    static let timedOut: UInt8 = 1
    static let ownersUnreachable: UInt8 = 2
    static let invalidKey: UInt8 = 3
    static let valueTooLarge: UInt8 = 4
    static let clockTooFarAhead: UInt8 = 5
    static let overloaded: UInt8 = 6
    static let shuttingDown: UInt8 = 7
    static let notReady: UInt8 = 8
    static let stalenessUnproven: UInt8 = 9
    static let outdated: UInt8 = 10
    static let notAString: UInt8 = 40
}

extension WireWriter {
    mutating func write(_ failure: OperationFailure) {
        switch failure {
        case .timedOut(let answered, let required, let silent):
            write(tag: FailureTag.timedOut, answered, required, silent)
        case .ownersUnreachable(let answered, let required, let unreachable):
            write(tag: FailureTag.ownersUnreachable, answered, required, unreachable)
        case .stalenessUnproven(let holders):
            write(tag: FailureTag.stalenessUnproven, 0, 0, holders)
        case .invalidKey(let byteCount, let maximum):
            write(tag: FailureTag.invalidKey, byteCount, maximum)
        case .valueTooLarge(let byteCount, let maximum):
            write(tag: FailureTag.valueTooLarge, byteCount, maximum)
        case .outOfMemory:
            // Sizes that no value can fail with, so that members which do not know this failure still report one.
            write(tag: FailureTag.valueTooLarge, 0, 1)
        case .clockTooFarAhead:
            write(FailureTag.clockTooFarAhead)
        case .overloaded(let pending, let maximum):
            write(tag: FailureTag.overloaded, pending, maximum)
        case .postponed:
            preconditionFailure("only the entry node postpones a read")
        case .shuttingDown:
            write(FailureTag.shuttingDown)
        case .notReady:
            write(FailureTag.notReady)
        case .notAString:
            write(FailureTag.notAString)
        case .outdated:
            write(FailureTag.outdated)
        }
    }

    private mutating func write(tag: UInt8, _ first: Int, _ second: Int, _ nodes: [NodeID] = []) {
        write(tag)
        writeCount(first)
        writeCount(second)
        writeNamed(nodes)
    }
}

extension WireReader {
    @_lifetime(self: copy self)
    mutating func readOperationFailure() throws(WireError) -> OperationFailure {
        let tag = try readUInt8()
        switch tag {
        case FailureTag.clockTooFarAhead: return .clockTooFarAhead
        case FailureTag.shuttingDown: return .shuttingDown
        case FailureTag.notReady: return .notReady
        case FailureTag.outdated: return .outdated
        case FailureTag.notAString: return .notAString
        default: break
        }
        let first = try readCount(of: "failure count", maximum: Int(UInt32.max))
        let second = try readCount(of: "failure limit", maximum: Int(UInt32.max))
        let nodes = try readNamedNodes("failure nodes")
        switch tag {
        case FailureTag.timedOut: return .timedOut(answered: first, required: second, silent: nodes)
        case FailureTag.ownersUnreachable:
            return .ownersUnreachable(answered: first, required: second, unreachable: nodes)
        case FailureTag.stalenessUnproven: return .stalenessUnproven(holders: nodes)
        case FailureTag.invalidKey: return .invalidKey(byteCount: first, maximum: second)
        case FailureTag.valueTooLarge where (first, second) == (0, 1): return .outOfMemory
        case FailureTag.valueTooLarge: return .valueTooLarge(byteCount: first, maximum: second)
        case FailureTag.overloaded: return .overloaded(pending: first, maximum: second)
        default: throw .invalidValue(field: "failure", value: UInt64(tag))
        }
    }
}
