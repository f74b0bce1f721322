// QUIC between members, by ngtcp2 and GnuTLS, and without sockets: datagrams go in and out through memory that the caller
// lends, and the time is an argument.
//
// A connection carries one stream of bytes in each direction, and datagrams beside it (RFC 9221); or as many streams as a
// protocol wants, which then gets them all. Both ends stay where they are: the caller knows by the addresses which session a
// datagram belongs to.
//
// A shim because most of ngtcp2's interface is macros, which Swift does not import, and because its callbacks must not call
// it back: here they only take notes. No type of either library is known outside of this folder.
//
// A context may be shared by threads once it is complete. A session belongs to one thread at a time, and its context
// must outlive it. Times are nanoseconds of a clock that never goes back. Problems are those of CGridTLS.

#ifndef CGRID_QUIC_H
#define CGRID_QUIC_H

#include <stddef.h>
#include <stdint.h>

typedef struct cgrid_quic_context cgrid_quic_context;
typedef struct cgrid_quic_session cgrid_quic_session;

// MARK: Contexts

// Makes a context without credentials; NULL when there is no memory.
//
// Who has the same `seed` after a restart can tell its former peers that their connections are gone. The first round
// trip is taken to be as long as `initial_round_trip`, until one is measured.
cgrid_quic_context *cgrid_quic_context_create(const uint8_t seed[32], uint64_t initial_round_trip);
void cgrid_quic_context_free(cgrid_quic_context *context);

// Reads files in PEM; returns NULL, or what is wrong with one of them.
const char *cgrid_quic_context_read(
    cgrid_quic_context *context, const char *certificate, const char *key, const char *authorities);

// Adds a secret that a peer may know, by its name on the wire; this side shows the first. Returns 0 when there is no room.
int cgrid_quic_context_add_secret(cgrid_quic_context *context, const char *name, const uint8_t key[32]);

// MARK: Protocols with many streams

// Bytes that lie somewhere.
typedef struct {
    const uint8_t *bytes;
    size_t byte_count;
} cgrid_quic_part;

// What speaks over a connection instead of its one stream, such as HTTP/3.
//
// It is called in the middle of `cgrid_quic_receive` and `cgrid_quic_send`, with what its session was attached to, and may call
// nothing here but what is about single streams. Functions that return an error return 0, or the code of the protocol with
// which the connection ends.
typedef struct {
    // What both sides must speak inside of TLS (RFC 7301).
    const char *name;
    // The connection stands, with three streams in one direction for the protocol's own use.
    uint64_t (*begin)(void *user, const int64_t streams[3]);
    // So many streams in both directions the peer may open from the beginning to the end of the connection, for now.
    void (*permitted)(void *user, uint64_t stream_count);
    uint64_t (*receive)(void *user, int64_t stream, const uint8_t *bytes, size_t byte_count, int is_last);
    void (*confirmed)(void *user, int64_t stream, uint64_t byte_count);
    // The peer breaks off what it sends on a stream, and wants to hear no more of one.
    void (*broken_off)(void *user, int64_t stream);
    void (*unwanted)(void *user, int64_t stream);
    void (*closed)(void *user, int64_t stream);
    // Finds the next bytes to send; returns how many parts they have. Without anything to send the stream is -1.
    size_t (*next)(void *user, int64_t *stream, int *is_last, cgrid_quic_part *parts, size_t capacity);
    void (*sent)(void *user, int64_t stream, size_t byte_count);
    // The peer takes no more of a stream for now, and takes more again.
    void (*blocked)(void *user, int64_t stream);
    void (*unblocked)(void *user, int64_t stream);
} cgrid_quic_protocol;

// Has whoever connects speak `protocol`, which lives for ever, and prove nothing; this side shows a certificate in PEM.
//
// Returns NULL, or what is wrong with a file.
const char *cgrid_quic_context_serve(
    cgrid_quic_context *context, const char *certificate, const char *key, const cgrid_quic_protocol *protocol);

// Says whom the protocol is called with; before the session receives anything.
void cgrid_quic_attach(cgrid_quic_session *session, void *user);

// Lets the peer send so many bytes more on a stream, because as many were taken.
void cgrid_quic_permit(cgrid_quic_session *session, int64_t stream, size_t byte_count);

