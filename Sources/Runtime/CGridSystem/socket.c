#ifdef __linux__
#define _GNU_SOURCE
#endif

#include "CGridSystem.h"

#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/ioctl.h>
#include <unistd.h>

// RECEIVE and SEND return how many bytes were moved, or the negated error number.
//
// In the C library a thread can be cancelled within recv and send, at the price of two atomic operations for each call.
// No thread of ours ever is.
#ifdef __linux__
#include <sys/syscall.h>
#define RECEIVE(descriptor, bytes, count) transfer(SYS_recvfrom, descriptor, bytes, count)
#define SEND(descriptor, bytes, count) transfer(SYS_sendto, descriptor, bytes, count)

// Calls recvfrom or sendto without flags or an address.
static inline long transfer(long call, long descriptor, const void *bytes, size_t count) {
#ifdef __x86_64__
    // Going through syscall(2) takes about 20 instructions more, twice for each request.
    register long flags __asm__("r10") = 0, address __asm__("r8") = 0, address_length __asm__("r9") = 0;
    __asm__ volatile("syscall"
                     : "+a"(call)
                     : "D"(descriptor), "S"(bytes), "d"(count), "r"(flags), "r"(address), "r"(address_length)
                     : "rcx", "r11", "memory");
    return call;
#else
    const long result = syscall(call, descriptor, bytes, count, 0L, NULL, NULL);
    return result < 0 ? -errno : result;
#endif
}
#else
#define RECEIVE(descriptor, bytes, count) count_or_error(recv(descriptor, bytes, count, 0))
// macOS sends SIGPIPE to the process, so blocking it in the sending thread does not help, and a socket that has
// already been reset refuses SO_NOSIGPIPE.
#define SEND(descriptor, bytes, count) count_or_error(send(descriptor, bytes, count, MSG_NOSIGNAL))

static inline long count_or_error(ssize_t result) { return result < 0 ? -errno : result; }
#endif

int cgrid_stream_socket_type(void) { return SOCK_STREAM; }

// A TCP socket that children do not inherit, or an errno value made negative.
static int new_stream_socket(int family) {
#ifdef SOCK_CLOEXEC
    int descriptor = socket(family, SOCK_STREAM | SOCK_CLOEXEC, 0);
    return descriptor < 0 ? -errno : descriptor;
#else
    int descriptor = socket(family, SOCK_STREAM, 0);
    if (descriptor < 0) return -errno;
    (void)fcntl(descriptor, F_SETFD, FD_CLOEXEC);
    return descriptor;
#endif
}

// Closes a socket on which a call has just failed; returns the errno value of that call, made negative.
static int give_up(int descriptor) {
    int reason = errno;
    close(descriptor);
    return -reason;
}

int cgrid_socket_listen(const struct sockaddr *address, socklen_t address_byte_count, int backlog) {
    int descriptor = new_stream_socket(address->sa_family);
    if (descriptor < 0) return descriptor;

    int on = 1, off = 0;
    int failed = setsockopt(descriptor, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
    if (!failed && address->sa_family == AF_INET6) {
        failed = setsockopt(descriptor, IPPROTO_IPV6, IPV6_V6ONLY, &off, sizeof off);
    }
    // With SO_REUSEADDR a conflict may show only when the second socket starts to listen.
    if (!failed) failed = bind(descriptor, address, address_byte_count);
    if (!failed) failed = listen(descriptor, backlog);
    if (!failed) return descriptor;
    return give_up(descriptor);
}

void cgrid_socket_limit_buffers(int descriptor, int byte_count) {
    // Linux doubles the value, to allow for its own overhead.
    int half = byte_count / 2;
    (void)setsockopt(descriptor, SOL_SOCKET, SO_RCVBUF, &half, sizeof half);
    // Unlike SO_SNDBUF this leaves out the bytes in flight, so it does not slow down a long link.
    (void)setsockopt(descriptor, IPPROTO_TCP, TCP_NOTSENT_LOWAT, &byte_count, sizeof byte_count);
}

int cgrid_socket_pair(int *first, int *second) {
    int ends[2];
#ifdef SOCK_CLOEXEC
    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends)) return -errno;
#else
    if (socketpair(AF_UNIX, SOCK_STREAM, 0, ends)) return -errno;
    for (int index = 0; index < 2; index++) (void)fcntl(ends[index], F_SETFD, FD_CLOEXEC);
