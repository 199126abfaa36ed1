/* SPDX-License-Identifier: Apache-2.0 */
/* Tags of tables: TagResource, UntagResource, ListTagsOfResource, and those that CreateTable gives.
 * Each Region has its own, so a change is not told to any other. They are kept in the order of
 * their keys. */

#include "region/catalog/membership.h"
#include "region/control/control.h"

/* The first tag whose key is not before this one. */
static uint32_t position(const struct tag *tags, uint32_t count, struct bytes key)
{
    uint32_t at = 0;
    while (at < count && bytes_compare(tags[at].key, key) < 0)
        at++;
    return at;
}

static void put(struct tag_set *set, const struct tag *tag)
{
    uint32_t at = position(set->at, set->count, tag->key);
    if (at == set->count || !bytes_equal(set->at[at].key, tag->key)) {
        check(set->count < array_len(set->at));
        memmove(&set->at[at + 1], &set->at[at], sizeof(*tag) * (set->count - at));
        set->count++;
    }
    set->at[at] = *tag;
}

static void take_out(struct tag_set *set, struct bytes key)
{
    uint32_t at = position(set->at, set->count, key);
    if (at == set->count || !bytes_equal(set->at[at].key, key))
        return;
    set->count--;
    memmove(&set->at[at], &set->at[at + 1], sizeof(set->at[at]) * (set->count - at));
}

void tag_set_edit(const struct tag *tags, uint32_t count, const struct op_control *control,
                  bool removes, struct tag_set *ret)
{
    ret->count = 0;
    for (uint32_t i = 0; i < count; i++)
        put(ret, &tags[i]);
    for (uint32_t i = 0; i < control->tag_count; i++) {
        if (removes)
            take_out(ret, control->tags[i].key);
        else
            put(ret, &control->tags[i]);
    }
}

void tags_create(const struct op *op, struct description *d)
{
    struct tag_set set;
    tag_set_edit(NULL, 0, op->control, false, &set);
    if (set.count > 0)
        description_set_tags(d, set.at, set.count);
}

/* While a replica is being created, its Region does not know the table by its ARN yet. */
static struct table_state *find(const struct region *region, struct op *op)
{
    struct table_state *table = catalog_find(region, op->table_name);
    if (table && !table->hidden && table->d.table.status != TABLE_CREATING)
        return table;
    struct bytes resource = op->control->resource;
    op_fail(op, API_RESOURCE_NOT_FOUND, "Requested resource not found: ResourceArn: %.*s not found",
            (int)resource.len, (const char *)resource.at);
    return NULL;
}

static bool edit(struct op *op, struct description *d)
{
    const struct table_lists *lists = d->table.lists;
    struct tag_set set;
    tag_set_edit(lists ? lists->tags : NULL, lists ? lists->tag_count : 0, op->control,
                 op->kind == OP_UNTAG_RESOURCE, &set);
    if (set.count > TAGS_MAX)
        return op_fail(op, API_VALIDATION, "%s", op_too_many_tags);
    description_set_tags(d, set.at, set.count);
    return true;
}

/* TagResource and UntagResource. A change of the table that is under way is waited for. */
bool tags_change(struct region *region, struct op *op, uint64_t token)
{
    struct table_state *table = find(region, op);
    if (!table)
        return false;
    if (table->changing) {
        control_park(table, op, token);
        return true;
    }
    if (table->d.table.status == TABLE_DELETING)
        return op_fail(op, API_RESOURCE_IN_USE,
                       "Attempt to change a resource which is still in use: Table is being "
                       "deleted: %s",
                       table->d.table.name);
    cleanup(description_deinit) struct description next = description_copy(&table->d);
    if (!edit(op, &next) || !settings_check_size(region, op, &table->d, &next))
        return false;
    control_change(region, table, &next, op, token, true);
    return true;
}

bool tags_list(struct region *region, struct op *op, uint64_t token)
{
    (void)token;
    const struct table_state *table = find(region, op);
    if (!table || !table->d.table.lists)
        return false;
    struct table_lists *lists = table->d.table.lists;
    lists_hold(lists, op->arena);
    op->result.tags = lists->tags;
    op->result.tag_count = lists->tag_count;
    return false;
}
