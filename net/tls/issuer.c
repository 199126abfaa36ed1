/* SPDX-License-Identifier: Apache-2.0 */
/* See issuer.h. */

#include "net/tls/issuer.h"

#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include "conflict/base/alloc.h"
#include "conflict/base/check.h"

static int choose_certificate(SSL *ssl, void *context)
{
    struct issuer *issuer = context;
    const char *host = SSL_get_servername(ssl, TLSEXT_NAMETYPE_host_name);
    uint16_t group = host == NULL ? 0 : issuer->find_group(host);
    if (group == 0 || X509_check_host(SSL_get_certificate(ssl), host, 0, 0, NULL) == 1)
        return 1;
    check(group < ISSUER_GROUPS_MAX);
    struct certificate *issued = &issuer->issued[group];
    if (issued->x509 == NULL) {
        struct buf hosts cleanup(buf_deinit) = {0};
        issuer->list_hosts(group, &hosts);
        *issued = certificate_issue(&issuer->authority, "Tidemark", buf_view(&hosts));
    }
    return SSL_use_cert_and_key(ssl, issued->x509, issued->key, NULL, 1);
}

void issuer_attach(struct issuer *issuer, SSL_CTX *context)
{
    SSL_CTX_set_cert_cb(context, choose_certificate, issuer);
}

void issuer_deinit(struct issuer *issuer)
{
    certificate_deinit(&issuer->authority);
    for (size_t i = 0; i < ISSUER_GROUPS_MAX; i++)
        certificate_deinit(&issuer->issued[i]);
}
