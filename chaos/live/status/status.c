/* SPDX-License-Identifier: Apache-2.0 */

#include "chaos/live/status/status.h"

#include "chaos/base/text/json_get.h"
#include "chaos/base/text/table_name.h"
#include "conflict/region_id.h"

uint16_t status_region(const json_t *object, const char *field)
{
    return region_id_find(bytes_text(status_text(object, field)));
}

bool status_check_table(const json_t *table)
{
    const char *id = status_text(table, "id");
    return strspn(id, "0123456789abcdef") == STATUS_ID_LEN && id[STATUS_ID_LEN] == 0 &&
           table_name_allowed(status_text(table, "name")) &&
           json_get_whole(table, "partitions") <= STATUS_PARTITIONS_MAX;
}

bool status_read_known(const json_t *log, struct vv *into)
{
    size_t i;
    json_t *known;
    json_array_foreach(json_object_get(log, "known"), i, known)
    {
        uint16_t origin = status_region(known, "region");
        uint64_t epoch = json_get_whole(known, "epoch"), count = json_get_whole(known, "count");
        if (origin == REGION_ID_NONE || epoch > VERSION_EPOCH_MAX || version_epoch(count) != 0 ||
            (count > 0 && !vv_raise(into, origin, version_epoch_base(epoch) + count)))
            return false;
    }
    return true;
}

json_t *status_denied_tables(const json_t *tables)
{
    json_t *names = NULL;
    for (size_t i = 0; i < json_array_size(tables); i++) {
        const json_t *table = json_array_get(tables, i);
        if (!json_get_flag(table, "denied"))
            continue;
        names = names != NULL ? names : json_array();
        json_array_append_new(names, json_string(status_text(table, "name")));
    }
    return names;
}

void status_describe_region(const json_t *response, json_t *region)
{
    json_t *names = status_denied_tables(json_object_get(response, "tables"));
    if (names != NULL)
        json_object_set_new(region, "denied_tables", names);
    (void)json_object_update(json_object_get(region, "store"), json_object_get(response, "store"));
}
