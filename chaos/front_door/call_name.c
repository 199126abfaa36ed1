/* SPDX-License-Identifier: Apache-2.0 */
#include "chaos/front_door/call_name.h"

#include "chaos/base/text/json_get.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "region/api/json/json.h"
#include "region/api/shape/stream_names.h"
#include "region/expr/expr_hash.h"
#include "region/item/item_json.h"

/* Programs draw the table's name, and the strings and numbers that they write into a statement. */
static uint64_t hash_statement(uint64_t hash, const char *text, struct bytes table)
{
    bool quoted = false;
    for (const char *at = text; *at != 0; at++) {
        if (!quoted && table.len > 0 && strncmp(at, (const char *)table.at, table.len) == 0)
            at += table.len - 1;
        else if (*at == '\'')
            quoted = !quoted;
        else if (!quoted && strchr("0123456789.-", *at) == NULL)
            hash = hash_on(hash, bytes_make(at, 1));
    }
    return hash;
}

static uint64_t hash_keys(const json_t *owner)
{
    uint64_t hash = hash_on(0, bytes_text(json_get_text_or(owner, "IndexName", "")));
    json_each(key, json_object_get(owner, "KeySchema"))
        hash = hash_on(hash, bytes_text(json_get_text_or(key, "AttributeName", "")));
    return hash;
}

uint32_t call_name_schema(const json_t *body)
{
    uint64_t hash = hash_keys(body);
    json_each(index, json_object_get(body, "GlobalSecondaryIndexes"))
        hash += hash_keys(index);
    json_each(index, json_object_get(body, "LocalSecondaryIndexes"))
        hash += hash_keys(index);
    return (uint32_t)hash;
}

uint64_t call_name_shape(const struct body_target *target, const char *table)
{
    static const char *const members[] = {"IndexName", "KeyConditionExpression", "FilterExpression",
                                          "ProjectionExpression", "ConditionExpression"};
    const struct bytes update = bytes_text(json_get_text_or(target->part, "UpdateExpression", ""));
    uint64_t hash = hash_on(target->action, bytes_text(table)), actions;
    for (size_t i = 0; i < array_len(members); i++)
        hash = hash_on(hash, bytes_text(json_get_text_or(target->part, members[i], "")));
    hash = expr_hash_actions(update, &actions) ? hash + actions : hash_on(hash, update);
    return hash_statement(hash, json_get_text_or(target->part, "Statement", ""), target->table);
}

bool call_name_key(json_t *key, struct buf *to)
{
    size_t start = to->len;
    const char *name;
    json_t *value;
    json_object_foreach(key, name, value)
    {
        const json_t *plain = json_object_iter_value(json_object_iter(value));
        if (!json_is_string(plain))
            return false;
        buf_append_u8(to, to->len == start ? '{' : ',');
        json_write_string(to, bytes_text(name));
        buf_append_u8(to, ':');
        if (json_object_get(value, "N") != NULL)
            buf_append_text(to, json_string_value(plain));
        else
            json_write_string(to, bytes_make(json_string_value(plain), json_string_length(plain)));
    }
    if (to->len > start)
        buf_append_u8(to, '}');
    return true;
}

json_t *call_name_key_json(const struct tail_item *item)
{
    struct buf text cleanup(buf_deinit) = {0};
    item_write_json(&text, item->key);
    return json_loadb((const char *)text.at, text.len, JSON_ALLOW_NUL, NULL);
}

void call_name_item(const struct tail_item *item, struct buf *to)
{
    json_t *key cleanup(json_release) = call_name_key_json(item);
    call_name_key(key, to);
}

uint64_t call_name_stream(struct body_targets *targets)
{
    const char *text = json_get_text_or(targets->root, "ShardIterator", "");
    const char *slash = strchr(text, '/'); /* ...:table/NAME/stream/... */
    struct shard_iterator iterator;
    struct bytes arn;
    if (slash == NULL || !iterator_read(bytes_text(text), &arn, &iterator))
        return 0;
    targets->at[0] = (struct body_target){.table = bytes_make(slash + 1, strcspn(slash + 1, "/")),
                                          .part = targets->root};
    targets->count = 1;
    const uint64_t position[] = {iterator.shard.opened_ms, iterator.shard.mark, iterator.next};
    return hash_on(hash_on(0, arn), bytes_make(position, sizeof(position)));
}

uint32_t call_name_item_count(const struct body_targets *targets)
{
    size_t count = 0;
    for (uint32_t i = 0; i < targets->count; i++) {
        const json_t *keys = json_object_get(targets->at[i].part, "Keys");
        count += keys != NULL ? json_array_size(keys) : 1;
    }
    const json_t *actions = json_object_get(targets->root, "TransactItems"); /* with its checks */
    return (uint32_t)(actions != NULL ? json_array_size(actions) : count);
}
