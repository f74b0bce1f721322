#include <arpa/inet.h>
#include <curl/curl.h>
#include <stdbool.h>
#include <string.h>
#include <strings.h>

#if LIBCURL_VERSION_NUM < 0x075500
#error "GridCacheOperations, GridCacheS3 and the programs need libcurl 7.85 or later"
#endif

// Swift cannot call functions with a variable number of arguments; this does.

// What a server answered.
struct cgrid_curl_answer {
    long status;
    // How many seconds to wait before the next try, if the server says so; else 0.
    curl_off_t retry_after;
    // Why there is none.
    char problem[CURL_ERROR_SIZE];
};

// How long a call may take.
struct cgrid_curl_patience {
    // For the whole call, in milliseconds; 0 for none.
    long timeout;
    // After how many seconds of silence a call without a timeout ends.
    long silence;
};

// How a call reaches its server.
struct cgrid_curl_route {
    // Whether a proxy from the environment is avoided even for another machine.
    bool is_direct;
    // The CA certificates that replace the system's; null for the system's.
    const char *authorities_file;
    // If not null, it installs `authorities` in OpenSSL's context, and libcurl loads no certificates itself.
    curl_ssl_ctx_callback trust;
    void *authorities;
};

// After so long a connection is not used again, so that a change in DNS takes effect.
static const long cgrid_curl_connection_lifetime_in_seconds = 300;

// Whether a URL leads to this machine, which a proxy would take for its own.
static inline int cgrid_curl_is_local(const char *url) {
    CURLU *parts = curl_url();
    char *host = NULL;
    int is_local = 0;
    if (parts && !curl_url_set(parts, CURLUPART_URL, url, CURLU_GUESS_SCHEME) &&
        !curl_url_get(parts, CURLUPART_HOST, &host, 0)) {
        unsigned char bytes[4];
        if (inet_pton(AF_INET, host, bytes) == 1) {
            is_local = bytes[0] == 127 || !strcmp(host, "0.0.0.0");
        } else {
            is_local = !strcasecmp(host, "localhost") || !strcmp(host, "[::1]") || !strcmp(host, "[::]");
        }
    }
    curl_free(host);
    curl_url_cleanup(parts);
    return is_local;
}

// Sets the route of the next request, and forgets the options of the one before; open connections stay.
static inline void cgrid_curl_prepare(CURL *transfer, struct cgrid_curl_route route) {
    curl_easy_reset(transfer);
    curl_easy_setopt(transfer, CURLOPT_MAXLIFETIME_CONN, cgrid_curl_connection_lifetime_in_seconds);
    if (route.is_direct) curl_easy_setopt(transfer, CURLOPT_PROXY, "");
    if (route.trust) {
        curl_easy_setopt(transfer, CURLOPT_SSL_CTX_FUNCTION, route.trust);
        curl_easy_setopt(transfer, CURLOPT_SSL_CTX_DATA, route.authorities);
    }
    if (route.trust || route.authorities_file) {
        curl_easy_setopt(transfer, CURLOPT_CAINFO, route.trust ? NULL : route.authorities_file);
        curl_easy_setopt(transfer, CURLOPT_CAPATH, (char *)NULL);
    }
}

// Sends a request on a prepared handle and waits for the answer; follows no redirection.
//
// A request with a `body` of no bytes says so; one without a body has a null pointer. `receive` is called with
// `context` as its last argument. A request with a `scope`, such as "aws:amz:us-east-1:s3", gets an AWS Signature
// Version 4.
static inline CURLcode cgrid_curl_exchange(
    CURL *transfer, const char *method, const char *url, struct curl_slist *fields, const void *body, size_t length,
    struct cgrid_curl_patience patience, const char *scope, const char *key_id, const char *secret,
    size_t (*receive)(char *, size_t, size_t, void *), void *context, struct cgrid_curl_answer *answer) {
    if (body) {
        curl_easy_setopt(transfer, CURLOPT_POSTFIELDS, body);
        curl_easy_setopt(transfer, CURLOPT_POSTFIELDSIZE_LARGE, (curl_off_t)length);
    }
    curl_easy_setopt(transfer, CURLOPT_CUSTOMREQUEST, method);
    curl_easy_setopt(transfer, CURLOPT_URL, url);
    // The header may hold a token, which a proxy from the environment must not see.
    if (cgrid_curl_is_local(url)) curl_easy_setopt(transfer, CURLOPT_PROXY, "");
    // A file or a mail is not what an address may stand for.
    curl_easy_setopt(transfer, CURLOPT_PROTOCOLS_STR, "http,https");
    curl_easy_setopt(transfer, CURLOPT_HTTPHEADER, fields);
    curl_easy_setopt(transfer, CURLOPT_TIMEOUT_MS, patience.timeout);
    if (!patience.timeout) {
        curl_easy_setopt(transfer, CURLOPT_CONNECTTIMEOUT, patience.silence);
        curl_easy_setopt(transfer, CURLOPT_LOW_SPEED_LIMIT, 1L);
        curl_easy_setopt(transfer, CURLOPT_LOW_SPEED_TIME, patience.silence);
    }
    if (*scope) {
        curl_easy_setopt(transfer, CURLOPT_AWS_SIGV4, scope);
        curl_easy_setopt(transfer, CURLOPT_USERNAME, key_id);
        curl_easy_setopt(transfer, CURLOPT_PASSWORD, secret);
    }
    curl_easy_setopt(transfer, CURLOPT_NOSIGNAL, 1L);
    curl_easy_setopt(transfer, CURLOPT_ERRORBUFFER, answer->problem);
    curl_easy_setopt(transfer, CURLOPT_WRITEFUNCTION, receive);
    curl_easy_setopt(transfer, CURLOPT_WRITEDATA, context);
    CURLcode result = curl_easy_perform(transfer);
    if (!result) {
        curl_easy_getinfo(transfer, CURLINFO_RESPONSE_CODE, &answer->status);
        curl_easy_getinfo(transfer, CURLINFO_RETRY_AFTER, &answer->retry_after);
    }
    // Closing a connection later may write there.
    curl_easy_setopt(transfer, CURLOPT_ERRORBUFFER, (char *)NULL);
    return result;
}
