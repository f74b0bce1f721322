#include "parts.h"

#include <openssl/err.h>
#include <openssl/x509v3.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

// Certificate chains of members are a few kilobytes long; strangers may not send more than this.
#define MAXIMUM_CHAIN_BYTE_COUNT (32 * 1024)

const unsigned char cgrid_tls_session_name[9] = {'g', 'r', 'i', 'd', 'c', 'a', 'c', 'h', 'e'};

// A key that needs a passphrase is refused: nobody is there to type it.
static int give_no_passphrase(char *buffer, int size, int is_writing, void *data) {
    (void)buffer, (void)size, (void)is_writing, (void)data;
    return -1;
}

cgrid_tls_context *cgrid_tls_context_create(uint64_t record_count_per_key) {
    cgrid_tls_context *context = calloc(1, sizeof *context);
    if (!context) return NULL;
    context->record_count_per_key = record_count_per_key;
    context->ssl = SSL_CTX_new(TLS_method());
    context->wire = cgrid_tls_wire_method();
    if (!context->ssl || !context->wire) {
        cgrid_tls_context_free(context);
        return NULL;
    }
    SSL_CTX *ssl = context->ssl;
    SSL_CTX_set_min_proto_version(ssl, TLS1_3_VERSION);
    SSL_CTX_set_max_proto_version(ssl, TLS1_3_VERSION);
    // Each connection proves everything anew, so what was revoked or replaced meanwhile counts.
    SSL_CTX_set_num_tickets(ssl, 0);
    SSL_CTX_set_session_cache_mode(ssl, SSL_SESS_CACHE_OFF);
    // For OpenSSL, a secret is a session that both sides remember, and those need a name.
    SSL_CTX_set_session_id_context(ssl, cgrid_tls_session_name, sizeof cgrid_tls_session_name);
    SSL_CTX_clear_options(ssl, SSL_OP_ENABLE_MIDDLEBOX_COMPAT);
    // Idle connections keep no buffers.
    SSL_CTX_set_mode(ssl, SSL_MODE_RELEASE_BUFFERS | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER);
    SSL_CTX_set_max_cert_list(ssl, MAXIMUM_CHAIN_BYTE_COUNT);
    SSL_CTX_set_verify(ssl, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, NULL);
    // Every listed authority is trusted, also an intermediate one without its root, as GnuTLS has it for QUIC.
    X509_STORE_set_flags(SSL_CTX_get_cert_store(ssl), X509_V_FLAG_PARTIAL_CHAIN);
    SSL_CTX_set_default_passwd_cb(ssl, give_no_passphrase);
    SSL_CTX_set_ciphersuites(ssl, "TLS_AES_128_GCM_SHA256:TLS_CHACHA20_POLY1305_SHA256");
    return context;
}

void cgrid_tls_context_free(cgrid_tls_context *context) {
    if (!context) return;
    SSL_CTX_free(context->ssl);
    BIO_meth_free(context->wire);
    OPENSSL_cleanse(context, sizeof *context);
    free(context);
}

// NULL, or the words of the first error.
static const char *outcome(int is_fine) {
    const char *text = NULL;
    if (!is_fine) {
        unsigned long error = ERR_peek_error();
        text = ERR_SYSTEM_ERROR(error) ? strerror(ERR_GET_REASON(error)) : ERR_reason_error_string(error);
        if (!text) text = "unknown error";
    }
    ERR_clear_error();
    return text;
}

const char *cgrid_tls_context_read_authorities(cgrid_tls_context *context, const char *path) {
    ERR_clear_error();
    return outcome(SSL_CTX_load_verify_file(context->ssl, path) == 1);
}

const char *cgrid_tls_context_read_certificate(cgrid_tls_context *context, const char *path) {
    ERR_clear_error();
    return outcome(SSL_CTX_use_certificate_chain_file(context->ssl, path) == 1);
}

