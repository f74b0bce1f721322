#include "parts.h"

#include "CGridTLS.h"

#include <stdlib.h>
#include <string.h>

// How large the pieces are in which small writes are gathered.
#define PIECE_BYTE_COUNT (64 * 1024)
// How many datagrams wait at most; what is said in them is soon out of date.
#define MAXIMUM_LETTER_COUNT 256
// As many packets as the operating system takes in one call.
#define MAXIMUM_BATCH_COUNT 64

// MARK: What waits

void cgrid_quic_write(cgrid_quic_session *session, const void *bytes, size_t byte_count) {
    const uint8_t *rest = bytes;
    if (!session->waiting_count) session->progress_at = 0;
    session->waiting_count += byte_count;
    session->unsent_count += byte_count;
    while (byte_count) {
        struct piece *piece = session->last;
        if (!piece || piece->count == piece->capacity) {
            piece = session->spare ? session->spare : malloc(sizeof *piece + PIECE_BYTE_COUNT);
            if (!piece) return cgrid_quic_fail(session, CGRID_TLS_OTHER, "out of memory", 80);
            if (session->spare) session->spare = piece->next;
            *piece = (struct piece){.capacity = PIECE_BYTE_COUNT};
            if (session->last) {
                session->last->next = piece;
            } else {
                session->first = piece;
            }
            session->last = piece;
        }
        if (!session->next_piece) {
            session->next_piece = piece;
            session->next_offset = piece->count;
        }
        size_t room = piece->capacity - piece->count, count = byte_count < room ? byte_count : room;
        memcpy(piece->memory + piece->count, rest, count);
        piece->count += count;
        rest += count;
        byte_count -= count;
    }
}

size_t cgrid_quic_waiting(const cgrid_quic_session *session) { return session->waiting_count; }

static void free_pieces(struct piece **first) {
    for (struct piece *piece = *first, *next; piece; piece = next) {
        next = piece->next;
        free(piece);
    }
    *first = NULL;
}

void cgrid_quic_confirmed(cgrid_quic_session *session, size_t byte_count) {
    session->waiting_count -= byte_count;
    session->confirmed_count += byte_count;
    // A piece that is not full may grow, and stays.
    while (session->first && session->confirmed_count >= session->first->capacity) {
        struct piece *piece = session->first;
        session->confirmed_count -= piece->capacity;
        session->first = piece->next;
        if (!session->first) session->last = NULL;
        // All of it was sent, so the next byte to send lies behind it.
        if (session->next_piece == piece) {
            session->next_piece = piece->next;
            session->next_offset = 0;
        }
        piece->next = session->spare;
        session->spare = piece;
    }
    // As long as there is more to confirm, there may be more to write, and fresh memory costs as much as the copy.
    if (!session->waiting_count) free_pieces(&session->spare);
}

void cgrid_quic_write_datagram(cgrid_quic_session *session, const void *bytes, size_t byte_count) {
    if (session->outgoing_count == MAXIMUM_LETTER_COUNT) return;
    struct letter *letter = malloc(sizeof *letter + byte_count);
    if (!letter) return;
    letter->next = NULL;
    letter->count = byte_count;
    memcpy(letter->memory, bytes, byte_count);
    if (session->last_outgoing) {
        session->last_outgoing->next = letter;
    } else {
        session->first_outgoing = letter;
    }
    session->last_outgoing = letter;
    session->outgoing_count++;
}

static void drop_letter(cgrid_quic_session *session) {
    struct letter *letter = session->first_outgoing;
    session->first_outgoing = letter->next;
    if (!letter->next) session->last_outgoing = NULL;
    session->outgoing_count--;
    free(letter);
}

void cgrid_quic_output_free(cgrid_quic_session *session) {
    while (session->first_outgoing) drop_letter(session);
    free_pieces(&session->first);
    free_pieces(&session->spare);
    for (struct letter *letter = session->first_incoming, *next; letter; letter = next) {
        next = letter->next;
        free(letter);
    }
    free(session->taken_letter);
}

