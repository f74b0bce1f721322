#include "parts.h"

#include <string.h>

// How long the packets of a connection may be. The way is asked with a datagram of zeros that fills a packet: if it arrives, all may be
// that long (RFC 8899). Version 0.12 of the library finds out by itself, too, but not whether a network has jumbo frames, with which a
// message takes much less time.

// What ways usually take, without the headers of IP and UDP: any, tunnels, Ethernet, and networks with jumbo frames.
static const size_t lengths[] = {
    MINIMUM_PACKET_BYTE_COUNT, 1342, 1406, ETHERNET_PACKET_BYTE_COUNT, MAXIMUM_PACKET_BYTE_COUNT};
#define LENGTH_COUNT (sizeof lengths / sizeof *lengths)
// How often the way is asked for the same, as packets are lost for other reasons, too, and when it is asked again after that.
#define MAXIMUM_LOSS_COUNT 3
#define REST (600 * NGTCP2_SECONDS)
// When nothing was confirmed for so many probe timeouts, or for the maximum, the way may take less than before. Each connection finds
// that out by itself, so it must take less than a request may. A false alarm costs a second of short packets.
#define PATIENCE_IN_PROBE_TIMEOUTS 2
#define MAXIMUM_PATIENCE (1 * NGTCP2_SECONDS)
#define RECOVERY (1 * NGTCP2_SECONDS)
// How long a question may stay without any verdict.
#define QUESTION_TIMEOUT (10 * NGTCP2_SECONDS)

// Whether something of the stream was sent and is neither confirmed nor on its way. What arrived behind a gap counts, too, so this
// may hold throughout a transfer with steady loss.
static int has_lost(const cgrid_quic_session *session) {
    return cgrid_quic_in_flight(session->connection) < session->waiting_count - session->unsent_count;
}

// The longest that is worth asking for, or 0.
static size_t next_length(const cgrid_quic_session *session) {
    const struct search *search = &session->search;
    const ngtcp2_transport_params *peer = ngtcp2_conn_get_remote_transport_params(session->connection);
    if (!peer) return 0;
    for (size_t index = LENGTH_COUNT; index-- > 1;) {
        size_t length = lengths[index];
        if (length <= search->agreed_length) return 0;
        if (length <= session->packet_limit && length <= peer->max_udp_payload_size &&
            length <= peer->max_datagram_frame_size && (!search->refused_length || length < search->refused_length)) {
            return length;
        }
    }
    return 0;
}

ngtcp2_ssize cgrid_quic_ask_way(
    cgrid_quic_session *session, uint8_t *packet, size_t capacity, int has_repeated_all, uint64_t now) {
    struct search *search = &session->search;
    // The library may find out nothing about a packet of which it has sent everything else again.
    if (now < search->resumes_at || (search->is_under_way && now - search->asked_at < QUESTION_TIMEOUT)) return 0;
    if (search->refused_length && now - search->asked_at >= REST) search->refused_length = 0;
    // Who has little to say gains nothing.
    if (session->waiting_count < session->packet_byte_count) return 0;
    size_t length = next_length(session);
    // What has to be repeated would travel in this packet.
    if (!length || capacity < length || (!has_repeated_all && has_lost(session))) return 0;
    static uint8_t zeros[MAXIMUM_PACKET_BYTE_COUNT];
    ngtcp2_vec content = {zeros, length - DATAGRAM_OVERHEAD};
    ngtcp2_pkt_info metadata = {0};
    int is_accepted = 0;
    ngtcp2_ssize count = ngtcp2_conn_writev_datagram(
        session->connection, NULL, &metadata, packet, length, &is_accepted, NGTCP2_WRITE_DATAGRAM_FLAG_NONE,
        search->number + 1, &content, 1, now);
    if (!is_accepted || count <= 0) return count;
    search->number++;
    search->is_under_way = 1;
    if (search->length != length) search->loss_count = 0;
    search->length = length;
    search->byte_count = (size_t)count;
    search->asked_at = now;
    return count;
}

int cgrid_quic_way_agreed(ngtcp2_conn *connection, uint64_t number, void *user_data) {
    (void)connection;
    cgrid_quic_session *session = user_data;
    struct search *search = &session->search;
    // The one that was lost may arrive after all; what else is sent as a datagram has no number.
    if (!number || number != search->number || search->length <= search->agreed_length) return 0;
    session->packet_byte_count = search->byte_count;
    search->agreed_length = search->length;
    search->is_under_way = 0;
    return 0;
}

int cgrid_quic_way_refused(ngtcp2_conn *connection, uint64_t number, void *user_data) {
    (void)connection;
    struct search *search = &((cgrid_quic_session *)user_data)->search;
    if (!number || number != search->number || !search->is_under_way) return 0;
    search->is_under_way = 0;
    if (++search->loss_count == MAXIMUM_LOSS_COUNT) search->refused_length = search->length;
    return 0;
}

void cgrid_quic_watch_way(cgrid_quic_session *session, int has_progress, uint64_t now) {
    if (has_progress || !session->waiting_count || !session->progress_at) session->progress_at = now;
    if (!session->search.agreed_length || now == session->progress_at) return;
    uint64_t patience = PATIENCE_IN_PROBE_TIMEOUTS * ngtcp2_conn_get_pto(session->connection);
    if (now - session->progress_at < (patience < MAXIMUM_PATIENCE ? patience : MAXIMUM_PATIENCE)) return;
    session->packet_byte_count = lengths[0];
    session->search = (struct search){.number = session->search.number, .resumes_at = now + RECOVERY};
}

int cgrid_quic_is_padding(const uint8_t *bytes, size_t byte_count) {
    return byte_count && !bytes[0] && !memcmp(bytes, bytes + 1, byte_count - 1);
}
