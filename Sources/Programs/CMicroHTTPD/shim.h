#include <microhttpd.h>

#if MHD_VERSION < 0x00097500
#error "GridCacheOperations and gridcached need libmicrohttpd 0.9.75 or later"
#endif

// Swift cannot call functions with a variable number of arguments; these do.

// Serves the connections that are added, within each call of MHD_run; returns null when the system refuses.
//
// `context` is the first argument of every callback. What `begin` returns belongs to its request, until `complete`.
static inline struct MHD_Daemon *cgrid_http_start(
    unsigned int connection_count,
    size_t connection_byte_count, void *(*begin)(void *, const char *, struct MHD_Connection *),
    MHD_AccessHandlerCallback receive, MHD_RequestCompletedCallback complete,
    MHD_NotifyConnectionCallback notify, void *context) {
    // From version 1.0 on, MHD_USE_AUTO chooses select(), which refuses descriptors from 1,024 on.
    const unsigned int polling = MHD_is_feature_supported(MHD_FEATURE_EPOLL) == MHD_YES ? MHD_USE_EPOLL : MHD_USE_AUTO;
    return MHD_start_daemon(
        polling | MHD_USE_SUSPEND_RESUME | MHD_USE_NO_LISTEN_SOCKET, 0, 0, 0, receive, context,
        MHD_OPTION_CONNECTION_LIMIT, connection_count,
        MHD_OPTION_CONNECTION_MEMORY_LIMIT, connection_byte_count,
        MHD_OPTION_URI_LOG_CALLBACK, begin, context,
        MHD_OPTION_NOTIFY_COMPLETED, complete, context,
        MHD_OPTION_NOTIFY_CONNECTION, notify, context,
        MHD_OPTION_END);
}

// Has the server take over a connected Unix socket, which it closes even if it fails.
static inline int cgrid_http_add(struct MHD_Daemon *daemon, int descriptor) {
    const struct sockaddr address = {.sa_family = AF_UNIX};
    return MHD_add_connection(daemon, descriptor, &address, sizeof address) == MHD_YES;
}

// Serves what is ready; returns whether there is more to do at once.
static inline int cgrid_http_run(struct MHD_Daemon *daemon) {
    (void)MHD_run(daemon);
    MHD_UNSIGNED_LONG_LONG timeout = 0;
    return MHD_get_timeout(daemon, &timeout) == MHD_YES && timeout == 0;
}

// Whether bytes wait at a descriptor that was added.
static inline int cgrid_http_has_input(int descriptor) {
    char byte;
    return recv(descriptor, &byte, 1, MSG_PEEK | MSG_DONTWAIT) > 0;
}

// The descriptor of a connection, which is open until its end was notified.
static inline int cgrid_http_descriptor(struct MHD_Connection *connection) {
    return MHD_get_connection_info(connection, MHD_CONNECTION_INFO_CONNECTION_FD)->connect_fd;
}

// A response with a copy of the bytes; null when memory is short.
static inline struct MHD_Response *cgrid_http_response(const void *bytes, size_t byte_count) {
    return MHD_create_response_from_buffer(byte_count, (void *)bytes, MHD_RESPMEM_MUST_COPY);
}

// A response whose body `read` gives piece by piece, up to `byte_count` or, if that is negative, until it
// returns -1; null when memory is short.
static inline struct MHD_Response *cgrid_http_stream(
    int64_t byte_count, MHD_ContentReaderCallback read, MHD_ContentReaderFreeCallback release, void *context) {
    if (byte_count < 0) return MHD_create_response_from_callback(MHD_SIZE_UNKNOWN, 16384, read, context, release);
    return MHD_create_response_from_callback((uint64_t)byte_count, 65536, read, context, release);
}
