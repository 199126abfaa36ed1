/* SPDX-License-Identifier: Apache-2.0 */
/* Mutual TLS between Regions (--peer-tls). A certificate names a Region, not an address, because
 * peers are reached through proxies and come back at other addresses. The Region that connects
 * checks the name in the handshake. The Region that accepts checks it for each call, against the
 * header in which the caller names itself. */

#include <limits.h>
#include <stdio.h>

#include "conflict/region_id.h"
#include "net/tls/tls.h"
#include "region/process/peers/peers_internal.h"

bool peers_open_tls(struct peers *peers, char *error, size_t error_len)
{
    const char *directory = peers->config->peer_tls;
    char ca[PATH_MAX], certificate[PATH_MAX], key[PATH_MAX];
    if (!directory)
        return true;
    snprintf(ca, sizeof(ca), "%s/" TLS_CA_FILE, directory);
    snprintf(certificate, sizeof(certificate), "%s/" TLS_CERTIFICATE_FILE, directory);
    snprintf(key, sizeof(key), "%s/" TLS_KEY_FILE, directory);
    const struct tls_identity identity = {region_id_name(peers->config->core.region), ca,
                                          certificate, key};
    peers->tls = tls_context_new_mutual(&identity, error, error_len);
    return peers->tls != NULL;
}

SSL_CTX *peers_tls(const struct peers *peers)
{
    return peers->tls;
}

/* A peer that is refused tries again several times a second. */
static void complain(struct peers *peers, const char *text)
{
    if (repeats_pass(&peers->complaints, text, peers->loop->mono_ns / 1000000u))
        log_line(peers->log, TRACE_WARN, "%s", text);
}

void peers_handshake_failed(void *context, const char *reason)
{
    const struct peer *peer = context;
    char text[512];
    snprintf(text, sizeof(text), "no TLS with %s at %s: %s", region_id_name(peer->region),
             peer->address, reason);
    complain(peer->peers, text);
}

bool peers_is_certified(const struct peer *peer, const struct grpc_call *call)
{
    const char *name = region_id_name(peer->region);
    char text[256];
    if (!peer->peers->tls || grpc_call_is_certified(call, name))
        return true;
    snprintf(text, sizeof(text),
             "refused a caller that claims to be %s: its certificate does not "
             "name %s",
             name, name);
    complain(peer->peers, text);
    return false;
}
