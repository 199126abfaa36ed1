/* SPDX-License-Identifier: Apache-2.0 */
/* Tells why a peer cannot be reached. On several machines the cause is often a wrong name or a
 * firewall, which nothing else would show. The level is info, because a harness cuts links on
 * purpose and shows warnings. */

#include <stdio.h>

#include "conflict/region_id.h"
#include "region/process/peers/peers_internal.h"

void peers_connect_failed(void *context, const char *reason)
{
    const struct peer *peer = context;
    struct peers *peers = peer->peers;
    char text[512];
    snprintf(text, sizeof(text), "cannot reach %s at %s: %s", region_id_name(peer->region),
             peer->address, reason);
    if (repeats_pass(&peers->absences, text, peers->loop->mono_ns / 1000000u))
        log_line(peers->log, TRACE_INFO, "%s", text);
}
