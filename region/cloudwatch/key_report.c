/* SPDX-License-Identifier: Apache-2.0 */

#include "region/cloudwatch/key_report.h"

#include "conflict/base/alloc.h"
#include "region/api/request/insights.h"
#include "region/item/item_json.h"
#include "region/item/key.h"

static json_t *text_or_null(struct bytes text)
{
    return text.len > 0 ? json_stringn((const char *)text.at, text.len) : json_null();
}

/* In DynamoDB's JSON. jansson cannot read U+0000 in a member's name, so such a name is cut. */
static json_t *key_json(const struct query_key *of, struct bytes key)
{
    struct arena arena cleanup(arena_deinit) = {0};
    struct value values[INDEX_KEY_MAX];
    json_t *object = json_object();
    key_read_values(of, key, &arena, values);
    for (int i = 0; i < of->hash_count + of->range_count; i++) {
        struct buf text cleanup(buf_deinit) = {0};
        value_write_json(&text, values[i]);
        json_object_set_new(object, bytes_copy_text(&arena, of->at[i].name),
                            json_loadb((const char *)text.at, text.len, JSON_ALLOW_NUL, NULL));
    }
    return object;
}

/* Of a rule that counts use, weights are half units. */
static json_t *describe_weight(uint64_t weight, bool throttles)
{
    return throttles ? json_integer((json_int_t)weight) : json_real((double)weight / 2);
}

static json_t *describe_use(const struct key_use *use, bool throttles)
{
    json_t *object = json_pack("{s:o, s:I, s:I}", "value", describe_weight(use->weight, throttles),
                               "reads", (json_int_t)use->reads, "writes", (json_int_t)use->writes);
    if (!throttles)
        json_object_update_new(object, json_pack("{s:I, s:f, s:f}", "replicated_writes",
                                                 (json_int_t)use->replicated, "read_units",
                                                 (double)use->read_half_units / 2, "write_units",
                                                 (double)use->write_half_units / 2));
    return object;
}

static json_t *describe_rule(struct key_tally *tally, const struct query_key *of, bool throttles,
                             uint32_t limit)
{
    json_t *keys = json_array();
    key_tally_sort(tally);
    for (const struct key_count *at = tally->keys; at && json_array_size(keys) < limit;
         at = at->hh.next) {
        json_t *row = json_pack("{s:o}", "key", key_json(of, at->key));
        json_object_update_new(row, describe_use(&at->use, throttles));
        if (at->slack > 0)
            json_object_set_new(row, "value_at_most",
                                describe_weight(at->use.weight + at->slack, throttles));
        json_array_append_new(keys, row);
    }
    return json_pack("{s:b, s:I, s:o, s:o, s:o}", "exact", tally->floor == 0, "counted_keys",
                     (json_int_t)HASH_COUNT(tally->keys), "uncounted_value_at_most",
                     describe_weight(tally->floor, throttles), "total",
                     describe_use(&tally->total, throttles), "keys", keys);
}

json_t *key_report_counts(struct monitor *monitor, const struct table *table, uint32_t limit)
{
    static const char *const names[RULE_COUNT] = {"used_partitions", "used_items",
                                                  "throttled_partitions", "throttled_items"};
    json_t *list = json_array();
    uint32_t at = THROUGHPUT_TABLE;
    do {
        struct bytes index = throughput_subject(table, at);
        const struct insight_setting setting = insight_get(table, index);
        json_t *entry = json_pack("{s:o, s:s?}", "index", text_or_null(index), "mode",
                                  insight_mode_name(setting.mode));
        for (enum insight_rule rule = 0; rule < RULE_COUNT; rule++) {
            const struct query_key of = insight_rule_key(table, index, rule);
            if (insight_has_rule(table, &setting, rule))
                json_object_set_new(
                    entry, names[rule],
                    describe_rule(&monitor_contributors(monitor, table, index, rule)->all, &of,
                                  insight_rule_is_of_throttles(rule), limit));
        }
        json_array_append_new(list, entry);
    } while (throughput_next(table, &at));
    return list;
}

static void list_attribute(json_t *target, const char *list, const struct key_attribute *attribute)
{
    json_array_append_new(json_object_get(target, list), text_or_null(attribute->name));
    if (attribute->type == VALUE_N)
        json_array_append_new(json_object_get(target, "numbers"), text_or_null(attribute->name));
}

static json_t *describe_target(const char *table, const struct index_definition *of)
{
    json_t *target = json_pack("{s:s, s:o, s:[], s:[], s:[], s:o*}", "table", table, "index",
                               text_or_null(of->name), "partition", "sort", "numbers", "filters",
                               of->vector ? json_array() : NULL);
    for (int i = 0; i < of->hash_count + of->range_count; i++)
        list_attribute(target, i < of->hash_count ? "partition" : "sort", &of->key[i]);
    for (int i = 0; of->vector && i < of->vector->filter_count; i++)
        list_attribute(target, "filters", &of->vector->filters[i]);
    return target;
}

json_t *key_report_schema(const char *table, const struct schema *schema, bool strong)
{
    const struct index_definition own = index_of_table_key(&schema->key);
    json_t *list = json_pack("[o]", describe_target(table, &own));
    json_object_set_new(json_array_get(list, 0), "strong", json_boolean(strong));
    for (uint32_t i = 0; i < schema->index_count; i++) {
        const struct index_definition *index = &schema->indexes[i];
        json_t *entry = describe_target(table, index);
        const char *type = index->local ? "local" : index->vector ? "vector" : "global";
        json_object_set_new(entry, "type", json_string(type));
        json_array_append_new(list, entry);
    }
    return list;
}
