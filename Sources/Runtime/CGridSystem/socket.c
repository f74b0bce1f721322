#ifdef __linux__
#define _GNU_SOURCE
#endif

#include "CGridSystem.h"

#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <unistd.h>

// In the C library a thread can be cancelled within recv and send, at the price of two atomic operations for each call.
// No thread of ours ever is.
#ifdef __linux__
#include <sys/syscall.h>
#define RECEIVE(descriptor, bytes, count) syscall(SYS_recvfrom, (long)descriptor, bytes, count, 0L, NULL, NULL)
#define SEND(descriptor, bytes, count) syscall(SYS_sendto, (long)descriptor, bytes, count, 0L, NULL, 0L)
#else
#define RECEIVE(descriptor, bytes, count) recv(descriptor, bytes, count, 0)
#define SEND(descriptor, bytes, count) send(descriptor, bytes, count, 0)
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
#ifdef SO_NOSIGPIPE
    set_option(descriptor, SOL_SOCKET, SO_NOSIGPIPE, 1);
#endif
}

int cgrid_socket_shut_down_sending(int descriptor) { return shutdown(descriptor, SHUT_WR) ? -errno : 0; }

int cgrid_descriptor_duplicate(int descriptor) {
    int duplicate = fcntl(descriptor, F_DUPFD_CLOEXEC, 0);
    return duplicate < 0 ? -errno : duplicate;
}

void cgrid_descriptor_close(int descriptor) { (void)close(descriptor); }

// Why the latest call moved no bytes; what passes by itself is like having to wait.
static int transfer_error(void) { return errno == EINTR || errno == ENOBUFS ? -EAGAIN : -errno; }

int cgrid_socket_receive(int descriptor, void *bytes, size_t capacity) {
    const ssize_t received = RECEIVE(descriptor, bytes, capacity);
    return received >= 0 ? (int)received : transfer_error();
}

int cgrid_socket_send(int descriptor, const void *bytes, size_t count) {
    const ssize_t sent = SEND(descriptor, bytes, count);
    return sent >= 0 ? (int)sent : transfer_error();
}
