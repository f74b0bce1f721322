/// What the opcode of a binary request asks for.
///
/// Source: the memcached wiki, "BinaryProtocolRevamped".
struct BinaryOpcode: Hashable, Sendable {
    enum Command: Hashable, Sendable {
        case get, getAndTouch, touch, set, add, replace, append, prepend, delete, increment, decrement
        case flush, nothing, version, verbosity, statistics, quit
        case listMechanisms, authenticate, continueAuthentication
        case unknown
    }

    let command: Command
    /// Whether the usual reply is left out: the miss of a read, the success of anything else.
    let isQuiet: Bool
    /// Whether the reply repeats the key.
    let tellsKey: Bool

    init(_ byte: UInt8) {
        command =
            switch byte {
            case 0x00, 0x09, 0x0C, 0x0D: .get
            case 0x01, 0x11: .set
            case 0x02, 0x12: .add
            case 0x03, 0x13: .replace
            case 0x04, 0x14: .delete
            case 0x05, 0x15: .increment
            case 0x06, 0x16: .decrement
            case 0x07, 0x17: .quit
            case 0x08, 0x18: .flush
            case 0x0A: .nothing
            case 0x0B: .version
            case 0x0E, 0x19: .append
            case 0x0F, 0x1A: .prepend
            case 0x10: .statistics
            case 0x1B: .verbosity
            case 0x1C: .touch
            case 0x1D, 0x1E, 0x23, 0x24: .getAndTouch
            case 0x20: .listMechanisms
            case 0x21: .authenticate
            case 0x22: .continueAuthentication
            default: .unknown
            }
        isQuiet =
            switch byte {
            case 0x09, 0x0D, 0x11...0x1A, 0x1E, 0x24: true
            default: false
            }
        tellsKey = byte == 0x0C || byte == 0x0D || byte == 0x23 || byte == 0x24
    }
}

extension BinaryOpcode.Command {
    /// The name of the text command that does the same.
    ///
    /// The SASL commands are named `auth`, so that their arguments are redacted in logs.
    var name: String {
        switch self {
        case .get: "get"
        case .getAndTouch: "gat"
        case .touch: "touch"
        case .set: "set"
        case .add: "add"
        case .replace: "replace"
        case .append: "append"
        case .prepend: "prepend"
        case .delete: "delete"
        case .increment: "incr"
        case .decrement: "decr"
        case .flush: "flush_all"
        case .nothing: "mn"
        case .version: "version"
        case .verbosity: "verbosity"
        case .statistics: "stats"
        case .quit: "quit"
        case .listMechanisms, .authenticate, .continueAuthentication: "auth"
        case .unknown: "unknown"
        }
    }

    /// Whether a request for the command may have parts of so many bytes.
    func accepts(extras: Int, key: Int, value: Int) -> Bool {
        switch self {
        case .get, .delete: extras == 0 && key > 0 && value == 0
        case .getAndTouch, .touch: extras == 4 && key > 0 && value == 0
        case .set, .add, .replace: extras == 8 && key > 0
        case .append, .prepend, .authenticate, .continueAuthentication: extras == 0 && key > 0
        case .increment, .decrement: extras == 20 && key > 0 && value == 0
        case .flush, .verbosity: (extras == 0 || extras == 4) && key == 0 && value == 0
        case .nothing, .version, .quit, .listMechanisms: extras == 0 && key == 0 && value == 0
        case .statistics: extras == 0 && value == 0
        case .unknown: true
        }
    }
}
