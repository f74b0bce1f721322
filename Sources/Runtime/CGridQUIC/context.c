#include "parts.h"

#include "CGridTLS.h"

#include <gnutls/x509.h>
#include <stdlib.h>
#include <string.h>

// What both sides must speak inside of QUIC; another use of the same certificates is told apart by it (RFC 7301).
static const gnutls_datum_t protocol = {(unsigned char *)"gridcache/1", 11};

#define TLS_1_3 "NORMAL:-VERS-ALL:+VERS-TLS1.3:-CIPHER-ALL:+AES-128-GCM:+CHACHA20-POLY1305:%DISABLE_TLS13_COMPAT_MODE"

cgrid_quic_context *cgrid_quic_context_create(const uint8_t seed[32], uint64_t initial_round_trip) {
    cgrid_quic_context *context = calloc(1, sizeof *context);
    if (!context) return NULL;
    memcpy(context->seed, seed, sizeof context->seed);
    context->initial_round_trip = initial_round_trip;
    return context;
}

void cgrid_quic_context_free(cgrid_quic_context *context) {
    if (!context) return;
    if (context->certificates) gnutls_certificate_free_credentials(context->certificates);
    if (context->shown_secret) gnutls_psk_free_client_credentials(context->shown_secret);
    if (context->known_secrets) gnutls_psk_free_server_credentials(context->known_secrets);
    if (context->priorities) gnutls_priority_deinit(context->priorities);
    gnutls_memset(context, 0, sizeof *context);
    free(context);
}

const char *cgrid_quic_context_read(
    cgrid_quic_context *context, const char *certificate, const char *key, const char *authorities) {
    int result = gnutls_certificate_allocate_credentials(&context->certificates);
    if (result >= 0) {
        // It returns how many there are.
        result = gnutls_certificate_set_x509_trust_file(context->certificates, authorities, GNUTLS_X509_FMT_PEM);
        if (!result) result = GNUTLS_E_NO_CERTIFICATE_FOUND;
    }
    if (result >= 0) {
        result = gnutls_certificate_set_x509_key_file2(
            context->certificates, certificate, key, GNUTLS_X509_FMT_PEM, NULL, 0);
    }
    if (result >= 0) result = gnutls_priority_init(&context->priorities, TLS_1_3, NULL);
    return result < 0 ? gnutls_strerror(result) : NULL;
}

const char *cgrid_quic_context_serve(
    cgrid_quic_context *context, const char *certificate, const char *key, const cgrid_quic_protocol *protocol) {
    context->protocol = protocol;
    int result = gnutls_certificate_allocate_credentials(&context->certificates);
    if (result >= 0) {
        result = gnutls_certificate_set_x509_key_file2(
            context->certificates, certificate, key, GNUTLS_X509_FMT_PEM, NULL, 0);
    }
    if (result >= 0) result = gnutls_priority_init(&context->priorities, TLS_1_3, NULL);
    return result < 0 ? gnutls_strerror(result) : NULL;
}

// The side that accepts looks for the secret that it is shown.
static int find_secret(gnutls_session_t tls, const gnutls_datum_t *name, gnutls_datum_t *key) {
    ngtcp2_crypto_conn_ref *reference = gnutls_session_get_ptr(tls);
    const cgrid_quic_context *context = ((cgrid_quic_session *)reference->user_data)->context;
    for (size_t index = 0; index < context->secret_count; index++) {
        const char *known = context->secrets[index].name;
        if (name->size != strlen(known) || memcmp(name->data, known, name->size)) continue;
        key->data = gnutls_malloc(sizeof context->secrets[index].key);
        if (!key->data) return -1;
        key->size = sizeof context->secrets[index].key;
        memcpy(key->data, context->secrets[index].key, key->size);
        return 0;
    }
    return -1;
}

int cgrid_quic_context_add_secret(cgrid_quic_context *context, const char *name, const uint8_t key[32]) {
    if (context->secret_count == MAXIMUM_SECRET_COUNT || strlen(name) >= sizeof context->secrets[0].name) return 0;
    strcpy(context->secrets[context->secret_count].name, name);
    memcpy(context->secrets[context->secret_count].key, key, sizeof context->secrets[0].key);
    if (context->secret_count++) return 1;
    const gnutls_datum_t shown = {(unsigned char *)key, 32};
    if (gnutls_psk_allocate_client_credentials(&context->shown_secret) ||
        gnutls_psk_set_client_credentials(context->shown_secret, name, &shown, GNUTLS_PSK_KEY_RAW) ||
        gnutls_psk_allocate_server_credentials(&context->known_secrets) ||
        gnutls_priority_init(&context->priorities, TLS_1_3 ":-KX-ALL:+ECDHE-PSK:+DHE-PSK", NULL)) {
        return 0;
    }
    gnutls_psk_set_server_credentials_function2(context->known_secrets, find_secret);
    return 1;
}