size_t cgrid_quic_datagram_limit(const cgrid_quic_session *session) {
    if (session->state != CGRID_QUIC_ESTABLISHED) return 0;
    const ngtcp2_transport_params *peer = ngtcp2_conn_get_remote_transport_params(session->connection);
    size_t limit = session->packet_byte_count - DATAGRAM_OVERHEAD;
    size_t permitted = peer ? peer->max_datagram_frame_size : 0;
    return permitted < limit ? permitted : limit;
}

// MARK: Packets

// The next bytes of the stream that lie together.
static ngtcp2_vec next_bytes(cgrid_quic_session *session) {
    struct piece *piece = session->next_piece;
    while (piece && session->next_offset == piece->count && piece->next) {
        piece = session->next_piece = piece->next;
        session->next_offset = 0;
    }
    if (!piece) return (ngtcp2_vec){NULL, 0};
    return (ngtcp2_vec){piece->memory + session->next_offset, piece->count - session->next_offset};
}

// Has the library add a datagram to the packet; returns what it returned.
static ngtcp2_ssize add_letter(cgrid_quic_session *session, uint8_t *packet, size_t capacity, uint64_t now) {
    struct letter *letter = session->first_outgoing;
    ngtcp2_vec bytes = {letter->memory, letter->count};
    ngtcp2_pkt_info metadata = {0};
    int is_accepted = 0;
    ngtcp2_ssize count = ngtcp2_conn_writev_datagram(
        session->connection, NULL, &metadata, packet, capacity, &is_accepted, NGTCP2_WRITE_DATAGRAM_FLAG_MORE, 0, &bytes,
        1, now);
    if (is_accepted) drop_letter(session);
    return count;
}

// Has the library add bytes of the stream to the packet, or finish it when there are none.
static ngtcp2_ssize add_stream(
    cgrid_quic_session *session, uint8_t *packet, size_t capacity, uint64_t now, int *is_blocked) {
    ngtcp2_vec bytes = {NULL, 0};
    if (session->stream >= 0 && !*is_blocked) bytes = next_bytes(session);
    ngtcp2_pkt_info metadata = {0};
    ngtcp2_ssize taken = -1;
    ngtcp2_ssize count = ngtcp2_conn_writev_stream(
        session->connection, NULL, &metadata, packet, capacity, &taken,
        bytes.len ? NGTCP2_WRITE_STREAM_FLAG_MORE : NGTCP2_WRITE_STREAM_FLAG_NONE, bytes.len ? session->stream : -1,
        &bytes, bytes.len ? 1 : 0, now);
    if (taken > 0) {
        session->next_offset += (size_t)taken;
        session->unsent_count -= (size_t)taken;
    }
    if (count == NGTCP2_ERR_STREAM_DATA_BLOCKED || count == NGTCP2_ERR_STREAM_SHUT_WR ||
        count == NGTCP2_ERR_STREAM_NOT_FOUND) {
        *is_blocked = 1;
        return NGTCP2_ERR_WRITE_MORE;
    }
    return count;
}

// Writes one packet; returns its size, 0 when nothing can be sent now, or an error.
static ngtcp2_ssize write_packet(cgrid_quic_session *session, uint8_t *packet, size_t capacity, uint64_t now) {
    int is_blocked = 0;
    ngtcp2_ssize count = NGTCP2_ERR_WRITE_MORE;
    // What has become too long for the way would never fit, and keep everything else waiting.
    while (session->first_outgoing && session->first_outgoing->count > cgrid_quic_datagram_limit(session)) {
        drop_letter(session);
    }
    while (count == NGTCP2_ERR_WRITE_MORE && session->first_outgoing) {
        count = add_letter(session, packet, capacity, now);
    }
    while (count == NGTCP2_ERR_WRITE_MORE) {
        count = session->context->protocol ? cgrid_quic_add_protocol_bytes(session, packet, capacity, now)
                                           : add_stream(session, packet, capacity, now, &is_blocked);
    }
    return count;
}

