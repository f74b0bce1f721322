#include "parts.h"

#include <openssl/err.h>
#include <stdlib.h>
#include <string.h>

// What a record may carry, and how much longer its encrypted form is at most: header, nonce of TLS 1.2 and authentication tag.
#define RECORD_BYTE_COUNT 16384
#define RECORD_OVERHEAD 29
// Room for the announcement of a new key.
#define KEY_UPDATE_BYTE_COUNT 64

struct cgrid_tls_session {
    SSL *ssl;
    const cgrid_tls_context *context;
    // What the caller lends, during a call.
    cgrid_tls_wire *wire;
    uint64_t sealed_record_count;
    int was_established;
    int problem;
    int is_verdict_of_peer;
    const char *problem_text;
};

// MARK: Life

cgrid_tls_session *cgrid_tls_session_create(const cgrid_tls_context *context, int has_accepted) {
    cgrid_tls_session *session = calloc(1, sizeof *session);
    if (!session) return NULL;
    session->context = context;
    session->ssl = SSL_new(context->ssl);
    BIO *wire = session->ssl ? cgrid_tls_wire_bio(context->wire, &session->wire) : NULL;
    if (!wire) {
        cgrid_tls_session_free(session);
        return NULL;
    }
    SSL_set_bio(session->ssl, wire, wire);
    if (has_accepted) {
        SSL_set_accept_state(session->ssl);
    } else {
        SSL_set_connect_state(session->ssl);
    }
    return session;
}

void cgrid_tls_session_free(cgrid_tls_session *session) {
    if (!session) return;
    SSL_free(session->ssl);
    free(session);
}

int cgrid_tls_session_is_established(const cgrid_tls_session *session) {
    if (!SSL_is_init_finished(session->ssl) || session->problem) return 0;
    // OpenSSL has seen to it; a mistake in how it is set up must not open the door.
    if (session->context->secret_count) return SSL_session_reused(session->ssl);
    if (session->context->admits_anybody) return 1;
    return SSL_get0_peer_certificate(session->ssl) && SSL_get_verify_result(session->ssl) == X509_V_OK;
}

// MARK: Problems

int cgrid_tls_problem_of_alert(int alert, int is_secret) {
    switch (alert) {
    case SSL_AD_CERTIFICATE_EXPIRED: return CGRID_TLS_EXPIRED;
    case SSL_AD_UNKNOWN_CA: return CGRID_TLS_UNKNOWN_AUTHORITY;
    case SSL_AD_UNSUPPORTED_CERTIFICATE: return CGRID_TLS_WRONG_PURPOSE;
    case SSL_AD_CERTIFICATE_REQUIRED: return CGRID_TLS_NO_CERTIFICATE;
    case SSL_AD_HANDSHAKE_FAILURE: return is_secret ? CGRID_TLS_OTHER_SECRET : CGRID_TLS_OTHER;
    case SSL_AD_BAD_RECORD_MAC: return CGRID_TLS_DAMAGED;
    default: return CGRID_TLS_OTHER;
    }
}

static int problem_of_reason(int reason, int is_secret, int was_established) {
    switch (reason) {
    case SSL_R_PEER_DID_NOT_RETURN_A_CERTIFICATE: return CGRID_TLS_NO_CERTIFICATE;
    case SSL_R_WRONG_VERSION_NUMBER:
    case SSL_R_HTTP_REQUEST:
    case SSL_R_HTTPS_PROXY_REQUEST: return was_established ? CGRID_TLS_DAMAGED : CGRID_TLS_UNENCRYPTED;
    default:
        if (was_established) return CGRID_TLS_DAMAGED;
        return is_secret ? CGRID_TLS_OTHER_SECRET : CGRID_TLS_OTHER;
    }
}

