// What the files of this folder share.

#ifndef CGRID_TLS_PARTS_H
#define CGRID_TLS_PARTS_H

#if defined(__has_include)
#if !__has_include(<openssl/ssl.h>)
#error "the headers of OpenSSL are missing: run .ci/setup, or install the Debian package libssl-dev"
#endif
#endif

#include "CGridTLS.h"

#include <openssl/ssl.h>

#if OPENSSL_VERSION_NUMBER < 0x30000000L
#error "GridCache needs OpenSSL 3.0 or later"
#endif

// As many as a rotation needs, and a few more.
#define MAXIMUM_SECRET_COUNT 16

// What a secret is on the wire: a name that tells nothing about it, and a key that is used for nothing else.
struct derived_secret {
    unsigned char name[16];
    unsigned char key[32];
};

struct cgrid_tls_context {
    SSL_CTX *ssl;
    BIO_METHOD *wire;
    uint64_t record_count_per_key;
    struct derived_secret secrets[MAXIMUM_SECRET_COUNT];
    size_t secret_count;
    int admits_anybody;
};

// The name under which OpenSSL lets a secret be used.
extern const unsigned char cgrid_tls_session_name[9];

// What OpenSSL reads from and writes to: the memory that is lent at the moment. NULL when there is none left.
BIO_METHOD *cgrid_tls_wire_method(void);
BIO *cgrid_tls_wire_bio(const BIO_METHOD *method, cgrid_tls_wire **lent);

// One of the codes of the header for a verdict of OpenSSL on a certificate.
int cgrid_tls_problem_of_verdict(long verdict);

// The URIs in a certificate; see cgrid_tls_session_names.
size_t cgrid_tls_names(X509 *certificate, char *text, size_t capacity);

#endif
