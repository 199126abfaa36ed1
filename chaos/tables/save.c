/* SPDX-License-Identifier: Apache-2.0 */
/* One request at a time: a save only reads, and has nothing else to do meanwhile. */

#include "chaos/tables/save.h"

#include <errno.h>
#include <sys/stat.h>

#include "chaos/base/text/json_get.h"
#include "chaos/base/text/table_name.h"
#include "chaos/tables/item_text.h"
#include "conflict/base/alloc.h"
#include "conflict/region_id.h"
#include "region/api/json/json_scan.h"

/* A table's name may be too long for a file's. */
enum { STEM_BYTES_MAX = 200, CONVERGE_MS = 10000 };

struct saver {
    const struct save_order *order;
    struct loop loop;
    struct caller *caller;
    struct buf *error;
    json_t *answer;   /* of the last request; NULL: it has failed */
    struct buf text;  /* of that answer */
    uint64_t running; /* the Regions that are asked, with the bit 1 << id for each */
    json_t *saved;    /* by name of a table: the Regions in which it has been met, as such bits */
    json_t *definitions; /* by stem of a file: its content */
    json_t *report;
};

static void on_reply(void *context, const struct caller_reply *reply)
{
    struct saver *saver = context;
    if (strcmp(reply->type, "PolicyNotFoundException") == 0)
        saver->answer = json_object();
    else if (reply->failure != NULL)
        buf_printf(saver->error, "%s\n", reply->failure);
    else
        saver->answer = json_incref(reply->json);
    buf_reset(&saver->text);
    buf_append_bytes(&saver->text, reply->text);
    loop_stop(&saver->loop);
}

/* Takes the body, which is NULL for the control API. NULL: saver->error says why. */
static json_t *ask(struct saver *saver, uint16_t region, const char *name, json_t *body)
{
    const struct caller_request request = {.region = region, .name = name};
    if (body != NULL)
        caller_send_json(saver->caller, request, body, on_reply, saver);
    else
        caller_send(saver->caller, &request, on_reply, saver);
    loop_run(&saver->loop);
    return steal(&saver->answer);
}

static json_t *ask_about(struct saver *saver, uint16_t region, const char *operation,
                         const char *table)
{
    return ask(saver, region, operation, json_pack("{s:s}", "TableName", table));
}

static const char *text_of(const json_t *object, const char *key)
{
    return json_get_text_or(object, key, "");
}

/* ---- Files ---- */

/* The path is FOLDER/PREFIXSTEM.json. The file must be new. NULL: errno. */
static FILE *create_file(const struct saver *saver, const char *prefix, const char *stem)
{
    struct buf path cleanup(buf_deinit) = {0};
    buf_printf(&path, "%s/%s%s.json", saver->order->folder, prefix, stem);
    return fopen(buf_text(&path), "wxe");
}

static bool cannot_write(struct saver *saver)
{
    buf_printf(saver->error, "%s: cannot be written: %s\n", saver->order->folder, strerror(errno));
    return false;
}

static bool close_file(struct saver *saver, FILE *file)
{
    bool good = ferror(file) == 0;
    return (fclose(file) == 0 && good) || cannot_write(saver);
}

/* Separate tables of several Regions may have one name, and a file system may ignore case. */
static FILE *create_items_file(struct saver *saver, const char *name,
                               char ret_stem[TABLE_NAME_BYTES_MAX])
{
    const char *lead = *name == '.' ? "_" : ""; /* a hidden file would not be loaded */
    for (unsigned number = 1;; number++) {
        int len = snprintf(ret_stem, TABLE_NAME_BYTES_MAX, "%s%.*s", lead, STEM_BYTES_MAX, name);
        if (number > 1)
            snprintf(ret_stem + len, (size_t)(TABLE_NAME_BYTES_MAX - len), "+%u", number);
        FILE *file = create_file(saver, "items/", ret_stem);
        if (file != NULL || errno != EEXIST)
            return file;
    }
}

static bool write_definitions(struct saver *saver)
{
    const char *stem;
    json_t *content;
    json_object_foreach(saver->definitions, stem, content)
    {
        FILE *file = create_file(saver, "", stem);
        if (file == NULL)
            return cannot_write(saver);
        json_dumpf(content, file, JSON_INDENT(2) | JSON_REAL_PRECISION(15));
        fputc('\n', file);
        if (!close_file(saver, file))
            return false;
    }
    return true;
}

