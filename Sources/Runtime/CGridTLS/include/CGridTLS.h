// TLS 1.3 between members, by OpenSSL, and without sockets: bytes of the wire go in and out through memory that the
// caller lends for one call.
//
// A shim because much of OpenSSL's interface is macros, which Swift does not import, and because no type of OpenSSL
// should be known outside of this folder.
//
// A context may be shared by threads once it is complete. A session belongs to one thread at a time, and its context
// must outlive it. Texts that are returned live for ever.

#ifndef CGRID_TLS_H
#define CGRID_TLS_H

#include <stddef.h>
#include <stdint.h>

typedef struct cgrid_tls_context cgrid_tls_context;
typedef struct cgrid_tls_session cgrid_tls_session;

// What is wrong with a certificate, a secret or a connection.
enum {
    CGRID_TLS_FINE = 0,
    CGRID_TLS_EXPIRED,
    CGRID_TLS_NOT_YET_VALID,
    CGRID_TLS_UNKNOWN_AUTHORITY,
    CGRID_TLS_WRONG_PURPOSE,
    CGRID_TLS_NO_CERTIFICATE,
    CGRID_TLS_OTHER_SECRET,
    CGRID_TLS_UNENCRYPTED,
    CGRID_TLS_DAMAGED,
    CGRID_TLS_OTHER,
};

// What a peer says is wrong, by the number of its alert (RFC 8446, section 6.2).
int cgrid_tls_problem_of_alert(int alert, int is_secret);

// MARK: Contexts

// Makes a context without credentials; NULL when there is no memory.
//
// After so many records a session takes a new key for what it sends.
cgrid_tls_context *cgrid_tls_context_create(uint64_t record_count_per_key);
void cgrid_tls_context_free(cgrid_tls_context *context);

// Each of these reads a file in PEM, and returns NULL or what is wrong with it.
const char *cgrid_tls_context_read_authorities(cgrid_tls_context *context, const char *path);
const char *cgrid_tls_context_read_certificate(cgrid_tls_context *context, const char *path);
const char *cgrid_tls_context_read_key(cgrid_tls_context *context, const char *path);

// Has sessions speak with peers that prove nothing: those of a server, which only shows its certificate.
void cgrid_tls_context_admit_anybody(cgrid_tls_context *context);

// Has sessions speak what client libraries do: also TLS 1.2, and TLS 1.3 in middlebox compatibility mode (RFC 8446, D.4).
void cgrid_tls_context_serve_clients(cgrid_tls_context *context);

// Judges the context's own certificate as a peer with the same authorities will; returns one of the codes above.
int cgrid_tls_context_judge(const cgrid_tls_context *context, const char **text);

// When the context's own certificate or one of its issuers expires first, in seconds since 1970; -1 when there is none.
int64_t cgrid_tls_context_expiry(const cgrid_tls_context *context);

// Writes the URIs in the context's own certificate as `cgrid_tls_session_names` does.
size_t cgrid_tls_context_names(const cgrid_tls_context *context, char *text, size_t capacity);

// Reads secrets, one in each line; empty lines and those that begin with `#` are skipped.
//
// A peer may know any of them, and this side shows the first. Returns NULL, or what is wrong in `line`, which is 0 when
// the file as a whole is meant.
//
// With secrets there are no certificates: both sides prove that they know the secret, and each connection has fresh
// keys that do not follow from it (RFC 8446, section 2.2, PSK with (EC)DHE).
const char *cgrid_tls_context_read_secrets(cgrid_tls_context *context, const char *path, int *line);

// MARK: Sessions

// Memory that is lent for one call.
typedef struct {
    // What came from the peer, and how much of it was taken.
    const void *input;
    size_t input_count;
    size_t taken_count;
    // Room for what goes to the peer, and how much was written there.
    void *output;
    size_t output_capacity;
    size_t output_count;
} cgrid_tls_wire;

