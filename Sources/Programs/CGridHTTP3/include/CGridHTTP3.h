// The server's side of HTTP/3 (RFC 9114), by nghttp3, over a QUIC session with many streams.
//
// A shim because nghttp3 speaks by callbacks, which must not call it back: here they only take notes. Nothing is sent by itself:
// `cgrid_quic_send` asks for what there is.
//
// One belongs to one thread at a time, as its session does, which receives and sends nothing more once it is freed.

#ifndef CGRID_HTTP3_H
#define CGRID_HTTP3_H

#include "CGridQUIC.h"

typedef struct cgrid_http3 cgrid_http3;

// For `cgrid_quic_context_serve`.
const cgrid_quic_protocol *cgrid_http3_protocol(void);

// Makes one for a session that is yet to receive anything; NULL when there is no memory.
//
// A body that is longer than `maximum_body_byte_count` is not kept.
cgrid_http3 *cgrid_http3_create(cgrid_quic_session *session, size_t maximum_body_byte_count);
void cgrid_http3_free(cgrid_http3 *http);

// A request; what it points to is valid until its stream is answered or anything is received.
typedef struct {
    int64_t stream;
    // Names and values, each with a zero behind it; those that begin with a colon tell the method, the target and the host.
    const char *fields;
    size_t fields_byte_count;
    const uint8_t *body;
    size_t body_byte_count;
    // Whether all of it is there, and not just the header.
    int is_whole;
    // Whether its body was longer than is kept, and is not there for that reason.
    int is_too_long;
} cgrid_http3_request;

// Finds a request whose header has come, or whose end has, since it was told last; returns 0 when there is none.
//
// `now` is greater than 0, and the time since which requests are under way that were not noticed before.
int cgrid_http3_take(cgrid_http3 *http, uint64_t now, cgrid_http3_request *request);

// Answers a request, whether or not it is whole; the first of `fields`, in the form above, is `:status`. Everything is copied.
//
// Does nothing when the stream is gone or was answered. A `body` that is NULL sends none.
void cgrid_http3_answer(
    cgrid_http3 *http, uint64_t now, int64_t stream, const char *fields, size_t fields_byte_count, const uint8_t *body,
    size_t body_byte_count);

// How many bytes are held of requests and answers.
size_t cgrid_http3_held(const cgrid_http3 *http);

// Since when the oldest request waits for its answer if `awaits_answer` is 1, or else since when the oldest request or answer is
// in transit; `UINT64_MAX` without any.
uint64_t cgrid_http3_oldest(const cgrid_http3 *http, int awaits_answer);

#endif