/* ---- One table ---- */

/* Negative: saver->error says why. */
static json_int_t write_items(struct saver *saver, uint16_t region, const char *name, FILE *file)
{
    json_t *start = NULL;
    json_int_t count = 0;
    do {
        json_t *page cleanup(json_release) =
            ask(saver, region, "Scan",
                json_pack("{s:s, s:b, s:o*}", "TableName", name, "ConsistentRead", true,
                          "ExclusiveStartKey", start));
        if (page == NULL)
            return -1;
        struct bytes items = item_text_member(buf_view(&saver->text), "Items");
        for (char before = '['; json_take(&items, before) && json_is_next(&items, '{');
             before = ',', count++) {
            struct bytes item = json_take_value(&items);
            fprintf(file, "{\"Item\":%.*s}\n", (int)item.len, (const char *)item.at);
        }
        start = json_incref(json_object_get(page, "LastEvaluatedKey"));
    } while (start != NULL);
    return count;
}

/* Adds to `all` the list `member` of an answer of Application Auto Scaling. Takes the body. */
static bool add_scaling(struct saver *saver, uint16_t region, json_t *all, const char *member,
                        json_t *body)
{
    char operation[32];
    snprintf(operation, sizeof(operation), "Describe%s", member);
    json_object_set_new(body, "ServiceNamespace", json_string("dynamodb"));
    json_t *answer cleanup(json_release) = ask(saver, region, operation, body);
    json_t *found = json_object_get(answer, member);
    if (json_array_size(found) > 0 && json_array_extend(json_object_get(all, member), found) != 0)
        json_object_set(all, member, found);
    return answer != NULL;
}

/* The targets and policies of a provisioned table and of its indexes. */
static bool describe_scaling(struct saver *saver, uint16_t region, json_t *all)
{
    const json_t *table = json_object_get(all, "Table");
    const json_t *indexes = json_object_get(table, "GlobalSecondaryIndexes");
    if (json_has_text(json_object_get(table, "BillingModeSummary"), "BillingMode",
                      "PAY_PER_REQUEST"))
        return true;
    for (size_t i = 0; i <= json_array_size(indexes); i++) {
        json_t *id cleanup(json_release) =
            json_sprintf("table/%s%s%s", text_of(table, "TableName"), i > 0 ? "/index/" : "",
                         i > 0 ? text_of(json_array_get(indexes, i - 1), "IndexName") : "");
        if (!add_scaling(saver, region, all, "ScalableTargets",
                         json_pack("{s:[O]}", "ResourceIds", id)) ||
            !add_scaling(saver, region, all, "ScalingPolicies",
                         json_pack("{s:O}", "ResourceId", id)))
            return false;
    }
    return true;
}

/* Adds the policy of a table or a stream, if it has one. The stream of a loaded table gets another
 * label, so a * takes the place of this one. */
static bool add_policy(struct saver *saver, uint16_t region, const char *arn, const char *key,
                       json_t *to)
{
    json_t *answer cleanup(json_release) =
        ask(saver, region, "GetResourcePolicy", json_pack("{s:s}", "ResourceArn", arn));
    const char *rest = json_get_text(answer, "Policy");
    const char *label = strstr(arn, "/stream/");
    struct buf text cleanup(buf_deinit) = {0};
    if (rest == NULL)
        return answer != NULL;
    for (const char *at; label != NULL && (at = strstr(rest, label)) != NULL;
         rest = at + strlen(label))
        buf_printf(&text, "%.*s/stream/*", (int)(at - rest), rest);
    buf_append_text(&text, rest);
    return json_object_set_new(to, key, json_stringn((const char *)text.at, text.len)) == 0;
}

static bool add_policies(struct saver *saver, uint16_t region, json_t *to)
{
    const json_t *table = json_object_get(to, "Table");
    return add_policy(saver, region, text_of(table, "TableArn"), "ResourcePolicy", to) &&
           (json_object_get(table, "StreamSpecification") == NULL ||
            add_policy(saver, region, text_of(table, "LatestStreamArn"), "StreamResourcePolicy",
                       to));
}

/* The answers to DescribeTable, ListContributorInsights, DescribeTimeToLive,
 * DescribeContinuousBackups and ListTagsOfResource, as one object with the policies. */
