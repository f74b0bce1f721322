#include <curl/curl.h>

// Swift cannot call functions with a variable number of arguments; these do.

// Connects to the host of an http or https URL, without a proxy and without sending a request.
//
// The paths name files in PEM; empty ones stand for the system's authorities, and for no certificate. `problem` has
// room for CURL_ERROR_SIZE bytes. The connection goes to `route`, as "::HOST:PORT"; the host of the URL is the one
// that the certificate must name.
static inline CURLcode cgrid_curl_connect(
    CURL *transfer, const char *url, const char *route, const char *authorities, const char *certificate,
    const char *key, long seconds, char *problem) {
    struct curl_slist *routes = curl_slist_append(NULL, route);
    if (!routes) return CURLE_OUT_OF_MEMORY;
    curl_easy_setopt(transfer, CURLOPT_CONNECT_TO, routes);
    curl_easy_setopt(transfer, CURLOPT_URL, url);
    curl_easy_setopt(transfer, CURLOPT_CONNECT_ONLY, 1L);
    curl_easy_setopt(transfer, CURLOPT_PROXY, "");
    curl_easy_setopt(transfer, CURLOPT_SSL_ENABLE_ALPN, 0L);
    curl_easy_setopt(transfer, CURLOPT_CONNECTTIMEOUT, seconds);
    curl_easy_setopt(transfer, CURLOPT_NOSIGNAL, 1L);
    if (*authorities) {
        curl_easy_setopt(transfer, CURLOPT_CAINFO, authorities);
        curl_easy_setopt(transfer, CURLOPT_CAPATH, NULL);
    }
    if (*certificate) curl_easy_setopt(transfer, CURLOPT_SSLCERT, certificate);
    if (*key) curl_easy_setopt(transfer, CURLOPT_SSLKEY, key);
    curl_easy_setopt(transfer, CURLOPT_ERRORBUFFER, problem);
    CURLcode result = curl_easy_perform(transfer);
    curl_easy_setopt(transfer, CURLOPT_ERRORBUFFER, NULL);
    curl_easy_setopt(transfer, CURLOPT_CONNECT_TO, NULL);
    curl_slist_free_all(routes);
    return result;
}

// The socket of a connection; -1 when there is none.
static inline int cgrid_curl_socket(CURL *transfer) {
    curl_socket_t descriptor = CURL_SOCKET_BAD;
    curl_easy_getinfo(transfer, CURLINFO_ACTIVESOCKET, &descriptor);
    return descriptor;
}
