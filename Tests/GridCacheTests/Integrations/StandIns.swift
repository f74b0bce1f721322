import Synchronization

// Stand-ins for the libraries that the manual has adapters for, with the signatures of swift-log 1.14, swift-metrics 2.10,
// swift-distributed-tracing 1, swift-service-lifecycle 2.11, Vapor 4.122, and Hummingbird 2.26.

// MARK: swift-log

struct Logger: Sendable {
    enum Level: String { case trace, debug, info, notice, warning, error, critical }
    enum MetadataValue: Equatable { case string(String) }
    typealias Metadata = [String: MetadataValue]

    struct Message: ExpressibleByStringInterpolation {
        let text: String

        init(stringLiteral value: String) { text = value }
    }

    let handler: @Sendable (Level, String, Metadata?) -> Void

    func log(
        level: Level, _ message: @autoclosure () -> Message, metadata: @autoclosure () -> Metadata? = nil
    ) {
        handler(level, message().text, metadata())
    }
}

// MARK: swift-metrics

/// The value of each metric, whatever its dimensions.
let recordedMetrics = Mutex<[String: Double]>([:])

struct FloatingPointCounter {
    let label: String
    var dimensions: [(String, String)] = []

    func increment(by amount: some BinaryFloatingPoint) {
        recordedMetrics.withLock { $0[label, default: 0] += Double(amount) }
    }
}

struct Gauge {
    let label: String
    var dimensions: [(String, String)] = []

    func record(_ value: some BinaryFloatingPoint) { recordedMetrics.withLock { $0[label] = Double(value) } }
}

// MARK: swift-service-lifecycle

protocol Service: Sendable {
    func run() async throws
}

enum GracefulShutdown {
    /// The shutdown begins when it ends.
    @TaskLocal static var trigger = AsyncStream<Void> { $0.finish() }
}

func cancelWhenGracefulShutdown<T: Sendable>(_ operation: @Sendable @escaping () async throws -> T)
    async rethrows -> T
{
    try await withThrowingTaskGroup(of: T.self) { group in
        group.addTask { try await operation() }
        for await _ in GracefulShutdown.trigger {}
        group.cancelAll()
        guard let result = try await group.next() else { preconditionFailure("the group has one task") }
        return result
    }
}

// MARK: Vapor

struct EventLoopFuture<Value> {
    let get: () async throws -> Value

    func flatMapThrowing<NewValue>(_ callback: @escaping @Sendable (Value) throws -> NewValue)
        -> EventLoopFuture<NewValue>
    {
        EventLoopFuture<NewValue> { try callback(await get()) }
    }
}

protocol EventLoop: Sendable {}

extension EventLoop {
    func makeFutureWithTask<Return: Sendable>(_ body: @Sendable @escaping () async throws -> Return)
        -> EventLoopFuture<Return>
    {
        EventLoopFuture { try await body() }
    }
}

struct Request {
    let eventLoop: any EventLoop
}

struct CacheExpirationTime: Sendable {
    let seconds: Int
}

enum Vapor {
    protocol Cache {
        func get<T: Decodable>(_ key: String, as type: T.Type) -> EventLoopFuture<T?>
        func set<T: Encodable>(_ key: String, to value: T?) -> EventLoopFuture<Void>
        func set<T: Encodable>(_ key: String, to value: T?, expiresIn expirationTime: CacheExpirationTime?)
            -> EventLoopFuture<Void>
        func `for`(_ request: Request) -> Self
    }
}

// MARK: Hummingbird

enum PersistError: Error { case duplicate, invalidConversion }

protocol PersistDriver: Service {
    func create<Object: Codable & Sendable>(key: String, value: Object, expires: Duration?) async throws
    func set<Object: Codable & Sendable>(key: String, value: Object, expires: Duration?) async throws
    func get<Object: Codable & Sendable>(key: String, as: Object.Type) async throws -> Object?
    func getWithTTL<Object: Codable & Sendable>(key: String, as: Object.Type) async throws -> (
        object: Object, ttl: Duration?
    )?
    func remove(key: String) async throws
}

// MARK: swift-distributed-tracing

final class TracingSpan: Sendable {
    @TaskLocal static var current: TracingSpan?

    let name: String
    let children = Mutex<[TracingSpan]>([])
    let error = Mutex<(any Error)?>(nil)
    private let values = Mutex<[String: Bool]>([:])

    init(_ name: String) { self.name = name }

    var attributes: [String: Bool] {
        get { values.withLock { $0 } }
        set { values.withLock { $0 = newValue } }
    }
}

func withSpan<T>(_ operationName: String, _ operation: (TracingSpan) async throws -> T) async rethrows -> T {
    let span = TracingSpan(operationName)
    TracingSpan.current?.children.withLock { $0.append(span) }
    do {
        return try await TracingSpan.$current.withValue(span) { try await operation(span) }
    } catch {
        span.error.withLock { $0 = error }
        throw error
    }
}