const char *cgrid_tls_context_read_key(cgrid_tls_context *context, const char *path) {
    ERR_clear_error();
    return outcome(
        SSL_CTX_use_PrivateKey_file(context->ssl, path, SSL_FILETYPE_PEM) == 1 &&
        SSL_CTX_check_private_key(context->ssl) == 1);
}

void cgrid_tls_context_admit_anybody(cgrid_tls_context *context) {
    context->admits_anybody = 1;
    SSL_CTX_set_verify(context->ssl, SSL_VERIFY_NONE, NULL);
}

void cgrid_tls_context_serve_clients(cgrid_tls_context *context) {
    SSL_CTX *ssl = context->ssl;
    SSL_CTX_set_min_proto_version(ssl, TLS1_2_VERSION);
    SSL_CTX_set_options(ssl, SSL_OP_ENABLE_MIDDLEBOX_COMPAT | SSL_OP_NO_RENEGOTIATION | SSL_OP_NO_TICKET);
    // Forward secrecy and authenticated encryption only, as in TLS 1.3.
    SSL_CTX_set_cipher_list(ssl, "ECDHE+AESGCM:ECDHE+CHACHA20");
}

// What a peer finds out about the certificate that checks it for `purpose`.
static long verdict(const cgrid_tls_context *context, int purpose) {
    STACK_OF(X509) *chain = NULL;
    SSL_CTX_get0_chain_certs(context->ssl, &chain);
    X509_STORE_CTX *check = X509_STORE_CTX_new();
    long verdict = X509_V_ERR_OUT_OF_MEM;
    if (check && X509_STORE_CTX_init(
            check, SSL_CTX_get_cert_store(context->ssl), SSL_CTX_get0_certificate(context->ssl), chain)) {
        X509_STORE_CTX_set_purpose(check, purpose);
        verdict = X509_verify_cert(check) == 1 ? X509_V_OK : X509_STORE_CTX_get_error(check);
    }
    X509_STORE_CTX_free(check);
    ERR_clear_error();
    return verdict;
}

int cgrid_tls_context_judge(const cgrid_tls_context *context, const char **text) {
    // A member connects and is connected to.
    long found = verdict(context, X509_PURPOSE_SSL_SERVER);
    if (found == X509_V_OK) found = verdict(context, X509_PURPOSE_SSL_CLIENT);
    *text = X509_verify_cert_error_string(found);
    return cgrid_tls_problem_of_verdict(found);
}

static int64_t expiry_of(const X509 *certificate) {
    struct tm end;
    return ASN1_TIME_to_tm(X509_get0_notAfter(certificate), &end) ? (int64_t)timegm(&end) : INT64_MAX;
}

int64_t cgrid_tls_context_expiry(const cgrid_tls_context *context) {
    X509 *own = SSL_CTX_get0_certificate(context->ssl);
    if (!own) return -1;
    STACK_OF(X509) *issuers = NULL;
    SSL_CTX_get0_chain_certs(context->ssl, &issuers);
    // The file of the authorities may hold others, whose expiry does not matter.
    X509_STORE_CTX *check = X509_STORE_CTX_new();
    if (check && X509_STORE_CTX_init(check, SSL_CTX_get_cert_store(context->ssl), own, issuers)) {
        X509_STORE_CTX_set_flags(check, X509_V_FLAG_NO_CHECK_TIME);
        if (X509_verify_cert(check) == 1) issuers = X509_STORE_CTX_get0_chain(check);
    }
    int64_t first = expiry_of(own);
    for (int index = 0; index < sk_X509_num(issuers); index++) {
        int64_t expiry = expiry_of(sk_X509_value(issuers, index));
        if (expiry < first) first = expiry;
    }
    X509_STORE_CTX_free(check);
    ERR_clear_error();
    return first < 0 ? 0 : first;
}

size_t cgrid_tls_context_names(const cgrid_tls_context *context, char *text, size_t capacity) {
    return cgrid_tls_names(SSL_CTX_get0_certificate(context->ssl), text, capacity);
}
