#include "parts.h"

#include <gnutls/crypto.h>
#include <string.h>

// How long a stranger may take to answer the letter that proves his address.
#define RETRY_TIMEOUT (10 * NGTCP2_SECONDS)
// Shorter datagrams open no connection (RFC 9000, section 14.1), and get no answer that is longer than they are.
#define MINIMUM_FIRST_BYTE_COUNT 1200
// The bit of the first byte that tells packets of a handshake from later ones (RFC 8999, section 5).
#define LONG_HEADER 0x80

// Says which versions there are.
static size_t offer_versions(const ngtcp2_version_cid *names, uint8_t *reply) {
    const uint32_t versions[] = {NGTCP2_PROTO_VER_V1};
    uint8_t random = 0;
    cgrid_quic_random(&random, 1, NULL);
    ngtcp2_ssize count = ngtcp2_pkt_write_version_negotiation(
        reply, MINIMUM_FIRST_BYTE_COUNT, random, names->scid, names->scidlen, names->dcid, names->dcidlen, versions, 1);
    return count > 0 ? (size_t)count : 0;
}

int cgrid_quic_derive_reset_key(
    const cgrid_quic_context *context, const void *ends, size_t ends_byte_count, uint8_t key[RESET_KEY_BYTE_COUNT]) {
    return gnutls_hmac_fast(GNUTLS_MAC_SHA256, context->seed, sizeof context->seed, ends, ends_byte_count, key);
}

// Tells a peer of a former life that its connection is gone (RFC 9000, section 10.3).
static size_t deny_connection(
    const cgrid_quic_context *context, const ngtcp2_version_cid *names, size_t byte_count, const void *ends,
    size_t ends_byte_count, uint8_t *reply) {
    uint8_t key[RESET_KEY_BYTE_COUNT], token[NGTCP2_STATELESS_RESET_TOKENLEN], random[64];
    // Shorter than what caused it, so that two such nodes do not answer each other for ever.
    size_t random_count = byte_count - 1 - sizeof token;
    if (random_count > sizeof random) random_count = sizeof random;
    cgrid_quic_random(random, random_count, NULL);
    ngtcp2_cid name;
    ngtcp2_cid_init(&name, names->dcid, names->dcidlen);
    if (cgrid_quic_derive_reset_key(context, ends, ends_byte_count, key) ||
        ngtcp2_crypto_generate_stateless_reset_token(token, key, sizeof key, &name)) {
        return 0;
    }
    ngtcp2_ssize count =
        ngtcp2_pkt_write_stateless_reset(reply, MINIMUM_FIRST_BYTE_COUNT, token, random, random_count);
    return count > 0 ? (size_t)count : 0;
}

// Asks a stranger to repeat his first packet together with a token, which only reaches him if his address is his own.
static size_t ask_again(
    const cgrid_quic_context *context, const ngtcp2_pkt_hd *header, const void *remote,
    size_t remote_byte_count, uint64_t now, uint8_t *reply) {
    ngtcp2_cid name = {.datalen = CONNECTION_ID_BYTE_COUNT};
    cgrid_quic_random(name.data, name.datalen, NULL);
    uint8_t token[NGTCP2_CRYPTO_MAX_RETRY_TOKENLEN];
    ngtcp2_ssize token_count = ngtcp2_crypto_generate_retry_token(
        token, context->seed, sizeof context->seed, header->version, remote, (ngtcp2_socklen)remote_byte_count, &name, &header->dcid, now);
    if (token_count < 0) return 0;
    ngtcp2_ssize count = ngtcp2_crypto_write_retry(
        reply, MINIMUM_FIRST_BYTE_COUNT, header->version, &header->scid, &name, &header->dcid, token, (size_t)token_count);
    return count > 0 ? (size_t)count : 0;
}

