/* SPDX-License-Identifier: Apache-2.0 */
/* What went with a forgotten Region. The survivors give bounds. The Region's disk, if it can be
 * read, replaces them by exact numbers. */

#include "chaos/control/forget.h"

#include "chaos/base/text/json_get.h"
#include "chaos/cluster/status/status.h"
#include "conflict/base/alloc.h"
#include "conflict/base/hex.h"
#include "witness/consensus.h"

/* What one survivor says of the Region. NULL: nothing, or only of an earlier generation. */
static const json_t *word_of(const struct region_process *region, const struct positions *sample,
                             uint16_t survivor)
{
    const json_t *word = json_object_get(sample->forgotten[survivor], region->name);
    return json_get_whole(word, "generation") >= region_generation(region).number ? word : NULL;
}

static uint64_t those_who_say(const struct region_process *region, const struct positions *sample,
                              const char *field)
{
    uint64_t set = 0;
    for (uint16_t id = 1; id <= REGION_ID_MAX; id++)
        set |= (uint64_t)json_get_flag(word_of(region, sample, id), field) << id;
    return set;
}

uint64_t forget_report_settled(const struct region_process *region, const struct positions *sample)
{
    return those_who_say(region, sample, "settled");
}

static json_t *whole(uint64_t number)
{
    return json_integer((json_int_t)number);
}

/* ---- Strong tables ---- */

/* A sample has no word of a witness. So its disk is trusted only if no other process has ended. */
static bool are_others_intact(const struct region_process *region)
{
    cluster_each(other, region->cluster)
        if (other != region && (other->state != REGION_RUNNING || other->dead_ns != 0))
            return false;
    return true;
}

/* An acknowledged write is on two of three members, so none is lost if the other two are whole.
 * A witness is not named as a replica, and may be the Region. */
static bool may_have_lost(const struct region_process *region, const struct positions_table *table)
{
    int replicas = __builtin_popcountll(table->named), whole = 0;
    bool named = table->named >> region->id & 1;
    for (uint16_t id = 1; id <= REGION_ID_MAX; id++)
        whole +=
            table->copies[id] != NULL && table->copies[id]->strong && !table->copies[id]->filling;
    if (replicas == CONSENSUS_MEMBERS - 1)
        whole += named && are_others_intact(region);
    else if (!named)
        return false;
    return whole < CONSENSUS_MEMBERS - 1;
}

/* ---- Without the disk ---- */

/* The writes that the Region's heartbeats told of, and that no survivor has. */
static uint64_t count_announced(const struct region_process *region, const struct positions *sample,
                                const struct positions_table *table)
{
    uint64_t ends[STATUS_PARTITIONS_MAX] = {0}, count = 0;
    for (uint16_t id = 1; id <= REGION_ID_MAX; id++) {
        const json_t *logs = json_object_get(word_of(region, sample, id), "announced");
        json_each(log, logs) {
            uint64_t partition = json_get_whole(log, "partition");
            uint64_t seq =
                version_epoch_base(json_get_whole(log, "epoch")) + json_get_whole(log, "count");
            if (json_has_text(log, "id", table->id) && partition < table->partition_count &&
                seq > ends[partition])
                ends[partition] = seq;
        }
    }
    for (uint32_t i = 0; i < table->partition_count; i++) {
        struct vv held = positions_join(table, i, POSITIONS_ALL, region->id);
        count += vv_count_lacking(&held, region->id, ends[i]);
    }
    return count;
}

/* For each survivor: how long the Region lived after the last heartbeat that arrived there. */
static json_t *list_heartbeats(const struct region_process *region, const struct positions *sample)
{
    struct cluster *cluster = region->cluster;
    json_t *all = json_array();
    for (uint32_t i = 0; i < cluster->region_count && region->dead_ns != 0; i++) {
        const struct region_process *survivor = &cluster->regions[i];
        const json_t *word = word_of(region, sample, survivor->id);
        uint64_t beat_ns = json_get_whole(word, "heartbeat_mono_ns");
        if (beat_ns == 0 || survivor == region)
            continue;
        uint64_t end_ns =
            region->dead_ns + link_delay_ms(cluster_find_link(cluster, region, survivor)) * 1000000;
        json_array_append_new(
            all, json_pack("{s:s, s:o, s:O?}", "region", survivor->name, "before_end_ms",
                           whole(end_ns > beat_ns ? (end_ns - beat_ns) / 1000000 : 0),
                           "writes_per_second", json_object_get(word, "per_second")));
    }
    return all;
}

/* A survivor that has not answered may have a global table. */
static json_t *list_alone(const struct region_process *region, const struct positions *sample)
{
    bool all_heard = (sample->regions & ~sample->heard) == 0;
    if (region->last_status == NULL)
        return json_null();
    json_t *all = json_array();
    status_each(table, region->last_status->tables)
        if (table->well_formed && positions_find(sample, table->id) == NULL &&
            (all_heard || table->regional))
            json_array_append_new(
                all, json_pack("{s:s, s:o}", "table", table->name, "items", whole(table->items)));
    return all;
}

