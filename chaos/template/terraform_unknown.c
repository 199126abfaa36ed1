/* SPDX-License-Identifier: Apache-2.0 */
/* A plan marks in `after_unknown` the attributes that only an apply knows. A table is refused if it
 * cannot do without one of them. Any other is left out with a note. */

#include "chaos/template/translate.h"

#include "chaos/base/text/text.h"
#include "chaos/scenario/fields.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"

static void note(struct reader *reader, struct table_plans *plans, const struct node *change,
                 const char *what)
{
    const struct node *address = node_find(change, "address");
    char *text cleanup(text_release) = text_new("left out: what only an apply knows of %s", what);
    plans_note_at(plans, reader->file, change->line, address && address->text ? address->text : "",
                  text);
}

static bool has_unknown(const struct node *node)
{
    for (const struct node *at = node != NULL ? node->first : NULL; at != NULL; at = at->next)
        if (has_unknown(at))
            return true;
    return node_has_text(node, "true");
}

/* The indexes are also unknown if the source has none. An index shows itself in the source's
 * expressions, unless its block is dynamic, or by an attribute that no other key uses. */
static void check_unknown_indexes(struct reader *reader, struct table_plans *plans,
                                  const struct node *change, const json_t *expressions)
{
    const struct node *after = node_find(node_find(change, "change"), "after");
    const struct node *attributes = node_find(after, "attribute");
    const struct node *local = node_find(after, "local_secondary_index");
    const struct node *range = node_find(after, "range_key");
    uint32_t keys = 1 + (range != NULL && !node_is_null(range)) + (local ? local->count : 0);
    if (attributes != NULL && attributes->count > keys)
        reader_fail(reader, change,
                    "only an apply knows the global indexes: give the state after it");
    else if (json_object_get(expressions, "global_secondary_index") != NULL)
        note(reader, plans, change, "global_secondary_index");
}

/* A block that the source leaves out is unknown as a whole, so only its `enabled` tells. */
void terraform_check_unknowns(struct reader *reader, struct table_plans *plans,
                              const struct node *change, const json_t *expressions)
{
    static const struct {
        const char *key;
        bool is_block, is_needed;
    } settings[] = {{"range_key", false, true},
                    {"local_secondary_index", false, true},
                    {"billing_mode", false, true},
                    {"stream_enabled", false, false},
                    {"table_class", false, false},
                    {"deletion_protection_enabled", false, false},
                    {"tags", false, false},
                    {"ttl", true, false},
                    {"point_in_time_recovery", true, false},
                    {"server_side_encryption", true, false}};
    const struct node *unknown = node_find(node_find(change, "change"), "after_unknown");
    if (node_has_text(node_find(unknown, "replica"), "true"))
        reader_fail(reader, change, "only an apply knows the replicas: give the state after it");
    if (has_unknown(node_find(node_find_first(unknown, "ttl"), "attribute_name")) &&
        node_has_text(
            node_find(node_find_first(node_find(node_find(change, "change"), "after"), "ttl"),
                      "enabled"),
            "true"))
        reader_fail(reader, change,
                    "only an apply knows the attribute of ttl: give the state after it");
    if (node_has_text(node_find(unknown, "global_secondary_index"), "true"))
        check_unknown_indexes(reader, plans, change, expressions);
    for (const struct node *at = node_find_first(unknown, "global_secondary_index"); at;
         at = at->next)
        if (has_unknown(node_find(at, "range_key")))
            note(reader, plans, change, "an index's key");
    for (size_t i = 0; i < array_len(settings); i++) {
        const char *key = settings[i].key;
        if (!has_unknown(settings[i].is_block ? node_find(node_find_first(unknown, key), "enabled")
                                              : node_find(unknown, key)))
            continue;
        if (settings[i].is_needed)
            reader_fail(reader, change, "only an apply knows %s: give the state after it", key);
        else
            note(reader, plans, change, key);
    }
}