// What is wrong with a certificate, and the alert that tells its owner (RFC 8446, section 6.2).
static int problem_of_status(unsigned status, const char **text, uint8_t *alert) {
    static const struct {
        unsigned status;
        int problem;
        const char *text;
        uint8_t alert;
    } known[] = {
        {GNUTLS_CERT_SIGNER_NOT_FOUND, CGRID_TLS_UNKNOWN_AUTHORITY, "not signed by a trusted CA", 48},
        {GNUTLS_CERT_SIGNATURE_FAILURE, CGRID_TLS_UNKNOWN_AUTHORITY, "not signed by a trusted CA", 48},
        {GNUTLS_CERT_EXPIRED, CGRID_TLS_EXPIRED, "certificate has expired", 45},
        {GNUTLS_CERT_NOT_ACTIVATED, CGRID_TLS_NOT_YET_VALID, "certificate is not yet valid", 42},
        {GNUTLS_CERT_PURPOSE_MISMATCH, CGRID_TLS_WRONG_PURPOSE, "unsuitable certificate purpose", 43},
    };
    for (size_t index = 0; index < sizeof known / sizeof *known; index++) {
        if (!(status & known[index].status)) continue;
        *text = known[index].text;
        *alert = known[index].alert;
        return known[index].problem;
    }
    *text = "the certificate is refused";
    *alert = 42;
    return CGRID_TLS_OTHER;
}

// GnuTLS only demands that there is a certificate, and leaves its judgement to this.
static int judge(gnutls_session_t tls) {
    ngtcp2_crypto_conn_ref *reference = gnutls_session_get_ptr(tls);
    cgrid_quic_session *session = reference->user_data;
    const char *purpose = session->has_accepted ? GNUTLS_KP_TLS_WWW_CLIENT : GNUTLS_KP_TLS_WWW_SERVER;
    gnutls_typed_vdata_st demand = {GNUTLS_DT_KEY_PURPOSE_OID, (unsigned char *)purpose, 0};
    unsigned status = 0;
    int result = gnutls_certificate_verify_peers(tls, &demand, 1, &status);
    if (result == GNUTLS_E_SUCCESS && !status) return 0;
    const char *text = NULL;
    uint8_t alert = 0;
    int problem = problem_of_status(status, &text, &alert);
    cgrid_quic_fail(session, problem, text, alert);
    return GNUTLS_E_CERTIFICATE_ERROR;
}

static ngtcp2_conn *connection_of(ngtcp2_crypto_conn_ref *reference) {
    return ((cgrid_quic_session *)reference->user_data)->connection;
}

int cgrid_quic_attach_tls(cgrid_quic_session *session) {
    const cgrid_quic_context *context = session->context;
    unsigned side = session->has_accepted ? GNUTLS_SERVER | GNUTLS_NO_AUTO_SEND_TICKET : GNUTLS_CLIENT;
    if (gnutls_init(&session->tls, side | GNUTLS_NO_END_OF_EARLY_DATA)) return 0;
    gnutls_session_t tls = session->tls;
    session->reference = (ngtcp2_crypto_conn_ref){connection_of, session};
    gnutls_session_set_ptr(tls, &session->reference);
    int result = gnutls_priority_set(tls, context->priorities);
    if (!result) {
        result = session->has_accepted ? ngtcp2_crypto_gnutls_configure_server_session(tls)
                                       : ngtcp2_crypto_gnutls_configure_client_session(tls);
    }
    gnutls_datum_t spoken = protocol;
    if (context->protocol) {
        spoken = (gnutls_datum_t){(unsigned char *)context->protocol->name, (unsigned)strlen(context->protocol->name)};
    }
    if (!result) result = gnutls_alpn_set_protocols(tls, &spoken, 1, GNUTLS_ALPN_MANDATORY);
    if (result) return 0;
    if (context->protocol) return !gnutls_credentials_set(tls, GNUTLS_CRD_CERTIFICATE, context->certificates);
    if (context->secret_count) {
        void *secrets = session->has_accepted ? (void *)context->known_secrets : (void *)context->shown_secret;
        return !gnutls_credentials_set(tls, GNUTLS_CRD_PSK, secrets);
    }
    gnutls_session_set_verify_function(tls, judge);
    if (session->has_accepted) gnutls_certificate_server_set_request(tls, GNUTLS_CERT_REQUIRE);
    return !gnutls_credentials_set(tls, GNUTLS_CRD_CERTIFICATE, context->certificates);
}

const void *cgrid_quic_certificate(const cgrid_quic_session *session, size_t *byte_count) {
    *byte_count = 0;
    if (session->context->secret_count) return NULL;
    unsigned count = 0;
    // One that was refused is nobody's.
    const gnutls_datum_t *chain =
        session->was_established ? gnutls_certificate_get_peers(session->tls, &count) : NULL;
    if (!chain || !count) return "";
    *byte_count = chain->size;
    return chain->data;
}
