/// Marks the tasks whose requests must not wait behind a backlog, because a lease depends on them.
package struct RequestUrgency {
    @TaskLocal package static var isUrgent = false
}
