import GridCollections
import GridDeterminism

/// What a component of a data plane has to do later, in the order of time.
struct Timetable<Task: Sendable>: Sendable {
    private struct Item: Comparable, Sendable {
        let instant: Instant
        let task: Task

        static func < (left: Item, right: Item) -> Bool { left.instant < right.instant }

        /// Equal for the queue: tasks of one instant keep the order in which they were added.
        static func == (left: Item, right: Item) -> Bool { left.instant == right.instant }
    }

    private var items = PriorityQueue<Item>()

    var count: Int { items.count }

    /// When the first task is due; it is stored because every event reads it, and peeking at the queue would copy a task.
    private(set) var next = Instant.distantFuture

    mutating func add(_ task: Task, at instant: Instant) {
        items.insert(Item(instant: instant, task: task))
        next = min(next, instant)
    }

    /// Removes and returns the first task if it is due.
    mutating func takeDue(at now: Instant) -> Task? { next <= now ? takeFirst() : nil }

    /// Drops obsolete tasks from the front, so that they cause no wake-up.
    mutating func skip(while isObsolete: (Task) -> Bool) {
        while next != .distantFuture, let first = items.first, isObsolete(first.task) { _ = takeFirst() }
    }

    private mutating func takeFirst() -> Task? {
        let task = items.popFirst()?.task
        next = items.first?.instant ?? .distantFuture
        return task
    }
}
