/* SPDX-License-Identifier: Apache-2.0 */
/* Mutual TLS, and the words for a handshake that has failed; see tls.h. */

#include <openssl/err.h>
#include <openssl/x509v3.h>
#include <stdio.h>

#include "conflict/base/check.h"
#include "net/tls/tls.h"

/* A name must stand in the certificate as it is. */
enum { NAME_FLAGS = X509_CHECK_FLAG_NO_WILDCARDS };

/* ---- Reasons ---- */

static void explain_certificate(long result, const char *name, char *to, size_t size)
{
    switch (result) {
    case X509_V_ERR_CERT_HAS_EXPIRED:
        snprintf(to, size, "certificate has expired, or that of its CA has");
        break;
    case X509_V_ERR_CERT_NOT_YET_VALID:
        snprintf(to, size, "certificate is not valid yet, or that of its CA is not");
        break;
    case X509_V_ERR_HOSTNAME_MISMATCH:
        snprintf(to, size, "certificate does not name %s", name);
        break;
    case X509_V_ERR_INVALID_PURPOSE:
        snprintf(to, size, "certificate is not allowed for both servers and clients");
        break;
    case X509_V_ERR_CERT_SIGNATURE_FAILURE:
    case X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT:
    case X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN:
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT:
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY:
    case X509_V_ERR_UNABLE_TO_VERIFY_LEAF_SIGNATURE:
        snprintf(to, size, "certificate is not signed by the trusted CA");
        break;
    default:
        snprintf(to, size, "certificate is invalid: %s", X509_verify_cert_error_string(result));
    }
}

static const char *protocol_reason(unsigned long error)
{
    switch (ERR_GET_LIB(error) == ERR_LIB_SSL ? ERR_GET_REASON(error) : 0) {
    case SSL_R_PEER_DID_NOT_RETURN_A_CERTIFICATE:
        return "it has shown no certificate";
    case SSL_R_HTTP_REQUEST:
    case SSL_R_WRONG_VERSION_NUMBER:
    case SSL_R_UNKNOWN_PROTOCOL:
        return "it does not speak TLS";
    case SSL_R_UNSUPPORTED_PROTOCOL:
        return "its version of TLS is too old";
    case SSL_R_TLSV1_ALERT_UNKNOWN_CA:
        return "it does not trust the CA of our certificate";
    case SSL_R_SSLV3_ALERT_CERTIFICATE_EXPIRED:
        return "it says that our certificate has expired";
    case SSL_R_SSLV3_ALERT_BAD_CERTIFICATE:
    case SSL_R_SSLV3_ALERT_CERTIFICATE_UNKNOWN:
        return "it has refused our certificate";
    default: {
        const char *reason = ERR_reason_error_string(error);
        return reason ? reason : "it has ended the session";
    }
    }
}

void tls_explain(const struct tls *tls, char ret[TLS_REASON_MAX])
{
    long result = SSL_get_verify_result(tls->ssl);
    if (result == X509_V_OK) {
        snprintf(ret, TLS_REASON_MAX, "%s", protocol_reason(tls->error));
        return;
    }
    const char *name = X509_VERIFY_PARAM_get0_host(SSL_get0_param(tls->ssl), 0);
    int len = snprintf(ret, TLS_REASON_MAX, "its ");
    explain_certificate(result, name, ret + len, TLS_REASON_MAX - (size_t)len);
}

/* ---- Both sides ---- */

/* What a peer in the role of `purpose` would find of our own certificate. */
static long verify_own(SSL_CTX *context, const char *name, int purpose)
{
    STACK_OF(X509) *chain = NULL;
    X509_STORE_CTX *verifier = X509_STORE_CTX_new();
    check(verifier != NULL);
    SSL_CTX_get0_chain_certs(context, &chain);
    check(X509_STORE_CTX_init(verifier, SSL_CTX_get_cert_store(context),
                              SSL_CTX_get0_certificate(context), chain) == 1);
    X509_VERIFY_PARAM *parameters = X509_STORE_CTX_get0_param(verifier);
    X509_VERIFY_PARAM_set_hostflags(parameters, NAME_FLAGS);
    check(X509_VERIFY_PARAM_set1_host(parameters, name, 0) == 1);
    check(X509_STORE_CTX_set_purpose(verifier, purpose) == 1);
    X509_verify_cert(verifier);
    long result = X509_STORE_CTX_get_error(verifier);
    X509_STORE_CTX_free(verifier);
    return result;
}

static bool check_own(SSL_CTX *context, const struct tls_identity *identity, char *error,
                      size_t error_len)
{
    char reason[TLS_REASON_MAX];
    if (SSL_CTX_load_verify_file(context, identity->ca_file) != 1) {
        snprintf(error, error_len, "CA %s: %s", identity->ca_file, tls_file_reason());
        return false;
    }
    long result = verify_own(context, identity->name, X509_PURPOSE_SSL_SERVER);
    if (result == X509_V_OK)
        result = verify_own(context, identity->name, X509_PURPOSE_SSL_CLIENT);
    if (result == X509_V_OK)
        return true;
    explain_certificate(result, identity->name, reason, sizeof(reason));
    snprintf(error, error_len, "%s: the %s", identity->certificate_file, reason);
    return false;
}

SSL_CTX *tls_context_new_mutual(const struct tls_identity *identity, char *error, size_t error_len)
{
    SSL_CTX *context =
        tls_context_new(identity->certificate_file, identity->key_file, error, error_len);
    if (!context || !check_own(context, identity, error, error_len)) {
        ERR_clear_error();
        SSL_CTX_free(context);
        return NULL;
    }
    SSL_CTX_set_min_proto_version(context, TLS1_3_VERSION);
    SSL_CTX_set_verify(context, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, NULL);
    /* No session is resumed, so each connection checks the certificate's dates anew. */
    SSL_CTX_set_num_tickets(context, 0);
    /* Connections are few and busy, so they keep their buffers and read many records at once. */
    SSL_CTX_clear_mode(context, SSL_MODE_RELEASE_BUFFERS);
    SSL_CTX_set_read_ahead(context, 1);
    return context;
}

void tls_init_client(struct tls *tls, SSL_CTX *context, const char *server_name)
{
    static const unsigned char offered[] = "\x02h2";
    tls_init(tls, context);
    SSL_set_connect_state(tls->ssl);
    SSL_set_hostflags(tls->ssl, NAME_FLAGS);
    check(SSL_set1_host(tls->ssl, server_name) == 1);
    check(SSL_set_tlsext_host_name(tls->ssl, (void *)(uintptr_t)server_name) == 1);
    check(SSL_set_alpn_protos(tls->ssl, offered, sizeof(offered) - 1) == 0);
}

bool tls_peer_is(const struct tls *tls, const char *name)
{
    X509 *certificate = SSL_get0_peer_certificate(tls->ssl);
    return certificate && X509_check_host(certificate, name, 0, NAME_FLAGS, NULL) == 1;
}
