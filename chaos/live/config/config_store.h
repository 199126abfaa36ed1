/* SPDX-License-Identifier: Apache-2.0 */
#ifndef LIVE_CONFIG_CONFIG_STORE_H
#define LIVE_CONFIG_CONFIG_STORE_H

/* Which Regions of a cluster keep their rows in PostgreSQL, and where (docs/postgresql.md).
 * Functions that return false say why in `error`, which never quotes a URL. */

#include <jansson.h>

#include "conflict/base/bytes.h"
#include "conflict/region_id.h"

struct config;

struct config_store { /* owns its texts */
    /* By Region id. The URL at REGION_ID_NONE is for each Region that has none of its own. */
    char *urls[REGION_ID_MAX + 1];
    char *name; /* NULL: the default of tidemark-region */
};

/* Takes URL or REGION=URL. */
bool config_add_store(struct config *config, const char *text, struct buf *error);
/* The values of the option, if there are any, take the place of all URLs of the file. */
bool config_set_stores(struct config *config, const json_t *values, struct buf *error);
bool config_add_store_url(struct config *config, uint16_t region, const char *url,
                          struct buf *error);
/* As config_find_region, for a name that may be a misplaced URL. */
bool config_find_store_region(struct bytes name, uint16_t *ret, struct buf *error);
void config_clear_store_urls(struct config *config);
/* A part of config_check. */
bool config_check_store(const struct config *config, struct buf *error);

/* Of a Region that is no witness. NULL: it uses LevelDB. */
const char *config_store_url(const struct config *config, uint16_t region);

#endif
