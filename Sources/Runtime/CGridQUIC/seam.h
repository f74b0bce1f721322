// Where versions of ngtcp2 differ: the code speaks to 1.x, and this translates for 0.12, which Debian 12 and Ubuntu 24.04 have.

#ifndef CGRID_QUIC_SEAM_H
#define CGRID_QUIC_SEAM_H

#include <ngtcp2/ngtcp2.h>

#if NGTCP2_VERSION_NUM < 0x000C01
#error "QUIC needs ngtcp2 0.12.1 or later; to build without it, add traits: [] to the dependency on GridCache"
#endif

#if NGTCP2_VERSION_NUM < 0x010000

typedef ngtcp2_connection_close_error ngtcp2_ccerr;
#define NGTCP2_CCERR_TYPE_TRANSPORT NGTCP2_CONNECTION_CLOSE_ERROR_CODE_TYPE_TRANSPORT
#define ngtcp2_ccerr_set_application_error ngtcp2_connection_close_error_set_application_error
#define ngtcp2_ccerr_set_tls_alert ngtcp2_connection_close_error_set_transport_error_tls_alert
#define ngtcp2_ccerr_set_liberr ngtcp2_connection_close_error_set_transport_error_liberr

// Why the peer has ended the connection.
static inline ngtcp2_ccerr cgrid_quic_reason(ngtcp2_conn *connection) {
    ngtcp2_ccerr reason;
    ngtcp2_conn_get_connection_close_error(connection, &reason);
    return reason;
}

// How many bytes are on their way.
static inline uint64_t cgrid_quic_in_flight(ngtcp2_conn *connection) {
    ngtcp2_conn_stat state;
    ngtcp2_conn_get_conn_stat(connection, &state);
    return state.bytes_in_flight;
}

// The token in the first packet of a stranger.
static inline ngtcp2_vec cgrid_quic_token(const ngtcp2_pkt_hd *header) { return header->token; }

// Tells a connection that its first packet proved the peer's address. The library takes any token for such a proof.
static inline void cgrid_quic_take_over_proof(const ngtcp2_pkt_hd *header, ngtcp2_settings *settings) {
    settings->token = header->token;
}

static inline void cgrid_quic_note_original_name(ngtcp2_transport_params *parameters) { (void)parameters; }

static inline int cgrid_quic_shut_reading(ngtcp2_conn *connection, int64_t stream, uint64_t code) {
    return ngtcp2_conn_shutdown_stream_read(connection, stream, code);
}

static inline int cgrid_quic_shut_writing(ngtcp2_conn *connection, int64_t stream, uint64_t code) {
    return ngtcp2_conn_shutdown_stream_write(connection, stream, code);
}

#else

static inline ngtcp2_ccerr cgrid_quic_reason(ngtcp2_conn *connection) { return *ngtcp2_conn_get_ccerr(connection); }

static inline uint64_t cgrid_quic_in_flight(ngtcp2_conn *connection) {
    ngtcp2_conn_info state;
    ngtcp2_conn_get_conn_info(connection, &state);
    return state.bytes_in_flight;
}

static inline ngtcp2_vec cgrid_quic_token(const ngtcp2_pkt_hd *header) {
    return (ngtcp2_vec){(uint8_t *)header->token, header->tokenlen};
}

static inline void cgrid_quic_take_over_proof(const ngtcp2_pkt_hd *header, ngtcp2_settings *settings) {
    settings->token = header->token;
    settings->tokenlen = header->tokenlen;
}

static inline void cgrid_quic_note_original_name(ngtcp2_transport_params *parameters) {
    parameters->original_dcid_present = 1;
}

static inline int cgrid_quic_shut_reading(ngtcp2_conn *connection, int64_t stream, uint64_t code) {
    return ngtcp2_conn_shutdown_stream_read(connection, 0, stream, code);
}

static inline int cgrid_quic_shut_writing(ngtcp2_conn *connection, int64_t stream, uint64_t code) {
    return ngtcp2_conn_shutdown_stream_write(connection, 0, stream, code);
}

#endif

#endif
