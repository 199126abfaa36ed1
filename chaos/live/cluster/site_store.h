/* SPDX-License-Identifier: Apache-2.0 */
#ifndef LIVE_CLUSTER_SITE_STORE_H
#define LIVE_CLUSTER_SITE_STORE_H

/* The harness's side of a Region whose rows are in PostgreSQL. The harness never connects to a
 * server. It passes the URL to tidemark-region. */

#include <jansson.h>

#include "conflict/base/bytes.h"
#include "region/api/harness/store_line.h"

struct site;

enum { SITE_STORE_ARGUMENTS_MAX = 2 };

enum site_action { /* store_action.h */
                   SITE_ACTION_NONE,
                   SITE_ACTION_RESTORE,
                   SITE_ACTION_KEEP,
                   SITE_ACTION_SET_ASIDE,
                   SITE_ACTION_KEEP_LIVE,
                   SITE_ACTION_ERASE,
};

enum keeper_stage { KEEPER_NONE, KEEPER_CONNECTED, KEEPER_FIXED, KEEPER_DONE, KEEPER_FAILED };

struct site_store { /* a reset keeps it */
    /* Code may set this between cluster_init and the site's next start. It takes the place of the
     * configuration's URL. Borrowed; NULL: none. */
    const char *url;
    bool used;               /* this cluster may have changed the rows */
    bool kept;               /* the server has the copy that belongs to the baseline */
    enum site_action action; /* that site->process or the eraser performs */
    struct process *eraser;  /* wipe_api.h; NULL: none runs */
    struct process *keeper;  /* baseline_rows.h; NULL: none runs */
    enum keeper_stage keeper_stage;
    /* What its processes have told (store_line.h). */
    bool rewound;    /* since the Region last began to serve; on either engine */
    bool no_standby; /* at any start */
    bool owned;      /* by the live process that `trouble` names */
    char trouble[STORE_LINE_REASON_MAX + 1]; /* empty: none since it last began to serve */
};

/* NULL: the site uses LevelDB, as every witness does. */
const char *site_store_url(const struct site *site);
/* The options of tidemark-region that name the store; the caller frees them. Returns how many. */
size_t site_store_arguments(const struct site *site, char *ret[SITE_STORE_ARGUMENTS_MAX]);
/* False: the site's directory belongs to the other engine, and `error` says what to do. */
bool site_store_check_directory(const struct site *site, struct buf *error);
/* Appends "PostgreSQL", and the hosts of the site's URL if it names any. */
void site_store_append_name(const struct site *site, struct buf *to);
/* Prints a line if the site is still opening a store in PostgreSQL. */
void site_store_tell_wait(const struct site *site);
/* Takes any line of a process of the site. */
void site_store_take_line(struct site *site, struct bytes line);
/* Call it when all have heard that the Region serves. */
void site_store_note_serving(struct site *site);
/* Adds `store` to a Region of the control API, if its rows are in PostgreSQL. */
void site_store_describe(const struct site *site, json_t *region);

#endif
