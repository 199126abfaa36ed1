/* SPDX-License-Identifier: Apache-2.0 */

#include "chaos/tables/access/catalog.h"

#include <ctype.h>
#include <strings.h>

#include "chaos/base/text/json_get.h"
#include "chaos/scenario/fields.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "region/api/json/json.h"

/* The targets with this index and these attributes. NULL stands for any. */
struct group {
    const char *index, *first, *second;
};

static const char *const lists[] = {"partition", "sort", "filters", "numbers"};

bool catalog_is_local(const json_t *target)
{
    const char *type = json_get_text(target, "type");
    return type && strcmp(type, "local") == 0;
}

/* ---- Keys of the hash tables ---- */

static void append_name(const char *name, struct buf *to)
{
    buf_append_u8(to, name ? '+' : '-');
    for (; name && *name != 0; name++)
        buf_append_u8(to, (uint8_t)tolower((unsigned char)*name));
    buf_append_u8(to, 0);
}

static void append_group(struct group group, struct buf *to)
{
    bool swapped = group.second && strcasecmp(group.first, group.second) > 0;
    append_name(group.index, to);
    append_name(swapped ? group.second : group.first, to);
    append_name(swapped ? group.first : group.second, to);
}

/* All that decides how the target fits a row which has only the group's attributes. Two attributes
 * may come with a third, so they keep all names. */
static void append_shape(const json_t *target, struct group group, struct buf *to)
{
    buf_printf(to, "%d%d%d", json_get_text(target, "index") != NULL, catalog_is_local(target),
               json_get_flag(target, "strong"));
    for (size_t i = 0; i < array_len(lists); i++) {
        const json_t *names = json_object_get(target, lists[i]);
        buf_append_u8(to, names ? '[' : '-');
        for (size_t j = 0; j < json_array_size(names); j++) {
            const char *name = json_string_value(json_array_get(names, j));
            bool matters = name && (group.second || condition_names_role(name) ||
                                    (group.first && strcasecmp(name, group.first) == 0));
            buf_printf(to, "+%s%c", matters ? name : "", 0);
        }
    }
}

static json_t *find(const json_t *lookup, const struct buf *key)
{
    return json_object_getn(lookup, (const char *)key->at, key->len);
}

static json_t *find_or_add(json_t *lookup, const struct buf *key)
{
    if (!find(lookup, key))
        json_object_setn_new_nocheck(lookup, (const char *)key->at, key->len, json_array());
    return find(lookup, key);
}

static const json_t *find_table(const struct catalog *catalog, const char *name)
{
    struct buf key cleanup(buf_deinit) = {0};
    append_name(name, &key);
    return find(catalog->tables, &key);
}

static json_t *find_group(const struct catalog *catalog, struct group group)
{
    struct buf key cleanup(buf_deinit) = {0};
    append_group(group, &key);
    return find(catalog->groups, &key);
}

/* ---- Making ---- */

/* A group keeps a shape from two tables, so that a verdict can tell one table from several.
 * `shapes` has the tables that were kept. */
static void add_to_group(struct catalog *catalog, size_t place, struct group group, json_t *shapes)
{
    const json_t *target = json_array_get(catalog->targets, place);
    json_t *table = json_object_get(target, "table");
    struct buf key cleanup(buf_deinit) = {0};
    append_group(group, &key);
    json_t *places = find_or_add(catalog->groups, &key);
    append_shape(target, group, &key);
    json_t *kept = find_or_add(shapes, &key);
    if (json_array_size(kept) == 2 || json_equal(json_array_get(kept, 0), table))
        return;
    json_array_append(kept, table);
    json_array_append_new(places, json_integer((json_int_t)place));
}

static void add_to_groups(struct catalog *catalog, size_t place, const char *index, json_t *shapes)
{
    json_t *names cleanup(json_release) = json_array();
    for (size_t i = 0; i < array_len(lists); i++)
        json_array_extend(names,
                          json_object_get(json_array_get(catalog->targets, place), lists[i]));
    add_to_group(catalog, place, (struct group){.index = index}, shapes);
    for (size_t i = 0; i < json_array_size(names); i++) {
        const char *first = json_string_value(json_array_get(names, i));
        for (size_t j = 0; first && j <= i; j++) {
            const char *second = j < i ? json_string_value(json_array_get(names, j)) : NULL;
            add_to_group(catalog, place, (struct group){index, first, second}, shapes);
        }
    }
}