// Makes the session of a stranger; `first_name` is what he called this side first, before he was asked again.
static cgrid_quic_session *accept_stranger(
    const cgrid_quic_context *context, const ngtcp2_pkt_hd *header, const ngtcp2_cid *first_name, const void *ends,
    size_t ends_byte_count, size_t packet_limit, uint64_t now) {
    cgrid_quic_session *session = cgrid_quic_session_create(context, packet_limit, 1, now);
    if (!session) return NULL;
    ngtcp2_settings settings;
    ngtcp2_transport_params parameters;
    cgrid_quic_configure(context, session->packet_limit, now, &settings, &parameters);
    cgrid_quic_note_original_name(&parameters);
    parameters.original_dcid = first_name ? *first_name : header->dcid;
    if (first_name) {
        cgrid_quic_take_over_proof(header, &settings);
        parameters.retry_scid = header->dcid;
        parameters.retry_scid_present = 1;
    }
    ngtcp2_cid own = {.datalen = CONNECTION_ID_BYTE_COUNT};
    cgrid_quic_random(own.data, own.datalen, NULL);
    parameters.stateless_reset_token_present = 1;
    ngtcp2_callbacks callbacks = cgrid_quic_callbacks(1);
    if (context->protocol) cgrid_quic_add_protocol_callbacks(&callbacks);
    if (cgrid_quic_derive_reset_key(context, ends, ends_byte_count, session->reset_key) ||
        ngtcp2_crypto_generate_stateless_reset_token(
            parameters.stateless_reset_token, session->reset_key, sizeof session->reset_key, &own) ||
        ngtcp2_conn_server_new(
            &session->connection, &header->scid, &own, &cgrid_quic_path, header->version, &callbacks, &settings,
            &parameters, NULL, session)) {
        cgrid_quic_free(session);
        return NULL;
    }
    ngtcp2_conn_set_tls_native_handle(session->connection, session->tls);
    return session;
}

int cgrid_quic_consider(
    const cgrid_quic_context *context, const void *datagram, size_t byte_count, const void *remote,
    size_t remote_byte_count, const void *ends, size_t ends_byte_count, int must_prove_address, size_t packet_limit, uint64_t now,
    uint8_t reply[1200], size_t *reply_byte_count, cgrid_quic_session **accepted) {
    *reply_byte_count = 0;
    // The library ends the process for an empty one.
    if (!byte_count) return CGRID_QUIC_IGNORE;
    ngtcp2_version_cid names;
    int result = ngtcp2_pkt_decode_version_cid(&names, datagram, byte_count, CONNECTION_ID_BYTE_COUNT);
    int is_long_enough = byte_count >= MINIMUM_FIRST_BYTE_COUNT;
    if (result == NGTCP2_ERR_VERSION_NEGOTIATION) {
        if (is_long_enough) *reply_byte_count = offer_versions(&names, reply);
    } else if (!result && !names.version) {
        // An offer of versions has none either. Nobody here asked for one, and the names in it may be of any length.
        if (*(const uint8_t *)datagram & LONG_HEADER) return CGRID_QUIC_IGNORE;
        size_t least = 1 + NGTCP2_MIN_STATELESS_RESET_RANDLEN + NGTCP2_STATELESS_RESET_TOKENLEN;
        if (byte_count >= least) {
            *reply_byte_count = deny_connection(
                context, &names, byte_count, ends, ends_byte_count, reply);
        }
    } else if (!result && is_long_enough) {
        ngtcp2_pkt_hd header;
        result = ngtcp2_accept(&header, datagram, byte_count);
        if (result && result != NGTCP2_ERR_RETRY) return CGRID_QUIC_IGNORE;
        ngtcp2_cid first_name;
        ngtcp2_vec token = cgrid_quic_token(&header);
        int has_proved_address =
            token.len && !ngtcp2_crypto_verify_retry_token(
                             &first_name, token.base, token.len, context->seed, sizeof context->seed, header.version,
                             remote, (ngtcp2_socklen)remote_byte_count, &header.dcid, RETRY_TIMEOUT, now);
        if (has_proved_address || !must_prove_address) {
            *accepted = accept_stranger(
                context, &header, has_proved_address ? &first_name : NULL, ends, ends_byte_count, packet_limit, now);
            return *accepted ? CGRID_QUIC_ACCEPT : CGRID_QUIC_IGNORE;
        }
        *reply_byte_count = ask_again(context, &header, remote, remote_byte_count, now, reply);
    }
    return *reply_byte_count ? CGRID_QUIC_REPLY : CGRID_QUIC_IGNORE;
}
