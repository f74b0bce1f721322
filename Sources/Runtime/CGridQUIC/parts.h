// What the files of this folder share.

#ifndef CGRID_QUIC_PARTS_H
#define CGRID_QUIC_PARTS_H

#if defined(__has_include)
#if !__has_include(<ngtcp2/ngtcp2_crypto_gnutls.h>)
#error "the headers of ngtcp2 are missing: run .ci/setup, or build without the trait QUIC"
#endif
#endif

#include "CGridQUIC.h"
#include "seam.h"

#include <gnutls/gnutls.h>
#include <ngtcp2/ngtcp2.h>
#include <ngtcp2/ngtcp2_crypto.h>
#include <ngtcp2/ngtcp2_crypto_gnutls.h>

#define MAXIMUM_SECRET_COUNT 16
// Of the names that this side gives a connection (RFC 9000, section 5.1).
#define CONNECTION_ID_BYTE_COUNT 16
// The longest packet, and the one that every way takes (RFC 9000, section 14).
#define MAXIMUM_PACKET_BYTE_COUNT 8952
#define MINIMUM_PACKET_BYTE_COUNT 1200
// The longest one on Ethernet.
#define ETHERNET_PACKET_BYTE_COUNT 1452
// What a packet has beside the content of a datagram, at most.
#define DATAGRAM_OVERHEAD 44
#define RESET_KEY_BYTE_COUNT 32
// How many streams a client may have open at the same time when its protocol has many.
#define MAXIMUM_REQUEST_COUNT 16

struct cgrid_quic_context {
    gnutls_certificate_credentials_t certificates;
    gnutls_psk_client_credentials_t shown_secret;
    gnutls_psk_server_credentials_t known_secrets;
    gnutls_priority_t priorities;
    uint8_t seed[32];
    uint64_t initial_round_trip;
    struct {
        char name[64];
        uint8_t key[32];
    } secrets[MAXIMUM_SECRET_COUNT];
    size_t secret_count;
    // What clients speak who have to prove nothing; NULL between members.
    const cgrid_quic_protocol *protocol;
};

// Bytes that grow.
struct bytes {
    uint8_t *memory;
    size_t count;
    size_t capacity;
};

// Makes room; returns NULL when there is none.
uint8_t *cgrid_quic_bytes_extend(struct bytes *bytes, size_t byte_count);

// A piece of what is sent over the stream; it stays where it is until the peer has confirmed it.
struct piece {
    struct piece *next;
    size_t count;
    size_t capacity;
    uint8_t memory[];
};

// A datagram that waits.
struct letter {
    struct letter *next;
    size_t count;
    uint8_t memory[];
};

// The search for longer packets that the way takes.
struct search {
    // The length that the way takes, or 0 before it has been asked; and the shortest one that it does not take, or 0.
    size_t agreed_length;
    size_t refused_length;
    // The question that was asked last: which length, how long its packet really was, and how often that was lost.
    uint64_t number;
    int is_under_way;
    size_t length;
    size_t byte_count;
    int loss_count;
    uint64_t asked_at;
    // Before that nothing is asked.
    uint64_t resumes_at;
};

struct cgrid_quic_session {
    ngtcp2_conn *connection;
    gnutls_session_t tls;
    ngtcp2_crypto_conn_ref reference;
    const cgrid_quic_context *context;
    int has_accepted;
    int state;
    // Whether both sides have proved themselves, whatever has become of the session since.
    int was_established;
    // The latest time that the library was told.
    uint64_t latest_time;
    // Of the tokens that tell the peer that this side has forgotten the connection.
    uint8_t reset_key[RESET_KEY_BYTE_COUNT];

    // Why it failed, and what the peer is told.
    int problem;
    int is_verdict_of_peer;
    const char *problem_text;
    ngtcp2_ccerr farewell;

    // Whom the protocol is called with, and the error that it has returned.
    void *user;
    uint64_t protocol_error;