struct catalog catalog_make(const json_t *targets)
{
    struct catalog catalog = {targets, json_object(), json_object(), json_object(), 0};
    json_t *shapes cleanup(json_release) = json_object();
    struct buf key cleanup(buf_deinit) = {0};
    for (size_t i = 0; i < json_array_size(targets); i++) {
        const json_t *target = json_array_get(targets, i);
        buf_reset(&key);
        append_name(json_get_text(target, "table"), &key);
        json_array_append_new(find_or_add(catalog.tables, &key), json_integer((json_int_t)i));
        add_to_groups(&catalog, i, NULL, shapes);
        if (json_get_text(target, "index"))
            add_to_groups(&catalog, i, json_get_text(target, "index"), shapes);
    }
    return catalog;
}

void catalog_deinit(struct catalog *catalog)
{
    json_decref(catalog->tables);
    json_decref(catalog->groups);
    json_decref(catalog->near);
}

/* ---- Asking ---- */

bool catalog_has_table(const struct catalog *catalog, const char *name)
{
    return find_table(catalog, name) != NULL;
}

bool catalog_has_index(const struct catalog *catalog, const char *name)
{
    return find_group(catalog, (struct group){.index = name}) != NULL;
}

bool catalog_has_attribute(const struct catalog *catalog, const char *name)
{
    return find_group(catalog, (struct group){.first = name}) != NULL;
}

bool catalog_is_near(struct catalog *catalog, const char *word, bool *ret)
{
    const json_t *before = json_object_get(catalog->near, word);
    *ret = json_is_true(before);
    for (size_t i = 0; !before && !*ret && i < json_array_size(catalog->targets); i++) {
        const json_t *target = json_array_get(catalog->targets, i);
        const char *name =
            json_get_text(target, json_get_text(target, "index") ? "index" : "table");
        if (++catalog->spellings > CATALOG_SPELLINGS_MAX)
            return false;
        *ret = name && field_nearest(word, &name, 1);
    }
    json_object_set_new_nocheck(catalog->near, word, json_boolean(*ret));
    return true;
}

static void append_places(const json_t *places, struct buf *to)
{
    for (size_t i = 0; i < json_array_size(places); i++) {
        size_t place = (size_t)json_integer_value(json_array_get(places, i));
        buf_append(to, &place, sizeof(place));
    }
}

static void append_groups(const struct catalog *catalog, const char *index,
                          const struct key_condition *condition, struct buf *to)
{
    append_places(find_group(catalog, (struct group){.index = index}), to);
    for (uint32_t i = 0; i < condition->count; i++) {
        for (uint32_t j = 0; j <= i; j++) {
            struct group group = {index, condition->terms[i].name,
                                  j < i ? condition->terms[j].name : NULL};
            append_places(find_group(catalog, group), to);
        }
    }
}

static int compare_places(const void *a, const void *b)
{
    size_t left = *(const size_t *)a, right = *(const size_t *)b;
    return (left > right) - (left < right);
}

json_t *catalog_select(const struct catalog *catalog, const struct claim *claim)
{
    struct buf found cleanup(buf_deinit) = {0};
    buf_reserve(&found, 1);
    if (claim->table)
        append_places(find_table(catalog, claim->table), &found);
    else
        append_groups(catalog, NULL, &claim->condition, &found);
    if (!claim->table && claim->index)
        append_groups(catalog, claim->index, &claim->condition, &found);
    size_t *places = (void *)found.at, count = found.len / sizeof(*places);
    qsort(places, count, sizeof(*places), compare_places);
    json_t *selected = json_array();
    for (size_t i = 0; i < count; i++) {
        if (i == 0 || places[i] != places[i - 1])
            json_array_append(selected, json_array_get(catalog->targets, places[i]));
    }
    return selected;
}
