#if defined(__has_include)
#if !__has_include(<nghttp3/nghttp3.h>)
#error "the headers of nghttp3 are missing: run .ci/setup, or build without the trait QUIC"
#endif
#endif

#include "CGridHTTP3.h"

#include <nghttp3/nghttp3.h>

#if NGHTTP3_VERSION_NUM < 0x000800
#error "HTTP/3 needs nghttp3 0.8 or later; to build without it, add traits: [] to the dependency on GridCache"
#endif
#include <stdlib.h>
#include <string.h>

// How long the header of a request may be, and how many fields an answer may have.
#define MAXIMUM_HEADER_BYTE_COUNT (64 * 1024)
#define MAXIMUM_FIELD_COUNT 32

// Bytes that grow.
struct bytes {
    uint8_t *memory;
    size_t count;
    size_t capacity;
};

// One stream of the client, from the beginning of its request until it is closed.
struct exchange {
    struct exchange *next;
    int64_t stream;
    // When it was noticed or answered, or 0.
    uint64_t since;
    struct bytes fields;
    struct bytes body;
    struct bytes answer;
    int has_header, is_whole, is_too_long;
    // What was told of it: that there is a header, and that no more is to come.
    int is_header_taken, is_end_taken;
    int is_answered, is_answer_read;
};

struct cgrid_http3 {
    nghttp3_conn *connection;
    cgrid_quic_session *session;
    struct exchange *first;
    size_t maximum_body_byte_count;
};

static int append(struct bytes *bytes, const void *more, size_t byte_count) {
    if (bytes->count + byte_count > bytes->capacity) {
        size_t capacity = 2 * bytes->capacity + byte_count;
        uint8_t *memory = realloc(bytes->memory, capacity);
        if (!memory) return 0;
        bytes->memory = memory;
        bytes->capacity = capacity;
    }
    if (byte_count) memcpy(bytes->memory + bytes->count, more, byte_count);
    bytes->count += byte_count;
    return 1;
}

static void drop(struct bytes *bytes) {
    free(bytes->memory);
    *bytes = (struct bytes){0};
}

static struct exchange *find(const cgrid_http3 *http, int64_t stream) {
    struct exchange *exchange = http->first;
    while (exchange && exchange->stream != stream) exchange = exchange->next;
    return exchange;
}

static void forget(cgrid_http3 *http, int64_t stream) {
    for (struct exchange **place = &http->first; *place; place = &(*place)->next) {
        struct exchange *exchange = *place;
        if (exchange->stream != stream) continue;
        *place = exchange->next;
        drop(&exchange->fields);
        drop(&exchange->body);
        drop(&exchange->answer);
        free(exchange);
        return;
    }
}

// MARK: What nghttp3 reports

static int began(nghttp3_conn *connection, int64_t stream, void *user, void *stream_user) {
    (void)connection, (void)stream_user;
    cgrid_http3 *http = user;
    struct exchange *exchange = calloc(1, sizeof *exchange);
    if (!exchange) return NGHTTP3_ERR_CALLBACK_FAILURE;
    exchange->stream = stream;
    // Behind the others, so that the oldest is told first.
    struct exchange **place = &http->first;
    while (*place) place = &(*place)->next;
    *place = exchange;
    return 0;
}

static int received_field(
    nghttp3_conn *connection, int64_t stream, int32_t token, nghttp3_rcbuf *name, nghttp3_rcbuf *value, uint8_t flags,
    void *user, void *stream_user) {
    (void)connection, (void)token, (void)flags, (void)stream_user;
    struct exchange *exchange = find(user, stream);
    if (!exchange) return 0;
    nghttp3_vec key = nghttp3_rcbuf_get_buf(name), text = nghttp3_rcbuf_get_buf(value);
    if (exchange->fields.count + key.len + text.len > MAXIMUM_HEADER_BYTE_COUNT) return NGHTTP3_ERR_CALLBACK_FAILURE;
    int is_kept = append(&exchange->fields, key.base, key.len) && append(&exchange->fields, "", 1) &&
                  append(&exchange->fields, text.base, text.len) && append(&exchange->fields, "", 1);
    return is_kept ? 0 : NGHTTP3_ERR_CALLBACK_FAILURE;
}

static int received_header(nghttp3_conn *connection, int64_t stream, int is_last, void *user, void *stream_user) {
    (void)connection, (void)is_last, (void)stream_user;
    struct exchange *exchange = find(user, stream);
    if (exchange) exchange->has_header = 1;
    return 0;
}

static int received_body(
    nghttp3_conn *connection, int64_t stream, const uint8_t *bytes, size_t byte_count, void *user, void *stream_user) {
    (void)connection, (void)stream_user;
    cgrid_http3 *http = user;
    // The rest of what is on the wire is permitted by whoever called nghttp3.
    cgrid_quic_permit(http->session, stream, byte_count);
    struct exchange *exchange = find(http, stream);
    if (!exchange || exchange->is_answered || exchange->is_too_long) return 0;
    if (exchange->body.count + byte_count > http->maximum_body_byte_count) {
        exchange->is_too_long = 1;
        drop(&exchange->body);
        return 0;
    }
    return append(&exchange->body, bytes, byte_count) ? 0 : NGHTTP3_ERR_CALLBACK_FAILURE;
}

