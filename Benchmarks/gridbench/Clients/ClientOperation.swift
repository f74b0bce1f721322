/// What one request of a client asks for.
enum ClientOperation: String {
    case get = "GET"
    case set = "SET"
    case setExpiring = "SET EX"
    case getMany = "MGET"
    case expire = "EXPIRE"
    case setCounter = "SET of a counter"
    case increment = "INCR"
    case incrementByScript = "EVAL"

    /// How many keys a request names.
    var keyCount: Int { self == .getMany ? 10 : 1 }

    /// Whether its keys hold numbers.
    var usesCounters: Bool {
        switch self {
        case .get, .set, .setExpiring, .getMany, .expire: false
        case .setCounter, .increment, .incrementByScript: true
        }
    }
}
