#ifdef __linux__
#define _GNU_SOURCE
#elif defined(__APPLE__)
#define __APPLE_USE_RFC_3542
#endif

#include "CGridSystem.h"

#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <string.h>
#include <sys/uio.h>
#include <unistd.h>

#ifdef __linux__
#include <netinet/udp.h>
#endif

// How much the kernel keeps of what arrives and of what is sent, if it is permitted to.
#define BUFFER_BYTE_COUNT (4 * 1024 * 1024)

static void turn_on(int descriptor, int level, int option) {
    int on = 1;
    // What a system does not offer is done without.
    (void)setsockopt(descriptor, level, option, &on, sizeof on);
}

static void set_options(int descriptor, int family) {
    int size = BUFFER_BYTE_COUNT;
    (void)setsockopt(descriptor, SOL_SOCKET, SO_RCVBUF, &size, sizeof size);
    (void)setsockopt(descriptor, SOL_SOCKET, SO_SNDBUF, &size, sizeof size);
#ifdef IP_MTU_DISCOVER
    // Packets that are too long for the way are lost rather than cut, which is how their sender finds out.
    int mode = IP_PMTUDISC_PROBE;
    (void)setsockopt(descriptor, IPPROTO_IP, IP_MTU_DISCOVER, &mode, sizeof mode);
    if (family == AF_INET6) (void)setsockopt(descriptor, IPPROTO_IPV6, IPV6_MTU_DISCOVER, &mode, sizeof mode);
#endif
    if (family == AF_INET6) {
        int off = 0;
        (void)setsockopt(descriptor, IPPROTO_IPV6, IPV6_V6ONLY, &off, sizeof off);
        turn_on(descriptor, IPPROTO_IPV6, IPV6_RECVPKTINFO);
    }
#ifdef IP_PKTINFO
    turn_on(descriptor, IPPROTO_IP, IP_PKTINFO);
#endif
#ifdef UDP_GRO
    turn_on(descriptor, IPPROTO_UDP, UDP_GRO);
#endif
}

int cgrid_datagram_open(const struct sockaddr *local, socklen_t local_byte_count, int is_shared) {
    int descriptor = socket(local->sa_family, SOCK_DGRAM, 0);
    if (descriptor < 0) return -errno;
    (void)fcntl(descriptor, F_SETFD, FD_CLOEXEC);
    (void)fcntl(descriptor, F_SETFL, O_NONBLOCK);
    set_options(descriptor, local->sa_family);
    if (is_shared) turn_on(descriptor, SOL_SOCKET, SO_REUSEPORT);
    if (!bind(descriptor, local, local_byte_count)) return descriptor;
    int reason = errno;
    close(descriptor);
    return -reason;
}

size_t cgrid_datagram_limit(const struct sockaddr *remote, socklen_t remote_byte_count) {
    int length = 0;
#ifdef IP_MTU
    int descriptor = socket(remote->sa_family, SOCK_DGRAM, 0);
    if (descriptor < 0) return 0;
    socklen_t size = sizeof length;
    int is_inet6 = remote->sa_family == AF_INET6;
    if (connect(descriptor, remote, remote_byte_count) ||
        getsockopt(
            descriptor, is_inet6 ? IPPROTO_IPV6 : IPPROTO_IP, is_inet6 ? IPV6_MTU : IP_MTU, &length, &size)) {
        length = 0;
    }
    close(descriptor);
#endif
    // The headers of IP, the longer ones, and of UDP.
    return length > 48 ? (size_t)length - 48 : 0;
}

int cgrid_datagram_connect(int descriptor, const struct sockaddr *remote, socklen_t remote_byte_count) {
    return connect(descriptor, remote, remote_byte_count) ? -errno : 0;
}

// Takes the address that a datagram was sent to out of what came with it; its port is that of the socket.
static void read_local_address(const struct cmsghdr *message, struct sockaddr_storage *local) {
#ifdef IP_PKTINFO
    if (message->cmsg_level == IPPROTO_IP && message->cmsg_type == IP_PKTINFO && local->ss_family == AF_INET) {
        struct in_pktinfo origin;
        memcpy(&origin, CMSG_DATA(message), sizeof origin);
        ((struct sockaddr_in *)local)->sin_addr = origin.ipi_addr;
    }
#endif
    if (message->cmsg_level == IPPROTO_IPV6 && message->cmsg_type == IPV6_PKTINFO && local->ss_family == AF_INET6) {
        struct in6_pktinfo origin;
        memcpy(&origin, CMSG_DATA(message), sizeof origin);
        ((struct sockaddr_in6 *)local)->sin6_addr = origin.ipi6_addr;
    }
}

