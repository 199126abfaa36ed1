/* SPDX-License-Identifier: Apache-2.0 */
#ifndef REGION_POSTGRESQL_CHOICE_H
#define REGION_POSTGRESQL_CHOICE_H

/* Chooses the server among a URL's hosts: the writable one with the highest timeline. Each
 * promotion raises the timeline. An old primary that hung may be back, and is writable too. */

#include "region/process/postgresql/session.h"

struct server_choice {
    PGconn *session; /* NULL: there is no such server now */
    uint32_t host;
    uint32_t timeline; /* 0 if the URL has one host */
    bool refused;      /* no session, and every server that runs has refused ours */
};

/* Asks all hosts at once. `timeline_seen` is that of this Region's last server. Without a session,
 * `reason` gets what each host has said. A pooler and a server that is too old end the process. */
struct server_choice choice_make(const struct session_source *source, uint32_t timeline_seen,
                                 struct buf *reason);

#endif