static json_t *describe(struct saver *saver, uint16_t region, const char *name)
{
    json_t *all cleanup(json_release) = ask_about(saver, region, "DescribeTable", name);
    const char *arn = text_of(json_object_get(all, "Table"), "TableArn");
    if (all == NULL ||
        json_object_update_new(all, ask_about(saver, region, "ListContributorInsights", name)) !=
            0 ||
        json_object_update_new(all, ask_about(saver, region, "DescribeTimeToLive", name)) != 0 ||
        json_object_update_new(all, ask_about(saver, region, "DescribeContinuousBackups", name)) !=
            0 ||
        json_object_update_new(all, ask(saver, region, "ListTagsOfResource",
                                        json_pack("{s:s}", "ResourceArn", arn))) != 0)
        return NULL;
    if (!describe_scaling(saver, region, all) || !add_policies(saver, region, all))
        return NULL;
    json_int_t met = json_get_integer(saver->saved, name);
    json_object_set_new(saver->saved, name, json_integer(met | (json_int_t)1 << region));
    return steal(&all);
}

/* Adds the descriptions of the other replicas, and the names of their Regions. */
static bool describe_replicas(struct saver *saver, const json_t *table, json_t *descriptions,
                              json_t *regions)
{
    const json_t *replicas = json_object_get(table, "Replicas");
    for (size_t i = 0; i < json_array_size(replicas); i++) {
        const char *name = text_of(json_array_get(replicas, i), "RegionName");
        uint16_t region = region_id_find(bytes_text(name));
        json_array_append_new(regions, json_string(name));
        if ((saver->running >> region & 1) &&
            json_array_append_new(descriptions,
                                  describe(saver, region, text_of(table, "TableName"))) != 0)
            return false;
    }
    return true;
}

/* The items of one Region stand for the table only if no write is on its way. */
static bool await_replicas(struct saver *saver, const char *name, const json_t *regions)
{
    struct buf route cleanup(buf_deinit) = {0};
    buf_printf(&route, "/v1/converged?table=%s&timeout_ms=%d&regions=", name, CONVERGE_MS);
    for (size_t i = 0; i < json_array_size(regions); i++)
        buf_printf(&route, "%s,", json_string_value(json_array_get(regions, i)));
    route.at[route.len - 1] = 0;
    json_t *answer cleanup(json_release) = ask(saver, REGION_ID_NONE, (const char *)route.at, NULL);
    if (answer != NULL && !json_get_flag(answer, "converged"))
        buf_printf(saver->error, "%s: its replicas differ; `tidemark wait converged` tells more\n",
                   name);
    return json_get_flag(answer, "converged");
}

static bool save_table(struct saver *saver, uint16_t region, const char *name)
{
    char stem[TABLE_NAME_BYTES_MAX];
    json_t *descriptions cleanup(json_release) = json_array();
    json_t *regions cleanup(json_release) = json_pack("[s]", region_id_name(region));
    if (json_array_append_new(descriptions, describe(saver, region, name)) != 0)
        return false;
    json_t *first = json_array_get(descriptions, 0);
    const json_t *table = json_object_get(first, "Table");
    if (!describe_replicas(saver, table, descriptions, regions) ||
        (json_array_size(regions) > 1 && !await_replicas(saver, name, regions)))
        return false;
    FILE *file = create_items_file(saver, name, stem);
    if (file == NULL)
        return cannot_write(saver);
    json_int_t count = write_items(saver, region, name, file);
    if (!close_file(saver, file) || count < 0)
        return false;
    json_object_set_new(first, "ItemsPath", json_sprintf("items/%s.json", stem));
    json_object_set(saver->definitions, stem, descriptions);
    const json_t *witness = json_array_get(json_object_get(table, "GlobalTableWitnesses"), 0);
    json_array_append_new(saver->report,
                          json_pack("{s:s, s:s, s:O, s:O*, s:I}", "name", name, "state", "saved",
                                    "regions", regions, "witness",
                                    json_object_get(witness, "RegionName"), "items", count));
    return true;
}

/* ---- All tables ---- */

static bool is_wanted(const struct saver *saver, uint16_t region, const char *name)
{
    bool named = saver->order->name_count == 0;
    for (uint32_t i = 0; i < saver->order->name_count; i++)
        named |= strcmp(name, saver->order->names[i]) == 0;
    return named && !(json_get_integer(saver->saved, name) >> region & 1);
}