static int consumed_later(
    nghttp3_conn *connection, int64_t stream, size_t byte_count, void *user, void *stream_user) {
    (void)connection, (void)stream_user;
    cgrid_quic_permit(((cgrid_http3 *)user)->session, stream, byte_count);
    return 0;
}

// The library has found the request to be none, or the stream to be of no use.
static int stop_receiving(nghttp3_conn *connection, int64_t stream, uint64_t code, void *user, void *stream_user) {
    (void)connection, (void)stream_user;
    cgrid_quic_stop_receiving(((cgrid_http3 *)user)->session, stream, code);
    return 0;
}

static int stop_sending(nghttp3_conn *connection, int64_t stream, uint64_t code, void *user, void *stream_user) {
    (void)connection, (void)stream_user;
    cgrid_quic_stop_sending(((cgrid_http3 *)user)->session, stream, code);
    return 0;
}

static int ended(nghttp3_conn *connection, int64_t stream, void *user, void *stream_user) {
    (void)connection, (void)stream_user;
    struct exchange *exchange = find(user, stream);
    if (exchange) exchange->is_whole = 1;
    return 0;
}

static nghttp3_ssize read_answer(
    nghttp3_conn *connection, int64_t stream, nghttp3_vec *parts, size_t capacity, uint32_t *flags, void *user,
    void *stream_user) {
    (void)connection, (void)capacity, (void)stream_user;
    struct exchange *exchange = find(user, stream);
    *flags |= NGHTTP3_DATA_FLAG_EOF;
    if (!exchange || exchange->is_answer_read || !exchange->answer.count) return 0;
    // It stays where it is until the stream is closed.
    exchange->is_answer_read = 1;
    parts[0] = (nghttp3_vec){exchange->answer.memory, exchange->answer.count};
    return 1;
}

// MARK: What the connection asks for

// What the client is told about an error, or 0. Callbacks fail when there is more than is kept.
static uint64_t code(nghttp3_ssize result) {
    if (result == NGHTTP3_ERR_CALLBACK_FAILURE) return NGHTTP3_H3_EXCESSIVE_LOAD;
    return result < 0 ? nghttp3_err_infer_quic_app_error_code((int)result) : 0;
}

static uint64_t begin(void *user, const int64_t streams[3]) {
    cgrid_http3 *http = user;
    int result = nghttp3_conn_bind_control_stream(http->connection, streams[0]);
    if (!result) result = nghttp3_conn_bind_qpack_streams(http->connection, streams[1], streams[2]);
    return code(result);
}

static void permitted(void *user, uint64_t stream_count) {
    nghttp3_conn_set_max_client_streams_bidi(((cgrid_http3 *)user)->connection, stream_count);
}

static uint64_t receive(void *user, int64_t stream, const uint8_t *bytes, size_t byte_count, int is_last) {
    cgrid_http3 *http = user;
    nghttp3_ssize consumed = nghttp3_conn_read_stream(http->connection, stream, bytes, byte_count, is_last);
    if (consumed > 0) cgrid_quic_permit(http->session, stream, (size_t)consumed);
    return code(consumed);
}

static void confirmed(void *user, int64_t stream, uint64_t byte_count) {
    // Fails for a stream that is gone.
    (void)nghttp3_conn_add_ack_offset(((cgrid_http3 *)user)->connection, stream, byte_count);
}

static void unwanted(void *user, int64_t stream) {
    nghttp3_conn_shutdown_stream_write(((cgrid_http3 *)user)->connection, stream);
}

static void broken_off(void *user, int64_t stream) {
    cgrid_http3 *http = user;
    // As above.
    (void)nghttp3_conn_shutdown_stream_read(http->connection, stream);
    struct exchange *exchange = find(http, stream);
    if (exchange && (exchange->is_whole || exchange->is_answered)) return;
    // Half a request gets no answer (RFC 9114, section 4.1.1).
    unwanted(user, stream);
    cgrid_quic_stop_sending(http->session, stream, NGHTTP3_H3_REQUEST_INCOMPLETE);
    if (!exchange) return;
    exchange->is_answered = 1;
    drop(&exchange->fields);
    drop(&exchange->body);
}

static void closed(void *user, int64_t stream) {
    cgrid_http3 *http = user;
    // As above.
    (void)nghttp3_conn_close_stream(http->connection, stream, NGHTTP3_H3_NO_ERROR);
    forget(http, stream);
}

static size_t next(void *user, int64_t *stream, int *is_last, cgrid_quic_part *parts, size_t capacity) {
    nghttp3_vec found[16];
    if (capacity > 16) capacity = 16;
    nghttp3_ssize count = nghttp3_conn_writev_stream(((cgrid_http3 *)user)->connection, stream, is_last, found, capacity);
    if (count < 0) {
        *stream = -1;
        return 0;
    }
    for (nghttp3_ssize index = 0; index < count; index++) {
        parts[index] = (cgrid_quic_part){found[index].base, found[index].len};
    }
    return (size_t)count;
}