// The side that connected opens the stream as soon as the peer permits one.
static void open_stream(cgrid_quic_session *session) {
    if (session->has_accepted || session->stream >= 0 || session->state != CGRID_QUIC_ESTABLISHED) return;
    int64_t stream = -1;
    if (!ngtcp2_conn_open_bidi_stream(session->connection, &stream, NULL)) session->stream = stream;
}

size_t cgrid_quic_send(
    cgrid_quic_session *session, uint64_t now, uint8_t *output, size_t capacity, size_t *segment_byte_count) {
    *segment_byte_count = 0;
    if (session->state == CGRID_QUIC_FAILED || session->state == CGRID_QUIC_ENDED) return 0;
    if (capacity < session->held_count) return 0;
    now = cgrid_quic_steady_time(session, now);
    open_stream(session);
    size_t written = session->held_count;
    memcpy(output, session->held, written);
    session->held_count = 0;
    *segment_byte_count = written;
    // A probe leaves alone, as the operating system may refuse a whole batch for its length.
    if (written > session->packet_byte_count) return written;
    cgrid_quic_watch_way(session, 0, now);
    if (!written && session->state == CGRID_QUIC_ESTABLISHED && !session->context->protocol) {
        ngtcp2_ssize count = cgrid_quic_ask_way(session, output, capacity, 0, now);
        if (count > 0) {
            ngtcp2_conn_update_pkt_tx_time(session->connection, now);
            return *segment_byte_count = (size_t)count;
        }
    }
    size_t quantum = ngtcp2_conn_get_send_quantum(session->connection), unpaced = written;
    for (int packets = written ? 1 : 0; packets < MAXIMUM_BATCH_COUNT; packets++) {
        if (written + session->packet_byte_count > capacity) break;
        if (unpaced >= quantum) {
            // After each quantum the library decides whether the way is given a rest, or takes more at once.
            ngtcp2_conn_update_pkt_tx_time(session->connection, now);
            unpaced = 0;
        }
        size_t unsent_count = session->unsent_count;
        ngtcp2_ssize count = write_packet(session, output + written, session->packet_byte_count, now);
        if (count < 0) {
            cgrid_quic_fail(session, CGRID_TLS_OTHER, ngtcp2_strerror((int)count), 80);
            break;
        }
        if (!count) break;
        if (!written) *segment_byte_count = (size_t)count;
        if ((size_t)count > *segment_byte_count) {
            // A longer one cannot follow shorter ones.
            memcpy(session->held, output + written, (size_t)count);
            session->held_count = (size_t)count;
            break;
        }
        written += (size_t)count;
        unpaced += (size_t)count;
        // The library sends lost data first, so a packet with this much new data shows that none is left to travel in a probe.
        if (unsent_count - session->unsent_count >= MINIMUM_PACKET_BYTE_COUNT / 2) {
            ngtcp2_ssize probe_count = cgrid_quic_ask_way(session, session->held, capacity, 1, now);
            if (probe_count > 0) {
                session->held_count = (size_t)probe_count;
                break;
            }
        }
        if ((size_t)count < *segment_byte_count) break;
    }
    ngtcp2_conn_update_pkt_tx_time(session->connection, now);
    return written;
}

size_t cgrid_quic_end(cgrid_quic_session *session, uint64_t now, uint8_t *output, size_t capacity) {
    if (session->state == CGRID_QUIC_ENDED || session->is_verdict_of_peer) return 0;
    now = cgrid_quic_steady_time(session, now);
    ngtcp2_pkt_info metadata = {0};
    if (capacity > session->packet_byte_count) capacity = session->packet_byte_count;
    ngtcp2_ssize count = ngtcp2_conn_write_connection_close(
        session->connection, NULL, &metadata, output, capacity, &session->farewell, now);
    if (session->state != CGRID_QUIC_FAILED) session->state = CGRID_QUIC_ENDED;
    return count > 0 ? (size_t)count : 0;
}