ssize_t cgrid_datagram_receive(
    int descriptor, void *bytes, size_t capacity, size_t *segment_byte_count, struct sockaddr_storage *remote,
    struct sockaddr_storage *local) {
    struct iovec vector = {bytes, capacity};
    // Aligned as its first member has to be.
    union {
        struct cmsghdr first;
        char memory[256];
    } control;
    struct msghdr message = {.msg_iov = &vector, .msg_iovlen = 1, .msg_control = &control, .msg_controllen = sizeof control};
    message.msg_name = remote;
    message.msg_namelen = remote ? sizeof *remote : 0;
    ssize_t count;
    // A router that found a packet too long reports it here, and its sender notices the loss.
    do count = recvmsg(descriptor, &message, 0);
    while (count < 0 && (errno == EINTR || errno == EMSGSIZE));
    if (count < 0) return -errno;
    *segment_byte_count = (size_t)count;
    for (struct cmsghdr *entry = CMSG_FIRSTHDR(&message); entry; entry = CMSG_NXTHDR(&message, entry)) {
#ifdef UDP_GRO
        if (entry->cmsg_level == IPPROTO_UDP && entry->cmsg_type == UDP_GRO) {
            int size = 0;
            memcpy(&size, CMSG_DATA(entry), sizeof size);
            if (size > 0) *segment_byte_count = (size_t)size;
        }
#endif
        if (local) read_local_address(entry, local);
    }
    return count;
}

// Appends a control message; the memory for them has room.
static void add_control(struct msghdr *message, int level, int type, const void *value, size_t size) {
    struct cmsghdr *entry = (struct cmsghdr *)((char *)message->msg_control + message->msg_controllen);
    *entry = (struct cmsghdr){.cmsg_len = CMSG_LEN(size), .cmsg_level = level, .cmsg_type = type};
    memcpy(CMSG_DATA(entry), value, size);
    message->msg_controllen += CMSG_SPACE(size);
}

// Behind a wildcard the system would pick the source by the route, and the peer would not recognise the reply.
static void add_local_address(struct msghdr *message, const struct sockaddr_storage *local) {
#ifdef IP_PKTINFO
    if (local->ss_family == AF_INET) {
        struct in_pktinfo origin = {.ipi_spec_dst = ((const struct sockaddr_in *)local)->sin_addr};
        add_control(message, IPPROTO_IP, IP_PKTINFO, &origin, sizeof origin);
    }
#endif
    if (local->ss_family == AF_INET6) {
        struct in6_pktinfo origin = {.ipi6_addr = ((const struct sockaddr_in6 *)local)->sin6_addr};
        add_control(message, IPPROTO_IPV6, IPV6_PKTINFO, &origin, sizeof origin);
    }
}

static ssize_t send_once(
    int descriptor, const void *bytes, size_t count, size_t segment, const struct sockaddr *remote, socklen_t size,
    const struct sockaddr_storage *local) {
    struct iovec vector = {(void *)bytes, count};
    union {
        struct cmsghdr first;
        char memory[CMSG_SPACE(sizeof(uint16_t)) + CMSG_SPACE(sizeof(struct in6_pktinfo))];
    } control = {.memory = {0}};
    struct msghdr message = {
        .msg_name = (void *)remote, .msg_namelen = size, .msg_iov = &vector, .msg_iovlen = 1, .msg_control = &control};
#ifdef UDP_SEGMENT
    uint16_t size_of_each = (uint16_t)segment;
    if (count > segment) add_control(&message, IPPROTO_UDP, UDP_SEGMENT, &size_of_each, sizeof size_of_each);
#endif
    if (local) add_local_address(&message, local);
    if (!message.msg_controllen) message.msg_control = NULL;
    ssize_t sent;
    do sent = sendmsg(descriptor, &message, 0);
    while (sent < 0 && errno == EINTR);
    return sent < 0 ? -errno : sent;
}

ssize_t cgrid_datagram_send(
    int descriptor, const void *bytes, size_t byte_count, size_t segment_byte_count, const struct sockaddr *remote,
    socklen_t remote_byte_count, const struct sockaddr_storage *local) {
#ifdef UDP_SEGMENT
    ssize_t sent = send_once(descriptor, bytes, byte_count, segment_byte_count, remote, remote_byte_count, local);
    // Some network cards and tunnels cannot cut packets themselves, and not all packets may be short enough.
    if (sent != -EIO && sent != -EINVAL && sent != -EMSGSIZE) return sent;
#endif
    size_t done = 0;
    while (done < byte_count) {
        size_t rest = byte_count - done, next = rest < segment_byte_count ? rest : segment_byte_count;
        ssize_t result = send_once(descriptor, (const char *)bytes + done, next, next, remote, remote_byte_count, local);
        // One that is too long for the way is lost on it: that is how its sender finds out what is not.
        if (result < 0 && result != -EMSGSIZE) return done ? (ssize_t)done : result;
        done += next;
    }
    return (ssize_t)done;
}
