#include "parts.h"

#include <errno.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <stdio.h>
#include <string.h>

// What somebody overhears lets him try out secrets, so nobody must be able to guess one.
#define MINIMUM_SECRET_BYTE_COUNT 32

// What follows from a secret for one use of it, and tells nothing about it or about other uses.
static int derive(const void *secret, size_t byte_count, const char *use, unsigned char *result, size_t result_count) {
    unsigned char digest[EVP_MAX_MD_SIZE];
    unsigned int digest_count = 0;
    if (!HMAC(EVP_sha256(), secret, (int)byte_count, (const unsigned char *)use, strlen(use), digest, &digest_count))
        return 0;
    memcpy(result, digest, result_count);
    OPENSSL_cleanse(digest, sizeof digest);
    return 1;
}

void cgrid_tls_digest(const void *bytes, size_t byte_count, uint8_t digest[32]) {
    EVP_Digest(bytes, byte_count, digest, NULL, EVP_sha256(), NULL);
}

// The TLS session of a secret, or NULL.
static SSL_SESSION *session_of(SSL *ssl, const struct derived_secret *secret) {
    static const unsigned char aes_128_gcm_sha256[] = {0x13, 0x01};
    SSL_SESSION *session = SSL_SESSION_new();
    if (session && SSL_SESSION_set1_master_key(session, secret->key, sizeof secret->key) &&
        SSL_SESSION_set_cipher(session, SSL_CIPHER_find(ssl, aes_128_gcm_sha256)) &&
        SSL_SESSION_set_protocol_version(session, TLS1_3_VERSION) &&
        SSL_SESSION_set1_id_context(session, cgrid_tls_session_name, sizeof cgrid_tls_session_name)) {
        return session;
    }
    SSL_SESSION_free(session);
    return NULL;
}

// The side that connects shows the first secret.
static int show_secret(
    SSL *ssl, const EVP_MD *digest, const unsigned char **name, size_t *name_count, SSL_SESSION **session) {
    (void)digest; // All cipher suites of the context have the same one.
    const cgrid_tls_context *context = SSL_CTX_get_app_data(SSL_get_SSL_CTX(ssl));
    *session = session_of(ssl, &context->secrets[0]);
    if (!*session) return 0;
    *name = context->secrets[0].name;
    *name_count = sizeof context->secrets[0].name;
    return 1;
}

// The side that accepts looks for the secret that it is shown.
static int find_secret(SSL *ssl, const unsigned char *name, size_t name_count, SSL_SESSION **session) {
    const cgrid_tls_context *context = SSL_CTX_get_app_data(SSL_get_SSL_CTX(ssl));
    *session = NULL;
    for (size_t index = 0; index < context->secret_count; index++) {
        const struct derived_secret *secret = &context->secrets[index];
        if (name_count != sizeof secret->name || memcmp(name, secret->name, name_count)) continue;
        *session = session_of(ssl, secret);
        return *session != NULL;
    }
    // Without a secret and without a certificate the handshake cannot go on.
    return 1;
}

static int add_secret(cgrid_tls_context *context, const char *secret, size_t byte_count) {
    struct derived_secret *derived = &context->secrets[context->secret_count];
    context->secret_count++;
    return derive(secret, byte_count, "gridcache 1 name", derived->name, sizeof derived->name) &&
           derive(secret, byte_count, "gridcache 1 key", derived->key, sizeof derived->key);
}

// Adds what stands in a line; returns NULL, or what is wrong with it.
static const char *read_line(cgrid_tls_context *context, const char *line) {
    line += strspn(line, " \t\r\n");
    size_t count = strcspn(line, " \t\r\n");
    if (!count || *line == '#') return NULL;
    if (line[count + strspn(line + count, " \t\r\n")]) return "a secret must not contain spaces";
    if (count < MINIMUM_SECRET_BYTE_COUNT) return "a secret must have at least 32 characters";
    if (context->secret_count == MAXIMUM_SECRET_COUNT) return "at most 16 secrets are allowed";
    return add_secret(context, line, count) ? NULL : "the secret cannot be used";
}

const char *cgrid_tls_context_read_secrets(cgrid_tls_context *context, const char *path, int *line) {
    *line = 0;
    FILE *file = fopen(path, "re");
    if (!file) return strerror(errno);
    const char *problem = NULL;
    char text[4096];
    while (!problem && fgets(text, sizeof text, file)) {
        ++*line;
        int is_cut = strlen(text) == sizeof text - 1 && text[sizeof text - 2] != '\n';
        problem = is_cut ? "the line is too long" : read_line(context, text);
    }
    OPENSSL_cleanse(text, sizeof text);
    int is_broken = ferror(file);
    fclose(file);
    if (problem) return problem;
    *line = 0;
    if (is_broken) return "reading the file failed";
    if (!context->secret_count) return "the file contains no secret";
    SSL_CTX_set_app_data(context->ssl, context);
    SSL_CTX_set_psk_use_session_callback(context->ssl, show_secret);
    SSL_CTX_set_psk_find_session_callback(context->ssl, find_secret);
    return NULL;
}

int cgrid_tls_context_secret(const cgrid_tls_context *context, size_t number, char name[33], uint8_t key[32]) {
    if (number >= context->secret_count) return 0;
    const struct derived_secret *secret = &context->secrets[number];
    for (size_t index = 0; index < sizeof secret->name; index++) {
        snprintf(name + 2 * index, 3, "%02x", secret->name[index]);
    }
    memcpy(key, secret->key, sizeof secret->key);
    return 1;
}

int cgrid_tls_context_seed(const cgrid_tls_context *context, uint8_t seed[32]) {
    if (context->secret_count) {
        const struct derived_secret *secret = &context->secrets[0];
        return derive(secret->key, sizeof secret->key, "gridcache 1 seed", seed, 32);
    }
    unsigned char *key = NULL;
    int count = i2d_PrivateKey(SSL_CTX_get0_privatekey(context->ssl), &key);
    int is_derived = count > 0 && derive(key, (size_t)count, "gridcache 1 seed", seed, 32);
    OPENSSL_clear_free(key, count > 0 ? (size_t)count : 0);
    return is_derived;
}