static json_t *find_bounds(const struct region_process *region, const struct positions *sample)
{
    json_t *tables = json_array();
    uint64_t sum = 0;
    for (const struct positions_table *table = sample->tables; table; table = table->hh.next) {
        uint64_t count = count_announced(region, sample, table);
        if (count > 0)
            json_array_append_new(
                tables, json_pack("{s:s, s:o}", "table", table->name, "at_least", whole(count)));
        sum += count;
    }
    return json_pack("{s:n, s:o, s:o, s:o, s:o, s:o?}", "writes", "at_least", whole(sum), "tables",
                     tables, "heartbeats", list_heartbeats(region, sample), "only_there",
                     list_alone(region, sample), "only_there_at_ms",
                     region->last_status != NULL ? whole(region->last_status_ms) : NULL);
}

static json_t *list_names(uint64_t regions)
{
    json_t *names = json_array();
    for (uint16_t id = 1; id <= REGION_ID_MAX; id++)
        if (regions >> id & 1)
            json_array_append_new(names, json_string(region_id_name(id)));
    return names;
}

json_t *forget_report_new(const struct region_process *region, const struct positions *sample,
                          const struct positions_gap *gap)
{
    uint64_t settled = forget_report_settled(region, sample);
    uint64_t unconfirmed = cluster_survivors(region->cluster) & ~settled;
    json_t *strong = json_array(), *uncounted = json_array();
    for (const struct positions_table *table = sample->tables; table; table = table->hh.next) {
        if (positions_is_strong(table) && table->named >> region->id & 1)
            json_array_append_new(strong, json_string(table->name));
        if (positions_is_strong(table) && may_have_lost(region, table))
            json_array_append_new(uncounted, json_string(table->name));
    }
    return json_pack("{s:s, s:o, s:o, s:b, s:o, s:o, s:o, s:o, s:s, s:o, s:o, s:o}", "region",
                     region->name, "generation", whole(region_generation(region).number), "at_ms",
                     whole(region_generation(region).since_ms), "complete",
                     unconfirmed == 0 && gap->lack_count == 0, "survivors", list_names(settled),
                     "unconfirmed", list_names(unconfirmed), "lacks", positions_lacks_json(gap),
                     "partial", list_names(those_who_say(region, sample, "partial")), "disk",
                     region_has_store(region) ? "unreadable" : "gone", "lost",
                     find_bounds(region, sample), "strong", strong, "uncounted", uncounted);
}

/* ---- With the disk ---- */

static json_t *list_vectors(const struct positions_table *table, uint32_t partition)
{
    json_t *vectors = json_array();
    for (uint16_t id = 1; id <= REGION_ID_MAX; id++) {
        if (table->copies[id] == NULL)
            continue;
        struct buf encoded cleanup(buf_deinit) = {0};
        struct buf hex cleanup(buf_deinit) = {0};
        vv_encode(&table->copies[id]->logs[partition].known, &encoded);
        hex_encode(buf_view(&encoded), &hex);
        json_array_append_new(vectors, json_stringn((const char *)hex.at, hex.len));
    }
    return vectors;
}

json_t *forget_report_held(const struct positions *sample)
{
    json_t *held = json_object();
    for (const struct positions_table *table = sample->tables; table; table = table->hh.next) {
        json_t *partitions = json_array();
        for (uint32_t i = 0; i < table->partition_count && !positions_is_strong(table); i++)
            json_array_append_new(partitions, list_vectors(table, i));
        json_object_set_new(held, table->id, partitions);
    }
    return held;
}

void forget_report_take_sums(json_t *report, const json_t *sums, const char *file)
{
    json_t *tables = json_array(), *alone = json_array();
    json_t *uncounted = json_object_get(report, "uncounted");
    bool confirmed = json_array_size(json_object_get(report, "unconfirmed")) == 0;
    uint64_t writes = 0;
    json_each(sum, sums) {
        bool global = json_get_flag(sum, "global");
        if (confirmed || !global)
            json_array_append(json_object_get(sum, "items") != NULL ? alone : tables, sum);
        if (global)
            json_array_append(uncounted, json_object_get(sum, "table"));
        writes += json_get_whole(sum, "writes");
    }
    json_object_set_new(report, "disk", json_string("read"));
    json_object_set_new(report, "lost",
                        json_pack("{s:o?, s:o, s:o, s:o, s:o?}", "writes",
                                  json_array_size(uncounted) == 0 ? whole(writes) : NULL, "counted",
                                  whole(writes), "tables", tables, "only_there", alone, "file",
                                  json_string(file)));
}