// How a call ended.
enum {
    CGRID_TLS_DONE,
    // There was too little room for output: call again with more, and with the input that was not taken.
    CGRID_TLS_NEEDS_ROOM,
    // The peer says nothing more.
    CGRID_TLS_ENDED,
    // The session is broken; `cgrid_tls_session_problem` says why.
    CGRID_TLS_FAILED,
};

// Makes the session of the side that connected, or of the one that accepted; NULL when there is no memory.
cgrid_tls_session *cgrid_tls_session_create(const cgrid_tls_context *context, int has_accepted);
void cgrid_tls_session_free(cgrid_tls_session *session);

// Whether both sides have proved themselves, as far as this side can know.
int cgrid_tls_session_is_established(const cgrid_tls_session *session);

// Writes the first words of the side that connected.
int cgrid_tls_session_greet(cgrid_tls_session *session, cgrid_tls_wire *wire);

// Takes all input, answers as the protocol demands, and writes what the peer said behind `plaintext`.
//
// `capacity` must exceed the input by a record, which may have been received in part before.
int cgrid_tls_session_open(
    cgrid_tls_session *session, cgrid_tls_wire *wire, void *plaintext, size_t capacity, size_t *plaintext_count);

// Encrypts `plaintext`, which takes `cgrid_tls_sealed_size` bytes of output at most.
int cgrid_tls_session_seal(
    cgrid_tls_session *session, cgrid_tls_wire *wire, const void *plaintext, size_t plaintext_count);
size_t cgrid_tls_sealed_size(size_t plaintext_count);

// Says that nothing more will be said.
int cgrid_tls_session_end(cgrid_tls_session *session, cgrid_tls_wire *wire);

// Why a session failed: a code, whose verdict it was, and OpenSSL's words.
int cgrid_tls_session_problem(const cgrid_tls_session *session, int *is_verdict_of_peer, const char **text);

// Writes the URIs in the peer's certificate, each followed by a line feed, and returns how many bytes that took.
//
// Names that do not fit, or contain anything but printable ASCII, are left out.
size_t cgrid_tls_session_names(const cgrid_tls_session *session, char *text, size_t capacity);

// MARK: For other protocols with the same credentials

// The SHA-256 digest of some bytes.
void cgrid_tls_digest(const void *bytes, size_t byte_count, uint8_t digest[32]);

// What the secret of that number is on the wire: a name in hexadecimal digits, and a key. Returns 0 when there is none.
int cgrid_tls_context_secret(const cgrid_tls_context *context, size_t number, char name[33], uint8_t key[32]);

// Derives what only this node and those with the same credentials can know; it is the same after a restart. Returns 0
// when it cannot.
int cgrid_tls_context_seed(const cgrid_tls_context *context, uint8_t seed[32]);

// Writes the URIs in a certificate in DER as `cgrid_tls_session_names` does.
size_t cgrid_tls_certificate_names(const void *certificate, size_t byte_count, char *text, size_t capacity);

// MARK: Certificates

// What a certificate is to say. Texts are in the form of OpenSSL's configuration files.
typedef struct {
    const char *common_name;
    // For example `URI:gridcache://a/b`, or empty.
    const char *alternative_names;
    // For example `serverAuth,clientAuth`, or empty when it is good for everything.
    const char *purposes;
    int is_authority;
    // Seconds since 1970.
    int64_t valid_from;
    int64_t valid_until;
} cgrid_tls_certificate_request;

// Makes a key and a certificate, signed with the key of an authority or, without one, with its own, and writes both.
//
// All files are in PEM, and only their owner may read those with keys. The files of an authority are never overwritten.
// Returns NULL, or what went wrong.
const char *cgrid_tls_issue(
    const cgrid_tls_certificate_request *request, const char *authority_path, const char *authority_key_path,
    const char *certificate_path, const char *key_path);

// Reads when a certificate ends, as a date such as 2026-01-31, and its URIs as `cgrid_tls_session_names` does.
//
// Returns NULL, or what is wrong with the file.
const char *cgrid_tls_describe(
    const char *path, char *text, size_t capacity, size_t *text_count, char last_day[11]);

#endif
