// The few operating system calls that Swift cannot make itself. Nothing here knows of caches or of libuv.
//
// Feature macros such as _GNU_SOURCE are defined in the .c files only: in a header they would change the
// types of the module that the Swift importer shares with everyone else.

#ifndef CGRID_SYSTEM_H
#define CGRID_SYSTEM_H

#include <stdint.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <sys/types.h>

// A number that differs between all living threads and is never zero.
//
// A shim because Swift has no thread-local variables; the address of one is the cheapest identity there is.
uintptr_t cgrid_thread_identity(void);

// On how many cores the calling thread may run; at least 1.
//
// A shim because libuv has it only since 1.44, and Swift cannot use the macros of a CPU set.
int cgrid_thread_core_count(void);

// Names the calling thread for debuggers and `top`; at most 15 bytes are kept.
//
// A shim because pthread_setname_np is a GNU extension with one parameter on macOS and two on Linux.
void cgrid_thread_set_name(const char *name);

// Has the system give the calling thread a processor as soon as it wakes, even if all are busy.
//
// It gets the best nice value where the process may give it, and short turns from Linux 6.12 on.
//
// A shim because Debian 12's C library lacks the function for that.
void cgrid_thread_run_promptly(void);

// Has such a thread share the processors like all others for a while, or ends that.
//
// A shim because the state is a variable of the thread, which Swift does not have.
void cgrid_thread_stand_back(int is_standing_back);

// The descriptors with which one thread wakes another that polls `reading`.
//
// Shims because only Linux has eventfd(2); elsewhere they are a pipe.
typedef struct {
    int reading;
    int writing;
} cgrid_wake;

// Returns 0, or an errno value made negative.
int cgrid_wake_open(cgrid_wake *wake);
void cgrid_wake_send(cgrid_wake wake);
void cgrid_wake_clear(cgrid_wake wake);
void cgrid_wake_close(cgrid_wake wake);

// Blocks SIGPIPE in the calling thread, so that a write to a broken connection fails with EPIPE there.
//
// A shim because the functions on signal sets are macros on macOS, which Swift does not import.
void cgrid_thread_block_broken_pipe_signal(void);

// The socket type of TCP.
//
// A shim because SOCK_STREAM is an enumeration on Linux and an integer macro on macOS.
int cgrid_stream_socket_type(void);

// Makes a TCP socket that listens on `address`; returns the descriptor, or an errno value made negative.
//
// The descriptor is close-on-exec. SO_REUSEADDR is on, so that a restart does not wait for old connections;
// SO_REUSEPORT is off, so that a second listener fails. An IPv6 socket also takes IPv4 connections.
//
// A shim because SOCK_CLOEXEC exists on Linux only, and because of cgrid_stream_socket_type.
int cgrid_socket_listen(const struct sockaddr *address, socklen_t address_byte_count, int backlog);

// Limits the unread and the unsent bytes that the kernel keeps for a TCP socket, or for each one that a listener accepts.
//
// A shim because the options are macros of headers that Swift does not import here.
void cgrid_socket_limit_buffers(int descriptor, int byte_count);

// Makes a Unix socket with the permissions `mode` that listens at `path`; returns the descriptor, or an errno value
// made negative.
//
// A socket that nobody listens on is replaced. One in use gives EADDRINUSE, and any other file EEXIST.
//
// A shim because Swift sees the path of an address as a tuple, and because of cgrid_stream_socket_type.
int cgrid_local_socket_listen(const char *path, int mode, int backlog);

// Removes the file of such a socket.
void cgrid_local_socket_remove(const char *path);

// Makes two connected Unix sockets that are close-on-exec; returns 0, or an errno value made negative.
//
// A shim because SOCK_CLOEXEC exists on Linux only, and because of cgrid_stream_socket_type.
int cgrid_socket_pair(int *first, int *second);

// Takes the next connection that waits at a listening socket; returns its descriptor, or an errno value made negative.
//
// The descriptor is close-on-exec. Connections that broke while they waited are skipped. The listening socket must be
// non-blocking.
//
// A shim because accept4 is a GNU extension.
int cgrid_socket_accept(int listener);

// Makes a TCP socket that begins to connect to `address`; returns the descriptor, or an errno value made negative.
//
// The descriptor is close-on-exec and non-blocking. It can be written to when the attempt has ended.
int cgrid_socket_connect(const struct sockaddr *address, socklen_t address_byte_count);

// The error that a socket has not reported yet, as an errno value made negative, or 0.
int cgrid_socket_take_error(int descriptor);

// Has a TCP socket send small writes at once, and give up a peer that is silent for a minute and then for ten questions.
//
// A shim because the options have other names on macOS.
void cgrid_socket_prepare(int descriptor);

// Tells the peer of a connected socket that nothing more is sent; returns 0, or an errno value made negative.
//
// A shim because SHUT_WR is an enumeration on Linux and an integer macro on macOS.
int cgrid_socket_shut_down_sending(int descriptor);

