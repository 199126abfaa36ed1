/* SPDX-License-Identifier: Apache-2.0 */

#include "region/api/harness/forgotten_json.h"

#include <jansson.h>

static bool read_entry(const char *name, json_t *entry, struct forgotten_list *list)
{
    uint16_t id = region_id_find(bytes_text(name));
    json_int_t number, at_ms;
    int away;
    if (id == REGION_ID_NONE ||
        json_unpack(entry, "{s:I, s:I, s:b}", "generation", &number, "at_ms", &at_ms, "away",
                    &away) != 0 ||
        number < 1 || number > GENERATION_MAX || (uint64_t)at_ms > GENERATION_SINCE_MS_MAX)
        return false;
    list->of[id] = (struct generation){(uint32_t)number, (uint64_t)at_ms};
    list->away |= (uint64_t)(away != 0) << id;
    return true;
}

bool forgotten_json_read(struct bytes text, struct forgotten_list *ret)
{
    if (text.len > FORGOTTEN_FILE_BYTES_MAX)
        return false;
    struct forgotten_list list = {0};
    json_t *entry, *all = json_loadb((const char *)text.at, text.len, JSON_REJECT_DUPLICATES, NULL);
    const char *name;
    bool good = json_is_object(all);
    json_object_foreach(all, name, entry)
    {
        good = good && read_entry(name, entry, &list);
    }
    json_decref(all);
    if (good)
        *ret = list;
    return good;
}

void forgotten_json_write(const struct forgotten_list *list, struct buf *to)
{
    const char *comma = "";
    buf_append_u8(to, '{');
    for (uint16_t id = 1; id <= REGION_ID_MAX; id++) {
        if (list->of[id].number == 0)
            continue;
        buf_printf(to, "%s\"%s\":{\"generation\":%u,\"at_ms\":%llu,\"away\":%s}", comma,
                   region_id_name(id), list->of[id].number,
                   (unsigned long long)list->of[id].since_ms,
                   list->away >> id & 1 ? "true" : "false");
        comma = ",";
    }
    buf_append_text(to, "}\n");
}

void forgotten_explain(uint16_t region, uint64_t since_ms, struct buf *to)
{
    unsigned second = (unsigned)(since_ms / 1000 % 86400);
    buf_printf(to,
               "this store was forgotten at %02u:%02u:%02u UTC; deleted items would come back from "
               "it. `tidemark region restart %s --empty` sets the old data aside and starts anew",
               second / 3600, second / 60 % 60, second % 60, region_id_name(region));
}