    // The one stream, or -1 as long as there is none.
    int64_t stream;
    struct bytes input;
    size_t taken_count;
    // What was written: the first piece is the oldest that the peer has not confirmed all of.
    struct piece *first, *last;
    // Pieces for what is written next.
    struct piece *spare;
    size_t confirmed_count;
    struct piece *next_piece;
    size_t next_offset;
    size_t waiting_count;
    // As much of that was never sent.
    size_t unsent_count;

    struct letter *first_incoming, *last_incoming, *taken_letter;
    size_t incoming_byte_count;
    struct letter *first_outgoing, *last_outgoing;
    size_t outgoing_count;

    // How long a packet may be, and when the peer last confirmed something of what waits.
    size_t packet_byte_count;
    // How long it can become at most.
    size_t packet_limit;
    struct search search;
    uint64_t progress_at;

    // A packet that was longer than those before it, and begins the next batch.
    uint8_t held[MAXIMUM_PACKET_BYTE_COUNT];
    size_t held_count;
};

// Makes a session around a connection that is about to be made.
cgrid_quic_session *cgrid_quic_session_create(
    const cgrid_quic_context *context, size_t packet_limit, int has_accepted, uint64_t now);

// The time to tell the library, which aborts the process when it goes backwards. A session moves between threads, and each has read
// the clock at another moment.
static inline uint64_t cgrid_quic_steady_time(cgrid_quic_session *session, uint64_t now) {
    if (now > session->latest_time) session->latest_time = now;
    return session->latest_time;
}

// The settings of both sides.
void cgrid_quic_configure(
    const cgrid_quic_context *context, size_t packet_limit, uint64_t now, ngtcp2_settings *settings, ngtcp2_transport_params *parameters);
ngtcp2_callbacks cgrid_quic_callbacks(int has_accepted);

// The callbacks of a session whose protocol has many streams.
void cgrid_quic_add_protocol_callbacks(ngtcp2_callbacks *callbacks);

// Has the library add bytes of a protocol's streams to the packet, or finish it when there are none; returns what it returned.
ngtcp2_ssize cgrid_quic_add_protocol_bytes(cgrid_quic_session *session, uint8_t *packet, size_t capacity, uint64_t now);

// Writes a packet that asks whether the way takes longer ones; returns its size, 0 when there is nothing to ask, or an error.
// `has_repeated_all`: whether the library is known to have no lost data left to send again.
ngtcp2_ssize cgrid_quic_ask_way(
    cgrid_quic_session *session, uint8_t *packet, size_t capacity, int has_repeated_all, uint64_t now);
// What the library reports of that packet.
int cgrid_quic_way_agreed(ngtcp2_conn *connection, uint64_t number, void *user_data);
int cgrid_quic_way_refused(ngtcp2_conn *connection, uint64_t number, void *user_data);
// Notices when long packets do not arrive any more. `has_progress`: whether the peer has just confirmed something.
void cgrid_quic_watch_way(cgrid_quic_session *session, int has_progress, uint64_t now);
// Whether a datagram only fills a packet.
int cgrid_quic_is_padding(const uint8_t *bytes, size_t byte_count);

// Connections do not move, so all of them have the same path.
extern const ngtcp2_path cgrid_quic_path;

// Derives the key of the tokens for this pair of addresses (RFC 9000, section 10.3.2). Whoever asks after a connection that stands from
// elsewhere, or asks another member with the same seed, learns nothing that could end it (section 21.11).
int cgrid_quic_derive_reset_key(
    const cgrid_quic_context *context, const void *ends, size_t ends_byte_count, uint8_t key[RESET_KEY_BYTE_COUNT]);

void cgrid_quic_random(uint8_t *bytes, size_t byte_count, const ngtcp2_rand_ctx *context);

// Remembers why a session is broken.
void cgrid_quic_fail(cgrid_quic_session *session, int problem, const char *text, uint8_t alert);

// The TLS side of a session; returns 0 when there is no memory.
int cgrid_quic_attach_tls(cgrid_quic_session *session);

// Lets go of everything that was written or waits.
void cgrid_quic_output_free(cgrid_quic_session *session);

// The peer has confirmed the stream up to there.
void cgrid_quic_confirmed(cgrid_quic_session *session, size_t byte_count);

#endif