// Whether the peer has closed or reset the connection, even if input before that is unread.
//
// A shim because POLLRDHUP exists on Linux only.
int cgrid_socket_has_peer_closed(int descriptor);

// How many received bytes wait to be read.
//
// A shim because ioctl takes a variable number of arguments.
int cgrid_socket_waiting_byte_count(int descriptor);

// Whether a connection waits in the backlog of a listening socket.
//
// A shim because Swift does not import poll without the whole C library.
int cgrid_socket_has_waiting_connection(int descriptor);

// How many milliseconds ago a TCP socket last received data; -1 for another socket, or if the system does not tell.
//
// A shim because TCP_INFO exists on Linux only.
int64_t cgrid_socket_silent_milliseconds(int descriptor);

// Makes a UDP socket that is bound to `local`; returns the descriptor, or an errno value made negative.
//
// The descriptor is close-on-exec and non-blocking. Sockets that are shared may have one port together: each gets what its
// own peer sends, and one that is not connected gets the rest.
//
// A shim because the options are macros, and differ between systems.
int cgrid_datagram_open(const struct sockaddr *local, socklen_t local_byte_count, int is_shared);

// The longest datagram that leaves this machine for an address in one packet; 0 if that is not known.
//
// A shim because the socket option for it has another name on each system, or none.
size_t cgrid_datagram_limit(const struct sockaddr *remote, socklen_t remote_byte_count);

// Has a UDP socket talk to `remote` only; returns 0, or an errno value made negative.
int cgrid_datagram_connect(int descriptor, const struct sockaddr *remote, socklen_t remote_byte_count);

// Receives datagrams of one sender, one behind the other; returns their size together, or an errno value made negative.
//
// All are as long as `segment_byte_count` but for the last, which may be shorter. `remote` and `local` may be NULL; into
// `local`, which holds the address of the socket, comes the one that the sender has used.
//
// A shim because the functions on control messages are macros.
ssize_t cgrid_datagram_receive(
    int descriptor, void *bytes, size_t capacity, size_t *segment_byte_count, struct sockaddr_storage *remote,
    struct sockaddr_storage *local);

// Sends datagrams of equal size, of which the last may be shorter; returns how many bytes were taken, or an errno value
// made negative. `remote` is NULL for a connected socket. They leave from the address `local`, or for NULL from one that the
// system picks.
ssize_t cgrid_datagram_send(
    int descriptor, const void *bytes, size_t byte_count, size_t segment_byte_count, const struct sockaddr *remote,
    socklen_t remote_byte_count, const struct sockaddr_storage *local);

// A second, close-on-exec descriptor of the same socket, or an errno value made negative.
//
// A shim because fcntl is variadic.
int cgrid_descriptor_duplicate(int descriptor);

// Reads how many descriptors the process may have open: as the limit stands, and up to where it may be raised.
//
// Numbers without a limit become UINT64_MAX. Returns 0, or an errno value made negative.
//
// A shim because RLIMIT_NOFILE is an enumeration on Linux and an integer macro on macOS.
int cgrid_descriptor_limit(uint64_t *current, uint64_t *highest);

// Changes how many descriptors the process may have open; returns 0, or an errno value made negative.
int cgrid_descriptor_limit_set(uint64_t current);

// Closes a descriptor; never repeated on EINTR, because the descriptor is gone by then.
//
// A shim because the module that declares close has another name on each platform.
void cgrid_descriptor_close(int descriptor);

/// Receives what has arrived, into less than 2 GiB; returns how many bytes, 0 at the end, or the negated error number.
int cgrid_socket_receive(int descriptor, void *bytes, size_t capacity);

/// Sends as many of less than 2 GiB as the system takes at once; returns how many bytes, or the negated error number.
int cgrid_socket_send(int descriptor, const void *bytes, size_t count);

/// The wall clock in milliseconds since 1970; 0 before that.
///
/// Every request reads it, and the way through libuv takes more than twice as many instructions.
static inline uint64_t cgrid_wall_milliseconds(void) {
    struct timeval now;
    (void)gettimeofday(&now, 0);
    return now.tv_sec < 0 ? 0 : (uint64_t)now.tv_sec * 1000 + (uint32_t)now.tv_usec / 1000;
}

/// The whole seconds of the wall clock as of the system's last tick, which takes no look at the processor's counter.
///
/// libuv has no such clock.
int64_t cgrid_coarse_seconds(void);

/// The clock of uv_hrtime, as of the system's last tick where it has such a clock.
uint64_t cgrid_coarse_monotonic_nanoseconds(void);

/// How much time the clock of uv_hrtime has missed while the machine was suspended; it may be a little too low.
int64_t cgrid_suspended_nanoseconds(void);

/// Returns the free pages of the allocator to the system, where the allocator does not do so by itself.
///
/// A shim because only glibc has malloc_trim, and Swift's Glibc module does not declare it.
void cgrid_heap_trim(void);

/// Has the allocator keep at most so many free bytes at the end of each arena, and none of a block above half of that.
///
/// A shim because only glibc has these settings.
void cgrid_heap_limit_retention(int bytes);

#endif