static void sent(void *user, int64_t stream, size_t byte_count) {
    // As above.
    (void)nghttp3_conn_add_write_offset(((cgrid_http3 *)user)->connection, stream, byte_count);
}

static void blocked(void *user, int64_t stream) {
    nghttp3_conn_block_stream(((cgrid_http3 *)user)->connection, stream);
}

static void unblocked(void *user, int64_t stream) {
    // As above.
    (void)nghttp3_conn_unblock_stream(((cgrid_http3 *)user)->connection, stream);
}

const cgrid_quic_protocol *cgrid_http3_protocol(void) {
    static const cgrid_quic_protocol protocol = {
        "h3", begin, permitted, receive, confirmed, broken_off, unwanted, closed, next, sent, blocked, unblocked};
    return &protocol;
}

// MARK: Requests and answers

cgrid_http3 *cgrid_http3_create(cgrid_quic_session *session, size_t maximum_body_byte_count) {
    cgrid_http3 *http = calloc(1, sizeof *http);
    if (!http) return NULL;
    http->session = session;
    http->maximum_body_byte_count = maximum_body_byte_count;
    nghttp3_callbacks callbacks = {
        .recv_data = received_body,
        .deferred_consume = consumed_later,
        .begin_headers = began,
        .recv_header = received_field,
        .end_headers = received_header,
        .stop_sending = stop_receiving,
        .end_stream = ended,
        .reset_stream = stop_sending,
    };
    nghttp3_settings settings;
    nghttp3_settings_default(&settings);
    settings.max_field_section_size = MAXIMUM_HEADER_BYTE_COUNT;
    if (nghttp3_conn_server_new(&http->connection, &callbacks, &settings, NULL, http)) {
        free(http);
        return NULL;
    }
    cgrid_quic_attach(session, http);
    // A client may be silent for as long as it waits for a slow answer.
    cgrid_quic_keep_alive(session);
    return http;
}

void cgrid_http3_free(cgrid_http3 *http) {
    if (!http) return;
    nghttp3_conn_del(http->connection);
    while (http->first) forget(http, http->first->stream);
    free(http);
}

int cgrid_http3_take(cgrid_http3 *http, uint64_t now, cgrid_http3_request *request) {
    for (struct exchange *exchange = http->first; exchange; exchange = exchange->next) {
        if (!exchange->since) exchange->since = now;
        int is_over = exchange->is_whole || exchange->is_too_long;
        int is_new = is_over ? !exchange->is_end_taken : !exchange->is_header_taken;
        if (!exchange->has_header || exchange->is_answered || !is_new) continue;
        exchange->is_header_taken = 1;
        exchange->is_end_taken = is_over;
        *request = (cgrid_http3_request){
            exchange->stream,     (const char *)exchange->fields.memory, exchange->fields.count, exchange->body.memory,
            exchange->body.count, exchange->is_whole,                    exchange->is_too_long};
        return 1;
    }
    return 0;
}

void cgrid_http3_answer(
    cgrid_http3 *http, uint64_t now, int64_t stream, const char *fields, size_t fields_byte_count, const uint8_t *body,
    size_t body_byte_count) {
    struct exchange *exchange = find(http, stream);
    if (!exchange || exchange->is_answered) return;
    exchange->is_answered = 1;
    exchange->since = now;
    drop(&exchange->body);
    drop(&exchange->fields);
    // The rest of the request would change nothing (RFC 9114, section 4.1).
    if (!exchange->is_whole) cgrid_quic_stop_receiving(http->session, stream, NGHTTP3_H3_NO_ERROR);
    if (body && !append(&exchange->answer, body, body_byte_count)) return;
    nghttp3_nv lines[MAXIMUM_FIELD_COUNT];
    size_t count = 0;
    for (const char *text = fields, *end = fields + fields_byte_count; text < end && count < MAXIMUM_FIELD_COUNT; count++) {
        const char *value = text + strlen(text) + 1;
        lines[count] = (nghttp3_nv){(uint8_t *)text, (uint8_t *)value, strlen(text), strlen(value), NGHTTP3_NV_FLAG_NONE};
        text = value + strlen(value) + 1;
    }
    const nghttp3_data_reader reader = {read_answer};
    // Fails for a stream that is gone.
    (void)nghttp3_conn_submit_response(http->connection, stream, lines, count, body ? &reader : NULL);
}

size_t cgrid_http3_held(const cgrid_http3 *http) {
    size_t sum = 0;
    for (const struct exchange *exchange = http->first; exchange; exchange = exchange->next) {
        sum += exchange->fields.capacity + exchange->body.capacity + exchange->answer.capacity;
    }
    return sum;
}

uint64_t cgrid_http3_oldest(const cgrid_http3 *http, int awaits_answer) {
    uint64_t oldest = UINT64_MAX;
    for (const struct exchange *exchange = http->first; exchange; exchange = exchange->next) {
        int is_awaiting = exchange->is_end_taken && !exchange->is_answered;
        if (is_awaiting == awaits_answer && exchange->since < oldest) oldest = exchange->since;
    }
    return oldest;
}
