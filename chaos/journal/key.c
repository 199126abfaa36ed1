/* SPDX-License-Identifier: Apache-2.0 */
#include "chaos/journal/key.h"

#include "conflict/base/alloc.h"
#include "region/api/json/value_json.h"
#include "region/api/shape/shapes.h"
#include "region/item/item_json.h"

bool journal_key_encode(const json_t *key, struct arena *arena, struct bytes *ret)
{
    if (!json_is_object(key))
        return false;
    json_t *request cleanup(json_release) = json_pack("{s:O}", "Key", key);
    return shape_check_types(&shape_get_item, request, arena) == NULL &&
           item_from_json(arena, key, ret) == NULL;
}

bool journal_key_text(const json_t *key, struct buf *to)
{
    struct arena arena cleanup(arena_deinit) = {0};
    struct bytes item;
    size_t count = json_object_size(key);
    if (count < 1 || count > 2 || !journal_key_encode(key, &arena, &item))
        return false;
    item_write_json(to, item);
    return true;
}
