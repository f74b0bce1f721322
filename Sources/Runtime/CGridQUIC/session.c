#include "parts.h"

#include "CGridTLS.h"

#include <gnutls/crypto.h>
#include <netinet/in.h>
#include <stdlib.h>
#include <string.h>

// How long a peer may be silent, and after which silence it is asked for a sign of life.
#define IDLE_TIMEOUT (60 * NGTCP2_SECONDS)
#define KEEP_ALIVE_INTERVAL (15 * NGTCP2_SECONDS)
// How much a peer may send before it is read: at first, and at most once the way turns out to be long.
#define INITIAL_WINDOW (1024 * 1024)
#define MAXIMUM_WINDOW (16 * 1024 * 1024)

// How many bytes of datagrams wait at most for somebody to take them.
#define MAXIMUM_INCOMING_BYTE_COUNT (1024 * 1024)

// The same for each stream that is for a protocol's own use.
#define PROTOCOL_WINDOW (64 * 1024)

static struct sockaddr_in somewhere = {.sin_family = AF_INET};
const ngtcp2_path cgrid_quic_path = {
    {(ngtcp2_sockaddr *)&somewhere, sizeof somewhere}, {(ngtcp2_sockaddr *)&somewhere, sizeof somewhere}, NULL};

void cgrid_quic_random(uint8_t *bytes, size_t byte_count, const ngtcp2_rand_ctx *context) {
    (void)context;
    // Without randomness nothing here is safe.
    if (gnutls_rnd(GNUTLS_RND_NONCE, bytes, byte_count)) abort();
}

uint8_t *cgrid_quic_bytes_extend(struct bytes *bytes, size_t byte_count) {
    size_t needed = bytes->count + byte_count;
    if (needed > bytes->capacity) {
        size_t capacity = needed > 2 * bytes->capacity ? needed : 2 * bytes->capacity;
        uint8_t *memory = realloc(bytes->memory, capacity);
        if (!memory) return NULL;
        bytes->memory = memory;
        bytes->capacity = capacity;
    }
    uint8_t *room = bytes->memory + bytes->count;
    bytes->count = needed;
    return room;
}

// MARK: What ngtcp2 reports; none of it may call the library back

static int received_stream(
    ngtcp2_conn *connection, uint32_t flags, int64_t stream, uint64_t offset, const uint8_t *data, size_t byte_count,
    void *user_data, void *stream_data) {
    (void)connection, (void)flags, (void)offset, (void)stream_data;
    cgrid_quic_session *session = user_data;
    if (!byte_count) return 0;
    uint8_t *room = stream == session->stream ? cgrid_quic_bytes_extend(&session->input, byte_count) : NULL;
    if (!room) return NGTCP2_ERR_CALLBACK_FAILURE;
    memcpy(room, data, byte_count);
    return 0;
}

static int received_datagram(
    ngtcp2_conn *connection, uint32_t flags, const uint8_t *data, size_t byte_count, void *user_data) {
    (void)connection, (void)flags;
    if (cgrid_quic_is_padding(data, byte_count)) return 0;
    cgrid_quic_session *session = user_data;
    size_t total = session->incoming_byte_count + sizeof(struct letter) + byte_count;
    // A datagram may be lost anywhere.
    struct letter *letter = total > MAXIMUM_INCOMING_BYTE_COUNT ? NULL : malloc(sizeof *letter + byte_count);
    if (!letter) return 0;
    session->incoming_byte_count = total;
    letter->next = NULL;
    letter->count = byte_count;
    memcpy(letter->memory, data, byte_count);
    if (session->last_incoming) {
        session->last_incoming->next = letter;
    } else {
        session->first_incoming = letter;
    }
    session->last_incoming = letter;
    return 0;
}

static int confirmed_stream(
    ngtcp2_conn *connection, int64_t stream, uint64_t offset, uint64_t byte_count, void *user_data, void *stream_data) {
    (void)connection, (void)stream, (void)offset, (void)stream_data;
    cgrid_quic_confirmed(user_data, byte_count);
    return 0;
}

static int opened_stream(ngtcp2_conn *connection, int64_t stream, void *user_data) {
    (void)connection;
    ((cgrid_quic_session *)user_data)->stream = stream;
    return 0;
}

static int established(ngtcp2_conn *connection, void *user_data) {
    (void)connection;
    cgrid_quic_session *session = user_data;
    if (session->state != CGRID_QUIC_SHAKING_HANDS) return 0;
    session->state = CGRID_QUIC_ESTABLISHED;
    session->was_established = 1;
    return 0;
}

