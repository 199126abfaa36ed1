/* SPDX-License-Identifier: Apache-2.0 */
#ifndef NET_TLS_ISSUER_H
#define NET_TLS_ISSUER_H

/* Gives a server more host names than one certificate can hold. A name gets a certificate of its
 * own when a client asks for it (SNI), and the server's certificate lacks it. */

#include "net/tls/certificate.h"

enum { ISSUER_KEPT_MAX = 128 }; /* certificates; a further one replaces the oldest */

struct issuer {
    const struct certificate *authority;
    bool (*is_ours)(const char *host); /* NULL: each name is */
    struct {
        char *host;
        struct certificate certificate;
    } kept[ISSUER_KEPT_MAX];
    uint64_t count; /* of all that it has issued */
};

/* Makes the context's handshakes use the issuer, which must outlive them. */
void issuer_attach(struct issuer *issuer, SSL_CTX *context);
void issuer_deinit(struct issuer *issuer);

#endif