// Remembers why the session is broken; what is tried afterwards tells no more.
static int fail(cgrid_tls_session *session) {
    if (session->problem) return CGRID_TLS_FAILED;
    int is_secret = session->context->secret_count > 0;
    unsigned long error = ERR_peek_error();
    int reason = ERR_GET_REASON(error);
    long verdict = SSL_get_verify_result(session->ssl);
    session->problem_text = ERR_reason_error_string(error);
    if (ERR_GET_LIB(error) == ERR_LIB_SSL && reason > SSL_AD_REASON_OFFSET) {
        session->is_verdict_of_peer = 1;
        session->problem = cgrid_tls_problem_of_alert(reason - SSL_AD_REASON_OFFSET, is_secret);
    } else if (verdict != X509_V_OK && !is_secret) {
        session->problem = cgrid_tls_problem_of_verdict(verdict);
        session->problem_text = X509_verify_cert_error_string(verdict);
    } else {
        session->problem = problem_of_reason(reason, is_secret, session->was_established);
    }
    if (!session->problem_text) session->problem_text = "unknown error";
    ERR_clear_error();
    return CGRID_TLS_FAILED;
}

int cgrid_tls_session_problem(const cgrid_tls_session *session, int *is_verdict_of_peer, const char **text) {
    *is_verdict_of_peer = session->is_verdict_of_peer;
    *text = session->problem_text ? session->problem_text : "";
    return session->problem;
}

// MARK: Talking

static void borrow(cgrid_tls_session *session, cgrid_tls_wire *wire) {
    session->wire = wire;
    wire->taken_count = 0;
    wire->output_count = 0;
    // Whatever happened on this thread before is not about this session.
    ERR_clear_error();
}

// How a call ended in which OpenSSL returned `result`.
static int outcome(cgrid_tls_session *session, int result) {
    int error = SSL_get_error(session->ssl, result);
    session->wire = NULL;
    // A session that fails forgets it.
    if (cgrid_tls_session_is_established(session)) session->was_established = 1;
    switch (error) {
    case SSL_ERROR_NONE:
    case SSL_ERROR_WANT_READ: return CGRID_TLS_DONE;
    case SSL_ERROR_WANT_WRITE: return CGRID_TLS_NEEDS_ROOM;
    case SSL_ERROR_ZERO_RETURN: return CGRID_TLS_ENDED;
    default: return fail(session);
    }
}

int cgrid_tls_session_greet(cgrid_tls_session *session, cgrid_tls_wire *wire) {
    borrow(session, wire);
    return outcome(session, SSL_do_handshake(session->ssl));
}

int cgrid_tls_session_open(
    cgrid_tls_session *session, cgrid_tls_wire *wire, void *plaintext, size_t capacity, size_t *plaintext_count) {
    borrow(session, wire);
    *plaintext_count = 0;
    int result = 1;
    while (result == 1 && *plaintext_count < capacity) {
        size_t count = 0;
        result = SSL_read_ex(session->ssl, (char *)plaintext + *plaintext_count, capacity - *plaintext_count, &count);
        *plaintext_count += count;
    }
    return outcome(session, result);
}

size_t cgrid_tls_sealed_size(size_t plaintext_count) {
    return plaintext_count + (plaintext_count / RECORD_BYTE_COUNT + 1) * RECORD_OVERHEAD + KEY_UPDATE_BYTE_COUNT;
}

int cgrid_tls_session_seal(
    cgrid_tls_session *session, cgrid_tls_wire *wire, const void *plaintext, size_t plaintext_count) {
    borrow(session, wire);
    // TLS 1.2 cannot change its keys.
    if (session->sealed_record_count >= session->context->record_count_per_key &&
        SSL_version(session->ssl) >= TLS1_3_VERSION) {
        session->sealed_record_count = 0;
        SSL_key_update(session->ssl, SSL_KEY_UPDATE_NOT_REQUESTED);
    }
    session->sealed_record_count += plaintext_count / RECORD_BYTE_COUNT + 1;
    size_t written_count = 0;
    return outcome(session, SSL_write_ex(session->ssl, plaintext, plaintext_count, &written_count));
}

int cgrid_tls_session_end(cgrid_tls_session *session, cgrid_tls_wire *wire) {
    borrow(session, wire);
    // Whoever has not got as far as to speak has nothing to end.
    if (SSL_is_init_finished(session->ssl)) (void)SSL_shutdown(session->ssl);
    session->wire = NULL;
    ERR_clear_error();
    return CGRID_TLS_DONE;
}

size_t cgrid_tls_session_names(const cgrid_tls_session *session, char *text, size_t capacity) {
    return cgrid_tls_names(SSL_get0_peer_certificate(session->ssl), text, capacity);
}