static int forgotten(ngtcp2_conn *connection, const ngtcp2_pkt_stateless_reset *reset, void *user_data) {
    (void)connection, (void)reset;
    ((cgrid_quic_session *)user_data)->state = CGRID_QUIC_ENDED;
    return 0;
}

static int name_connection(ngtcp2_conn *connection, ngtcp2_cid *name, uint8_t *token, size_t byte_count, void *user_data) {
    (void)connection;
    const uint8_t *key = ((cgrid_quic_session *)user_data)->reset_key;
    cgrid_quic_random(name->data, byte_count, NULL);
    name->datalen = byte_count;
    int result = ngtcp2_crypto_generate_stateless_reset_token(token, key, RESET_KEY_BYTE_COUNT, name);
    return result ? NGTCP2_ERR_CALLBACK_FAILURE : 0;
}

ngtcp2_callbacks cgrid_quic_callbacks(int has_accepted) {
    ngtcp2_callbacks callbacks = {
        .recv_crypto_data = ngtcp2_crypto_recv_crypto_data_cb,
        .encrypt = ngtcp2_crypto_encrypt_cb,
        .decrypt = ngtcp2_crypto_decrypt_cb,
        .hp_mask = ngtcp2_crypto_hp_mask_cb,
        .recv_stream_data = received_stream,
        .acked_stream_data_offset = confirmed_stream,
        .recv_stateless_reset = forgotten,
        .rand = cgrid_quic_random,
        .get_new_connection_id = name_connection,
        .update_key = ngtcp2_crypto_update_key_cb,
        .delete_crypto_aead_ctx = ngtcp2_crypto_delete_crypto_aead_ctx_cb,
        .delete_crypto_cipher_ctx = ngtcp2_crypto_delete_crypto_cipher_ctx_cb,
        .recv_datagram = received_datagram,
        .ack_datagram = cgrid_quic_way_agreed,
        .lost_datagram = cgrid_quic_way_refused,
        .get_path_challenge_data = ngtcp2_crypto_get_path_challenge_data_cb,
        .version_negotiation = ngtcp2_crypto_version_negotiation_cb,
    };
    if (has_accepted) {
        callbacks.recv_client_initial = ngtcp2_crypto_recv_client_initial_cb;
        callbacks.stream_open = opened_stream;
        callbacks.handshake_completed = established;
    } else {
        callbacks.client_initial = ngtcp2_crypto_client_initial_cb;
        callbacks.recv_retry = ngtcp2_crypto_recv_retry_cb;
        // A client that has finished does not know yet whether the server accepts its certificate.
        callbacks.handshake_confirmed = established;
    }
    return callbacks;
}

void cgrid_quic_configure(
    const cgrid_quic_context *context, size_t packet_limit, uint64_t now, ngtcp2_settings *settings, ngtcp2_transport_params *parameters) {
    ngtcp2_settings_default(settings);
    settings->initial_ts = now;
    settings->initial_rtt = context->initial_round_trip;
    // Losses say little about congestion on the ways that QUIC is for.
    settings->cc_algo = NGTCP2_CC_ALGO_BBR;
    settings->max_window = MAXIMUM_WINDOW;
    settings->max_stream_window = MAXIMUM_WINDOW;
    // The link table gives a handshake up that takes too long.
    settings->handshake_timeout = IDLE_TIMEOUT;
    ngtcp2_transport_params_default(parameters);
    parameters->initial_max_data = INITIAL_WINDOW;
    parameters->initial_max_stream_data_bidi_local = INITIAL_WINDOW;
    parameters->initial_max_stream_data_bidi_remote = INITIAL_WINDOW;
    parameters->initial_max_streams_bidi = 1;
    parameters->max_idle_timeout = IDLE_TIMEOUT;
    parameters->max_datagram_frame_size = 65535;
    parameters->disable_active_migration = 1;
    if (!context->protocol) {
        // How long packets may be is found out here. The library takes them to be as long as this, and sends as much at once as
        // suits that.
        settings->max_tx_udp_payload_size = packet_limit;
        settings->no_tx_udp_payload_size_shaping = settings->no_pmtud = 1;
        return;
    }
    // Whoever proves nothing makes this side keep no more than that, however long the way is.
    settings->max_window = settings->max_stream_window = INITIAL_WINDOW;
    parameters->initial_max_streams_bidi = MAXIMUM_REQUEST_COUNT;
    parameters->initial_max_streams_uni = 3;
    parameters->initial_max_stream_data_uni = PROTOCOL_WINDOW;
    parameters->max_datagram_frame_size = 0;
}

