/* SPDX-License-Identifier: Apache-2.0 */
/* See issuer.h. */

#include "net/tls/issuer.h"

#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include "conflict/base/alloc.h"

static const struct certificate *find_or_issue(struct issuer *issuer, const char *host)
{
    for (size_t i = 0; i < ISSUER_KEPT_MAX && issuer->kept[i].host != NULL; i++)
        if (strcmp(issuer->kept[i].host, host) == 0)
            return &issuer->kept[i].certificate;
    auto oldest = &issuer->kept[issuer->count++ % ISSUER_KEPT_MAX];
    free(oldest->host);
    certificate_deinit(&oldest->certificate);
    oldest->host = xstrdup(host);
    oldest->certificate =
        certificate_issue(issuer->authority, "Tidemark", bytes_make(host, strlen(host) + 1));
    return &oldest->certificate;
}

static int choose_certificate(SSL *ssl, void *context)
{
    struct issuer *issuer = context;
    const char *host = SSL_get_servername(ssl, TLSEXT_NAMETYPE_host_name);
    if (host == NULL || (issuer->is_ours != NULL && !issuer->is_ours(host)) ||
        X509_check_host(SSL_get_certificate(ssl), host, 0, 0, NULL) == 1)
        return 1;
    const struct certificate *issued = find_or_issue(issuer, host);
    return SSL_use_cert_and_key(ssl, issued->x509, issued->key, NULL, 1);
}

void issuer_attach(struct issuer *issuer, SSL_CTX *context)
{
    SSL_CTX_set_cert_cb(context, choose_certificate, issuer);
}

void issuer_deinit(struct issuer *issuer)
{
    for (size_t i = 0; i < ISSUER_KEPT_MAX; i++) {
        free(issuer->kept[i].host);
        certificate_deinit(&issuer->kept[i].certificate);
    }
}
