/// Marks the tasks whose requests keep a lease, and so must not wait behind a backlog.
package struct RequestUrgency {
    @TaskLocal package static var isUrgent = false
}