// MARK: Life

// What to configure where the way is known to begin with packets of up to `packet_limit`.
static size_t usual_limit(size_t packet_limit) {
    return packet_limit < MAXIMUM_PACKET_BYTE_COUNT ? ETHERNET_PACKET_BYTE_COUNT : MAXIMUM_PACKET_BYTE_COUNT;
}

cgrid_quic_session *cgrid_quic_session_create(
    const cgrid_quic_context *context, size_t packet_limit, int has_accepted, uint64_t now) {
    cgrid_quic_session *session = calloc(1, sizeof *session);
    if (!session) return NULL;
    session->context = context;
    session->has_accepted = has_accepted;
    session->latest_time = now;
    session->stream = -1;
    session->packet_limit = usual_limit(packet_limit);
    // The library looks after the ways of other protocols than the members' own.
    session->packet_byte_count = context->protocol ? ETHERNET_PACKET_BYTE_COUNT : MINIMUM_PACKET_BYTE_COUNT;
    ngtcp2_ccerr_set_application_error(&session->farewell, 0, NULL, 0);
    if (cgrid_quic_attach_tls(session)) return session;
    cgrid_quic_free(session);
    return NULL;
}

cgrid_quic_session *cgrid_quic_connect(const cgrid_quic_context *context, size_t packet_limit, uint64_t now) {
    cgrid_quic_session *session = cgrid_quic_session_create(context, packet_limit, 0, now);
    if (!session) return NULL;
    ngtcp2_settings settings;
    ngtcp2_transport_params parameters;
    cgrid_quic_configure(context, session->packet_limit, now, &settings, &parameters);
    // Nobody listens where this side speaks from, so there is never a token to show.
    cgrid_quic_random(session->reset_key, sizeof session->reset_key, NULL);
    ngtcp2_cid own = {.datalen = CONNECTION_ID_BYTE_COUNT}, other = {.datalen = CONNECTION_ID_BYTE_COUNT};
    cgrid_quic_random(own.data, own.datalen, NULL);
    cgrid_quic_random(other.data, other.datalen, NULL);
    ngtcp2_callbacks callbacks = cgrid_quic_callbacks(0);
    if (ngtcp2_conn_client_new(
            &session->connection, &other, &own, &cgrid_quic_path, NGTCP2_PROTO_VER_V1, &callbacks, &settings,
            &parameters, NULL, session)) {
        cgrid_quic_free(session);
        return NULL;
    }
    ngtcp2_conn_set_tls_native_handle(session->connection, session->tls);
    cgrid_quic_keep_alive(session);
    return session;
}

void cgrid_quic_keep_alive(cgrid_quic_session *session) {
    ngtcp2_conn_set_keep_alive_timeout(session->connection, KEEP_ALIVE_INTERVAL);
}

void cgrid_quic_free(cgrid_quic_session *session) {
    if (!session) return;
    ngtcp2_conn_del(session->connection);
    if (session->tls) gnutls_deinit(session->tls);
    cgrid_quic_output_free(session);
    free(session->input.memory);
    free(session);
}

int cgrid_quic_state(const cgrid_quic_session *session) { return session->state; }

int cgrid_quic_problem(const cgrid_quic_session *session, int *is_verdict_of_peer, const char **text) {
    *is_verdict_of_peer = session->is_verdict_of_peer;
    *text = session->problem_text ? session->problem_text : "";
    return session->problem;
}

// MARK: Failures

void cgrid_quic_fail(cgrid_quic_session *session, int problem, const char *text, uint8_t alert) {
    if (session->state == CGRID_QUIC_FAILED) return;
    session->state = CGRID_QUIC_FAILED;
    session->problem = problem;
    session->problem_text = text;
    ngtcp2_ccerr_set_tls_alert(&session->farewell, alert, NULL, 0);
}

