/* SPDX-License-Identifier: Apache-2.0 */
#ifndef LIVE_STATUS_STATUS_H
#define LIVE_STATUS_STATUS_H

/* Members of a Region's status. One that is absent or of another type reads as 0 or as "". */

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>
#include <string.h>

#include "chaos/base/text/json_get.h"
#include "conflict/version.h"

enum { STATUS_ID_LEN = 32, STATUS_PARTITIONS_MAX = 64 };

/* The id of the Region that the member names, or REGION_ID_NONE. */
uint16_t status_region(const json_t *object, const char *field);
/* Whether a table's id, name and number of partitions are well formed. */
bool status_check_table(const json_t *table);
/* The names of the tables whose replication a resource policy denies in this Region. `tables` is
 * that member of its status. NULL: there is none. */
json_t *status_denied_tables(const json_t *tables);
/* Gives `region` these names as its member `denied_tables`, if there are any. Its member `store`,
 * if it has one, gets what the Region says of its store. */
void status_describe_region(const json_t *response, json_t *region);
/* Raises `into` by one of a table's `logs`. False: it is malformed. */
bool status_read_known(const json_t *log, struct vv *into);

static inline const char *status_text(const json_t *object, const char *field)
{
    const char *value = json_get_text(object, field);
    return value == NULL ? "" : value;
}

/* Whether a restore or an import fills the table. It is CREATING, but is no replica that lags. */
static inline bool status_is_loading(const json_t *table)
{
    return json_get_flag(table, "loading");
}

/* How many groups the Region leads. */
static inline uint32_t status_leads(const json_t *response)
{
    uint32_t count = 0;
    size_t i;
    json_t *group;
    json_array_foreach(json_object_get(response, "groups"), i, group) count +=
        json_get_flag(group, "leads");
    return count;
}

static inline const json_t *status_find_table(const json_t *response, const char *id)
{
    size_t i;
    json_t *table;
    json_array_foreach(json_object_get(response, "tables"), i,
                       table) if (json_has_text(table, "id", id)) return table;
    return NULL;
}

#endif