// Takes or sends no more of a stream, and tells the peer with a code of the protocol.
void cgrid_quic_stop_receiving(cgrid_quic_session *session, int64_t stream, uint64_t code);
void cgrid_quic_stop_sending(cgrid_quic_session *session, int64_t stream, uint64_t code);

// MARK: First datagrams

// What to do about a datagram that belongs to no session.
enum {
    CGRID_QUIC_IGNORE,
    // Send the reply, which is shorter than the datagram.
    CGRID_QUIC_REPLY,
    // A session was made, which has yet to receive the datagram.
    CGRID_QUIC_ACCEPT,
};

// Looks at a datagram from `remote`, an address in the form of the operating system. With `must_prove_address` whoever wants to connect has to answer a letter first.
// The way to him begins with packets of up to `packet_limit`. `ends` holds the addresses of both sides; stateless resets are valid only
// between them.
int cgrid_quic_consider(
    const cgrid_quic_context *context, const void *datagram, size_t byte_count, const void *remote,
    size_t remote_byte_count, const void *ends, size_t ends_byte_count, int must_prove_address, size_t packet_limit, uint64_t now,
    uint8_t reply[1200], size_t *reply_byte_count, cgrid_quic_session **accepted);

// MARK: Sessions

// Makes the session of the side that connects, over a way that begins with packets of up to `packet_limit`; NULL when there is no memory.
cgrid_quic_session *cgrid_quic_connect(const cgrid_quic_context *context, size_t packet_limit, uint64_t now);
void cgrid_quic_free(cgrid_quic_session *session);

// Has this side ask a silent peer for a sign of life before the idle timeout, as the side that connects does by itself.
void cgrid_quic_keep_alive(cgrid_quic_session *session);

// How a session stands.
enum {
    CGRID_QUIC_SHAKING_HANDS,
    // Both sides have proved themselves, and know that of each other.
    CGRID_QUIC_ESTABLISHED,
    // The peer has ended the connection, or has forgotten it.
    CGRID_QUIC_ENDED,
    // One side refuses the other, or something broke; `cgrid_quic_problem` says what.
    CGRID_QUIC_FAILED,
};
int cgrid_quic_state(const cgrid_quic_session *session);
int cgrid_quic_problem(const cgrid_quic_session *session, int *is_verdict_of_peer, const char **text);

// The peer's certificate in DER, which lives as long as the session, and stays when that has ended. It is empty as long as nothing is
// proved, and NULL where a secret proves it.
const void *cgrid_quic_certificate(const cgrid_quic_session *session, size_t *byte_count);

// Takes one datagram.
void cgrid_quic_receive(cgrid_quic_session *session, const void *datagram, size_t byte_count, uint64_t now);

// What the peer has sent over the stream since the last call; valid until the next call that gets a time.
//
// The peer may send as much again.
const void *cgrid_quic_take_input(cgrid_quic_session *session, size_t *byte_count);

// The next datagram that the peer has sent beside the stream, or NULL; valid as above.
const void *cgrid_quic_take_datagram(cgrid_quic_session *session, size_t *byte_count);

// Copies bytes to the end of what is to be sent over the stream.
void cgrid_quic_write(cgrid_quic_session *session, const void *bytes, size_t byte_count);

// How many bytes of the stream the peer has not confirmed.
size_t cgrid_quic_waiting(const cgrid_quic_session *session);

// Sends a datagram beside the stream, soon or never.
void cgrid_quic_write_datagram(cgrid_quic_session *session, const void *bytes, size_t byte_count);

// The longest such datagram that the way and the peer take at the moment; 0 for none.
size_t cgrid_quic_datagram_limit(const cgrid_quic_session *session);

// Writes the next packets behind one another, all as long as `segment_byte_count` but for the last, which may be shorter.
//
// Returns how many bytes they have together: 0 when there is nothing to send now. `capacity` is 8,952 bytes at least.
size_t cgrid_quic_send(
    cgrid_quic_session *session, uint64_t now, uint8_t *output, size_t capacity, size_t *segment_byte_count);

// When `cgrid_quic_wake` has to be called if nothing happens before; UINT64_MAX for never.
uint64_t cgrid_quic_deadline(const cgrid_quic_session *session);
void cgrid_quic_wake(cgrid_quic_session *session, uint64_t now);

// Writes the last packet, which tells the peer that the connection ends, and why if it failed. Returns its size.
size_t cgrid_quic_end(cgrid_quic_session *session, uint64_t now, uint8_t *output, size_t capacity);

#endif