// What the peer says when it ends the connection.
static void hear_farewell(cgrid_quic_session *session) {
    ngtcp2_ccerr reason = cgrid_quic_reason(session->connection);
    // Errors of TLS are those of its alerts (RFC 9001, section 4.8).
    int is_alert = reason.type == NGTCP2_CCERR_TYPE_TRANSPORT && reason.error_code >= 0x100 &&
                   reason.error_code < 0x200;
    if (!is_alert) {
        if (session->state != CGRID_QUIC_FAILED) session->state = CGRID_QUIC_ENDED;
        return;
    }
    session->state = CGRID_QUIC_FAILED;
    session->is_verdict_of_peer = 1;
    session->problem = cgrid_tls_problem_of_alert((int)reason.error_code - 0x100, session->context->secret_count > 0);
    session->problem_text = gnutls_alert_get_strname((gnutls_alert_description_t)(reason.error_code - 0x100));
}

// What a call to the library returned other than success.
static void judge_result(cgrid_quic_session *session, int result) {
    switch (result) {
    case 0: return;
    case NGTCP2_ERR_DRAINING: return hear_farewell(session);
    case NGTCP2_ERR_DROP_CONN:
    case NGTCP2_ERR_IDLE_CLOSE:
    case NGTCP2_ERR_HANDSHAKE_TIMEOUT:
    case NGTCP2_ERR_CLOSING:
        if (session->state != CGRID_QUIC_FAILED) session->state = CGRID_QUIC_ENDED;
        return;
    case NGTCP2_ERR_CALLBACK_FAILURE:
        cgrid_quic_fail(session, CGRID_TLS_OTHER, ngtcp2_strerror(result), 80);
        if (session->protocol_error) {
            ngtcp2_ccerr_set_application_error(&session->farewell, session->protocol_error, NULL, 0);
        }
        return;
    case NGTCP2_ERR_CRYPTO: {
        uint8_t alert = ngtcp2_conn_get_tls_alert(session->connection);
        int is_secret = session->context->secret_count > 0;
        int problem = is_secret ? CGRID_TLS_OTHER_SECRET : cgrid_tls_problem_of_alert(alert, 0);
        return cgrid_quic_fail(session, problem, gnutls_alert_get_strname(alert), alert);
    }
    default:
        cgrid_quic_fail(session, CGRID_TLS_OTHER, ngtcp2_strerror(result), 0);
        ngtcp2_ccerr_set_liberr(&session->farewell, result, NULL, 0);
    }
}

// MARK: Receiving

void cgrid_quic_receive(cgrid_quic_session *session, const void *datagram, size_t byte_count, uint64_t now) {
    if (session->state == CGRID_QUIC_FAILED || session->state == CGRID_QUIC_ENDED) return;
    // Anybody can send an empty one, which the library takes for a mistake of its caller.
    if (!byte_count) return;
    now = cgrid_quic_steady_time(session, now);
    ngtcp2_pkt_info metadata = {0};
    size_t waiting_count = session->waiting_count;
    judge_result(
        session, ngtcp2_conn_read_pkt(session->connection, &cgrid_quic_path, &metadata, datagram, byte_count, now));
    if (session->waiting_count < waiting_count) cgrid_quic_watch_way(session, 1, now);
}

const void *cgrid_quic_take_input(cgrid_quic_session *session, size_t *byte_count) {
    *byte_count = session->input.count;
    if (!session->input.count) return NULL;
    session->input.count = 0;
    if (session->state == CGRID_QUIC_ESTABLISHED) {
        ngtcp2_conn_extend_max_stream_offset(session->connection, session->stream, *byte_count);
        ngtcp2_conn_extend_max_offset(session->connection, *byte_count);
    }
    return session->input.memory;
}

const void *cgrid_quic_take_datagram(cgrid_quic_session *session, size_t *byte_count) {
    free(session->taken_letter);
    struct letter *letter = session->taken_letter = session->first_incoming;
    *byte_count = 0;
    if (!letter) return NULL;
    session->first_incoming = letter->next;
    if (!letter->next) session->last_incoming = NULL;
    session->incoming_byte_count -= sizeof *letter + letter->count;
    *byte_count = letter->count;
    return letter->memory;
}

// MARK: Time

uint64_t cgrid_quic_deadline(const cgrid_quic_session *session) {
    return ngtcp2_conn_get_expiry(session->connection);
}

void cgrid_quic_wake(cgrid_quic_session *session, uint64_t now) {
    if (session->state == CGRID_QUIC_FAILED || session->state == CGRID_QUIC_ENDED) return;
    now = cgrid_quic_steady_time(session, now);
    judge_result(session, ngtcp2_conn_handle_expiry(session->connection, now));
}