/* A table that is being restored or imported cannot be read yet. A new replica is no such table. */
static bool save_or_leave_out(struct saver *saver, uint16_t region, const char *name)
{
    json_t *answer cleanup(json_release) = ask_about(saver, region, "DescribeTable", name);
    const json_t *table = json_object_get(answer, "Table");
    if (!json_has_text(table, "TableStatus", "CREATING") ||
        json_array_size(json_object_get(table, "Replicas")) > 0)
        return answer != NULL && save_table(saver, region, name);
    bool named = saver->order->name_count > 0;
    buf_printf(saver->error,
               "%s: %s, because it is still being created, restored or imported in %s\n", name,
               named ? "cannot be saved" : "left out", region_id_name(region));
    return !named;
}

static bool save_region(struct saver *saver, uint16_t region)
{
    json_t *start = NULL;
    do {
        json_t *page cleanup(json_release) =
            ask(saver, region, "ListTables", json_pack("{s:o*}", "ExclusiveStartTableName", start));
        const json_t *names = json_object_get(page, "TableNames");
        if (page == NULL)
            return false;
        for (size_t i = 0; i < json_array_size(names); i++) {
            const char *name = json_string_value(json_array_get(names, i));
            /* The name becomes a part of a path. */
            if (name != NULL && table_name_allowed(name) && is_wanted(saver, region, name) &&
                !save_or_leave_out(saver, region, name))
                return false;
        }
        start = json_incref(json_object_get(page, "LastEvaluatedTableName"));
    } while (start != NULL);
    return true;
}

static uint16_t region_of(const json_t *region)
{
    return region_id_find(bytes_text(text_of(region, "name")));
}

static bool find_running(struct saver *saver, const json_t *regions)
{
    for (size_t i = 0; i < json_array_size(regions); i++) {
        const json_t *region = json_array_get(regions, i);
        const char *state = text_of(region, "state");
        if (!json_has_text(region, "kind", "region") || region_of(region) == REGION_ID_NONE ||
            json_get_flag(region, "forgotten"))
            continue;
        if (strcmp(state, "dead") == 0 || strcmp(state, "paused") == 0) {
            buf_printf(saver->error, "Region %s is %s, so its tables cannot be saved\n",
                       text_of(region, "name"), state);
            return false;
        }
        saver->running |= UINT64_C(1) << region_of(region);
    }
    return true;
}

static bool save_all(struct saver *saver)
{
    struct buf items cleanup(buf_deinit) = {0};
    json_t *regions cleanup(json_release) = ask(saver, REGION_ID_NONE, "/v1/regions", NULL);
    if (regions == NULL || !find_running(saver, regions))
        return false;
    buf_printf(&items, "%s/items", saver->order->folder);
    if (mkdir(buf_text(&items), 0777) != 0)
        return cannot_write(saver);
    for (size_t i = 0; i < json_array_size(regions); i++) {
        uint16_t region = region_of(json_array_get(regions, i));
        if ((saver->running >> region & 1) && !save_region(saver, region))
            return false;
    }
    for (uint32_t i = 0; i < saver->order->name_count; i++) {
        if (json_object_get(saver->saved, saver->order->names[i]) != NULL)
            continue;
        buf_printf(saver->error, "no Region has a table %.255s\n", saver->order->names[i]);
        return false;
    }
    if (json_array_size(saver->report) == 0)
        buf_printf(saver->error, "the cluster has no tables%s\n",
                   saver->error->len > 0 ? " that can be saved" : "");
    return json_array_size(saver->report) > 0 && write_definitions(saver);
}

json_t *save_tables(const struct save_order *order, struct buf *error)
{
    struct saver saver = {.order = order,
                          .error = error,
                          .saved = json_object(),
                          .definitions = json_object(),
                          .report = json_array()};
    loop_init(&saver.loop);
    saver.caller = caller_new(&saver.loop, order->addresses);
    if (!save_all(&saver))
        json_release(&saver.report);
    caller_free(saver.caller);
    loop_deinit(&saver.loop);
    buf_deinit(&saver.text);
    json_decref(saver.saved);
    json_decref(saver.definitions);
    return saver.report;
}
