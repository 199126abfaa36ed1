/* SPDX-License-Identifier: Apache-2.0 */
#ifndef LIVE_SITE_STORE_H
#define LIVE_SITE_STORE_H

/* The harness's side of a Region whose rows are in PostgreSQL. The harness never connects to a
 * server. It passes the URL to tidemark-region. */

#include "conflict/base/bytes.h"

struct site;

enum { SITE_STORE_ARGUMENTS_MAX = 2 };

struct site_store { /* a reset keeps it */
    /* Code may set this between cluster_init and the site's next start. It takes the place of the
     * configuration's URL. Borrowed; NULL: none. */
    const char *url;
};

/* NULL: the site uses LevelDB, as every witness does. */
const char *site_store_url(const struct site *site);
/* The options of tidemark-region that name the store; the caller frees them. Returns how many. */
size_t site_store_arguments(const struct site *site, char *ret[SITE_STORE_ARGUMENTS_MAX]);
/* False: the site's directory belongs to the other engine, and `error` says what to do. */
bool site_store_check_directory(const struct site *site, struct buf *error);

#endif
