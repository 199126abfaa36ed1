/* SPDX-License-Identifier: Apache-2.0 */
#ifndef NET_TLS_ISSUER_H
#define NET_TLS_ISSUER_H

/* Gives a server more host names than one certificate can hold: Java refuses a handshake message
 * above 32 KiB. The names come in groups. A group gets its own certificate when a client first asks
 * for one of its names (SNI) that the server's certificate lacks. */

#include "net/tls/certificate.h"

enum { ISSUER_GROUPS_MAX = 64 };

struct issuer {
    struct certificate authority;
    uint16_t (*find_group)(const char *host);           /* 0: the name is not ours */
    void (*list_hosts)(uint16_t group, struct buf *to); /* as certificate_issue takes them */
    struct certificate issued[ISSUER_GROUPS_MAX];
};

/* Makes the context's handshakes use the issuer, which must outlive them. */
void issuer_attach(struct issuer *issuer, SSL_CTX *context);
void issuer_deinit(struct issuer *issuer);

#endif