#endif
    *first = ends[0];
    *second = ends[1];
    return 0;
}

int cgrid_socket_accept(int listener) {
    int descriptor;
    do {
#ifdef SOCK_CLOEXEC
        descriptor = accept4(listener, 0, 0, SOCK_CLOEXEC);
#else
        descriptor = accept(listener, 0, 0);
        if (descriptor >= 0) (void)fcntl(descriptor, F_SETFD, FD_CLOEXEC);
#endif
    } while (descriptor < 0 && (errno == EINTR || errno == ECONNABORTED));
    return descriptor < 0 ? -errno : descriptor;
}

int cgrid_socket_connect(const struct sockaddr *address, socklen_t address_byte_count) {
    int descriptor = new_stream_socket(address->sa_family);
    if (descriptor < 0) return descriptor;

    int failed = fcntl(descriptor, F_SETFL, O_NONBLOCK);
    if (!failed) failed = connect(descriptor, address, address_byte_count);
    if (!failed || errno == EINPROGRESS || errno == EINTR) return descriptor;
    return give_up(descriptor);
}

int cgrid_socket_take_error(int descriptor) {
    int reason = 0;
    socklen_t byte_count = sizeof reason;
    return getsockopt(descriptor, SOL_SOCKET, SO_ERROR, &reason, &byte_count) ? -errno : -reason;
}

static void set_option(int descriptor, int level, int name, int value) {
    // A socket whose peer is already gone may refuse; the next read reports that.
    (void)setsockopt(descriptor, level, name, &value, sizeof value);
}

void cgrid_socket_prepare(int descriptor) {
    set_option(descriptor, IPPROTO_TCP, TCP_NODELAY, 1);
    set_option(descriptor, SOL_SOCKET, SO_KEEPALIVE, 1);
#ifdef TCP_KEEPIDLE
    set_option(descriptor, IPPROTO_TCP, TCP_KEEPIDLE, 60);
#else
    set_option(descriptor, IPPROTO_TCP, TCP_KEEPALIVE, 60);
#endif
    set_option(descriptor, IPPROTO_TCP, TCP_KEEPINTVL, 1);
    set_option(descriptor, IPPROTO_TCP, TCP_KEEPCNT, 10);
}

int cgrid_socket_shut_down_sending(int descriptor) { return shutdown(descriptor, SHUT_WR) ? -errno : 0; }

int cgrid_socket_has_peer_closed(int descriptor) {
    struct pollfd watched = {.fd = descriptor};
#ifdef POLLRDHUP
    watched.events = POLLRDHUP;
#else
    // macOS watches nothing unless it is asked to, and reports the end of the peer's sending as a hangup.
    watched.events = POLLHUP;
#endif
    return poll(&watched, 1, 0) > 0;
}

int cgrid_socket_waiting_byte_count(int descriptor) {
    int count = 0;
    return ioctl(descriptor, FIONREAD, &count) ? 0 : count;
}

int cgrid_socket_has_waiting_connection(int descriptor) {
    struct pollfd asked = {.fd = descriptor, .events = POLLIN};
    return poll(&asked, 1, 0) > 0;
}

int64_t cgrid_socket_silent_milliseconds(int descriptor) {
#ifdef __linux__
    struct tcp_info info;
    socklen_t byte_count = sizeof info;
    if (getsockopt(descriptor, IPPROTO_TCP, TCP_INFO, &info, &byte_count) == 0) return info.tcpi_last_data_recv;
#else
    (void)descriptor;
#endif
    return -1;
}

int cgrid_descriptor_duplicate(int descriptor) {
    int duplicate = fcntl(descriptor, F_DUPFD_CLOEXEC, 0);
    return duplicate < 0 ? -errno : duplicate;
}

void cgrid_descriptor_close(int descriptor) { (void)close(descriptor); }

// An error that passes by itself is like having to wait.
static int transfer_result(long result) {
    if (__builtin_expect(result >= 0, 1)) return (int)result;
    return result == -EINTR || result == -ENOBUFS ? -EAGAIN : (int)result;
}

int cgrid_socket_receive(int descriptor, void *bytes, size_t capacity) {
    return transfer_result(RECEIVE(descriptor, bytes, capacity));
}

int cgrid_socket_send(int descriptor, const void *bytes, size_t count) {
    return transfer_result(SEND(descriptor, bytes, count));
}
