#include "parts.h"

#include <errno.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

int cgrid_tls_problem_of_verdict(long verdict) {
    switch (verdict) {
    case X509_V_OK: return CGRID_TLS_FINE;
    case X509_V_ERR_CERT_HAS_EXPIRED: return CGRID_TLS_EXPIRED;
    case X509_V_ERR_CERT_NOT_YET_VALID: return CGRID_TLS_NOT_YET_VALID;
    case X509_V_ERR_INVALID_PURPOSE: return CGRID_TLS_WRONG_PURPOSE;
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT:
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY:
    case X509_V_ERR_UNABLE_TO_VERIFY_LEAF_SIGNATURE:
    case X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT:
    case X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN:
    // An authority of the same name with another key.
    case X509_V_ERR_CERT_SIGNATURE_FAILURE:
        return CGRID_TLS_UNKNOWN_AUTHORITY;
    default: return CGRID_TLS_OTHER;
    }
}

// Whether a URI can stand in a line of its own, and means the same to whoever reads it.
static int is_printable(const ASN1_IA5STRING *uri) {
    const unsigned char *bytes = ASN1_STRING_get0_data(uri);
    for (int index = 0; index < ASN1_STRING_length(uri); index++) {
        if (bytes[index] <= ' ' || bytes[index] > '~') return 0;
    }
    return 1;
}

size_t cgrid_tls_names(X509 *certificate, char *text, size_t capacity) {
    if (!certificate) return 0;
    GENERAL_NAMES *names = X509_get_ext_d2i(certificate, NID_subject_alt_name, NULL, NULL);
    size_t count = 0;
    for (int index = 0; index < sk_GENERAL_NAME_num(names); index++) {
        const GENERAL_NAME *name = sk_GENERAL_NAME_value(names, index);
        if (name->type != GEN_URI) continue;
        const ASN1_IA5STRING *uri = name->d.uniformResourceIdentifier;
        size_t length = (size_t)ASN1_STRING_length(uri);
        if (!is_printable(uri) || length + 1 > capacity - count) continue;
        memcpy(text + count, ASN1_STRING_get0_data(uri), length);
        text[count + length] = '\n';
        count += length + 1;
    }
    GENERAL_NAMES_free(names);
    return count;
}

size_t cgrid_tls_certificate_names(const void *certificate, size_t byte_count, char *text, size_t capacity) {
    const unsigned char *bytes = certificate;
    X509 *parsed = d2i_X509(NULL, &bytes, (long)byte_count);
    size_t count = cgrid_tls_names(parsed, text, capacity);
    X509_free(parsed);
    ERR_clear_error();
    return count;
}

const char *cgrid_tls_describe(
    const char *path, char *text, size_t capacity, size_t *text_count, char last_day[11]) {
    *text_count = 0;
    FILE *file = fopen(path, "re");
    if (!file) return strerror(errno);
    X509 *certificate = PEM_read_X509(file, NULL, NULL, NULL);
    fclose(file);
    ERR_clear_error();
    struct tm end;
    if (!certificate || !ASN1_TIME_to_tm(X509_get0_notAfter(certificate), &end)) {
        X509_free(certificate);
        return "not a PEM certificate";
    }
    *text_count = cgrid_tls_names(certificate, text, capacity);
    X509_free(certificate);
    return strftime(last_day, 11, "%Y-%m-%d", &end) ? NULL : "invalid expiry date";
}
