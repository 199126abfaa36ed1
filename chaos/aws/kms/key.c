/* SPDX-License-Identifier: Apache-2.0 */
/* See key.h. The service's memory holds, by key, when its state last changed (`at_ns`) and whether
 * a table had it at a change (`used`). */

#include "chaos/aws/kms/key.h"

#include <inttypes.h>
#include <stdio.h>

#include "chaos/aws/aws_internal.h"
#include "chaos/base/text/text_output.h"
#include "chaos/cluster/status/status.h"
#include "conflict/base/hash.h"
#include "conflict/base/time_units.h"
#include "conflict/region_id.h"

const struct aws_kind key_kind = {"key", VIEW_KEYS_MAX, "NotFoundException",
                                  "LimitExceededException"};
const struct aws_kind alias_kind = {"alias", VIEW_ALIASES_MAX, "NotFoundException",
                                    "LimitExceededException"};

static const struct {
    const char *name, *words;
} states[KEY_STATE_COUNT] = {{"Enabled", "enabled"},
                             {"Disabled", "disabled"},
                             {"PendingDeletion", "scheduled for deletion"}};

bool key_read_name(const struct aws_region *region, const char *text, char ret[KMS_KEY_LEN_MAX + 1])
{
    char derived[KMS_KEY_LEN_MAX + 1];
    enum kms_outcome outcome = kms_key_read(bytes_text(text), region->scope, ret);
    if (outcome == KMS_AWS_MANAGED)
        return key_read_name(region, KMS_MANAGED_KEY_ID, ret);
    if (outcome != KMS_OK)
        return false;
    json_each_member(name, alias, aws_all(region, &alias_kind))
        if (kms_key_read(bytes_text(name), region->scope, derived) == KMS_OK &&
            strcmp(derived, ret) == 0)
            return kms_key_read(bytes_text(json_get_text_or(alias, "TargetKeyId", "")),
                                region->scope, ret) == KMS_OK;
    return true;
}

bool kms_has_key(const struct aws_region *region, const char *text)
{
    char name[KMS_KEY_LEN_MAX + 1];
    return key_read_name(region, text, name) && aws_find(region, &key_kind, name) != NULL;
}

json_t *key_new(const struct aws_region *region, const char *name)
{
    const char *partition = region_id_partition(region->process->id)->name;
    return json_pack(
        "{s:o, s:s, s:f, s:o}", "Arn",
        json_sprintf("arn:%s:kms:%s:%s", partition, region->name, name), "Description", "",
        "CreationDate", (double)aws_now_ms(region) / 1000, "Policy",
        json_sprintf("{\"Version\":\"2012-10-17\",\"Id\":\"key-default-1\",\"Statement\":[{\"Sid\":"
                     "\"Enable IAM User Permissions\",\"Effect\":\"Allow\",\"Principal\":{\"AWS\":"
                     "\"arn:%s:iam::%s:root\"},\"Action\":\"kms:*\",\"Resource\":\"*\"}]}",
                     partition, region->account.text));
}

const char *key_name(const json_t *key)
{
    const char *arn = json_get_text_or(key, "Arn", "");
    return strlen(arn) > KMS_KEY_LEN_MAX ? arn + strlen(arn) - KMS_KEY_LEN_MAX : "";
}

const char *key_id(const json_t *key)
{
    const char *slash = strchr(key_name(key), '/');
    return slash != NULL ? slash + 1 : "";
}

enum key_state key_state(const json_t *key)
{
    return (enum key_state)(json_get_whole(key, "state") % KEY_STATE_COUNT);
}

bool key_is_deleted(const struct aws_region *region, const json_t *key)
{
    return key_state(key) == KEY_PENDING_DELETION &&
           aws_now_ms(region) >= json_get_whole(key, "end_ms");
}

static void publish(struct aws_region *region, const json_t *key)
{
    if (json_object_get(key, "state") != NULL)
        view_set(region, RESOURCE_KEY, key_name(key),
                 &(struct view_row){.state = key_state(key),
                                    .lost_ms = json_get_whole(key, "lost_ms"),
                                    .end_ms = json_get_whole(key, "end_ms")});
}

/* `kept` is a key as a table keeps it, which may stand for an alias. */
static bool read_kept(const struct aws_region *region, const char *kept,
                      char ret[KMS_KEY_LEN_MAX + 1])
{
    json_t *named cleanup(json_release) = key_new(region, kept != NULL ? kept : "");
    return key_read_name(region, json_get_text_or(named, "Arn", ""), ret);
}

/* By name, the keys that tables had in the Region's last answer, each with a list of them. */
static json_t *list_used(const struct aws_region *region)
{
    const struct region_status *status = region->process->last_status;
    json_t *used = json_object();
    char name[KMS_KEY_LEN_MAX + 1];
    if (status == NULL)
        return used;
    status_each(table, status->tables)
        if (table->kms_key[0] != 0 && !(table->deleting && table->regional) &&
            read_kept(region, table->kms_key, name)) {
            if (json_object_get(used, name) == NULL)
                json_object_set_new(used, name, json_array());
            json_array_append_new(json_object_get(used, name), json_string(table->name));
        }
    return used;
}

enum { NAMED_MAX = 3 };

static void print_key(const json_t *key, const json_t *tables, struct buf *to)
{
    size_t count = json_array_size(tables);
    buf_printf(to, "%sKMS key %s (table%s", to->len > 0 ? " and " : "", key_id(key),
               count > 1 ? "s" : "");
    for (size_t i = 0; i < count && i < NAMED_MAX; i++)
        buf_printf(to, "%s %s", i > 0 ? "," : "", json_string_value(json_array_get(tables, i)));
    buf_append_text(to, count > NAMED_MAX ? " and others)" : ")");
}

struct kms_outage kms_find_outage(const struct region_process *process, struct buf *text)
{
    uint32_t count = 0;
    struct aws_region *region = aws_region_of(process);
    struct kms_outage outage = {0};
    json_t *used cleanup(json_release) = NULL;
    if (region == NULL)
        return outage;
    json_each_member(name, key, aws_all(region, &key_kind)) {
        if (key_state(key) == KEY_ENABLED)
            continue;
        used = used != NULL ? used : list_used(region);
        const json_t *tables = json_object_get(used, name);
        if (tables != NULL)
            outage.key_id = key_id(key);
        if (tables != NULL && text != NULL && ++count <= NAMED_MAX)
            print_key(key, tables, text);
        uint64_t at_ns =
            json_get_whole(json_object_get(*aws_state(region, &aws_kms), name), "at_ns");
        if (at_ns > outage.changed_ns)
            outage.changed_ns = at_ns;
    }
    if (count > 0)
        buf_printf(text, "%s %s unusable", count > NAMED_MAX ? " and others" : "",
                   count > 1 ? "were" : "was");
    return outage;
}

void kms_note_leftovers(const struct region_process *process, json_t *notes)
{
    struct aws_region *region = aws_region_of(process);
    if (region == NULL)
        return;
    json_t *used cleanup(json_release) = list_used(region);
    json_each_member(name, key, aws_all(region, &key_kind))
        if (key_state(key) != KEY_ENABLED && json_object_get(used, name) != NULL)
            json_array_append_new(
                notes, json_sprintf(
                           "a table's KMS key %s in %s stays %s", key_id(key), region->name,
                           key_is_deleted(region, key) ? "deleted" : states[key_state(key)].words));
}

static void note_change(struct aws_region *region, const char *name, bool used)
{
    void **changes = aws_state(region, &aws_kms);
    *changes = *changes != NULL ? *changes : json_object();
    used |= json_get_flag(json_object_get(*changes, name), "used");
    json_object_set_new(
        *changes, name,
        json_pack("{s:I, s:b}", "at_ns", (json_int_t)region->cluster->loop->mono_ns, "used", used));
}

void key_set_state(struct aws_region *region, json_t *key, enum key_state state, uint64_t days)
{
    uint64_t now_ms = aws_now_ms(region), end_ms = now_ms + days * DAY_MS;
    if (state == key_state(key))
        return;
    if (key_state(key) == KEY_ENABLED)
        json_object_set_new(key, "lost_ms", json_integer((json_int_t)now_ms));
    json_object_update_new(key,
                           json_pack("{s:i, s:I}", "state", state, "end_ms", (json_int_t)end_ms));
    json_t *used cleanup(json_release) = list_used(region);
    note_change(region, key_name(key), json_object_get(used, key_name(key)) != NULL);
    aws_touch(region);
    publish(region, key);
    aws_event(region, "KMS key %s in %s is %s.", key_id(key), region->name, states[state].words);
}

const char *kms_switch(struct aws_region *region, const char *kept, bool enabled)
{
    char name[KMS_KEY_LEN_MAX + 1];
    if (!read_kept(region, kept, name) || strstr(name, KMS_MANAGED_KEY_ID) != NULL)
        return "it has no KMS key of yours: give it a KMSMasterKeyId, or use `tidemark fault "
               "kms.disable`";
    if (aws_find(region, &key_kind, name) == NULL &&
        !aws_put(region, &key_kind, name, key_new(region, name)))
        return "the Region has no room for another key";
    json_t *key = aws_find(region, &key_kind, name);
    if (key_state(key) == KEY_PENDING_DELETION)
        return key_is_deleted(region, key)
                   ? "its key has been deleted"
                   : "its key is pending deletion: call CancelKeyDeletion first";
    key_set_state(region, key, enabled ? KEY_ENABLED : KEY_DISABLED, 0);
    return aws_save(region) ? NULL : "the new state of its key could not be saved";
}

static json_t *describe_family(const json_t *key)
{
    json_t *family = json_object_get(key, "family"), *primary = json_array_get(family, 0);
    if (primary == NULL)
        return NULL;
    json_t *replicas = json_copy(family);
    json_array_remove(replicas, 0);
    return json_pack("{s:s, s:O, s:o}", "MultiRegionKeyType",
                     json_has_text(primary, "Arn", json_get_text_or(key, "Arn", "")) ? "PRIMARY"
                                                                                     : "REPLICA",
                     "PrimaryKey", primary, "ReplicaKeys", replicas);
}

/* There is no material. Its id follows from the key's, so a primary and its replicas share it. */
static json_t *material_id(const json_t *key)
{
    struct buf digits cleanup(buf_deinit) = {0};
    for (uint64_t part = 0; part < 4; part++)
        buf_printf(&digits, "%016" PRIx64,
                   (uint64_t)XXH3_64bits_withSeed(key_id(key), strlen(key_id(key)), part));
    return json_string(buf_text(&digits));
}

json_t *key_metadata(const json_t *key)
{
    static const char spec[] = "SYMMETRIC_DEFAULT";
    enum key_state state = key_state(key);
    json_t *family = describe_family(key);
    return json_pack(
        "{s:s#, s:s, s:O*, s:O*, s:O*, s:b, s:s, s:s, s:s, s:s, s:s, s:s, s:[s], s:b, s:o*, s:o, "
        "s:o*}",
        "AWSAccountId", key_name(key), ACCOUNT_LEN, "KeyId", key_id(key), "Arn",
        json_object_get(key, "Arn"), "CreationDate", json_object_get(key, "CreationDate"),
        "Description", json_object_get(key, "Description"), "Enabled", state == KEY_ENABLED,
        "KeyState", states[state].name, "KeyUsage", "ENCRYPT_DECRYPT", "Origin", "AWS_KMS",
        "KeyManager", strcmp(key_id(key), KMS_MANAGED_KEY_ID) == 0 ? "AWS" : "CUSTOMER", "KeySpec",
        spec, "CustomerMasterKeySpec", spec, "EncryptionAlgorithms", spec, "MultiRegion",
        family != NULL, "MultiRegionConfiguration", family, "CurrentKeyMaterialId",
        material_id(key), "DeletionDate",
        state == KEY_PENDING_DELETION ? json_real(json_get_number(key, "end_ms") / 1000) : NULL);
}

void alias_publish(struct aws_region *region, const char *name)
{
    char derived[KMS_KEY_LEN_MAX + 1], target[KMS_KEY_LEN_MAX + 1];
    bool exists =
        aws_find(region, &alias_kind, name) != NULL && key_read_name(region, name, target);
    if (kms_key_read(bytes_text(name), region->scope, derived) == KMS_OK)
        view_set(region, RESOURCE_ALIAS, derived,
                 exists ? &(struct view_row){.target = target} : NULL);
}

/* ---- Hooks ---- */

/* A key that was deleted by this time stays so, although the clock may be put back. */
static void keep_deleted(struct aws_region *region, uint64_t at_ms)
{
    json_each_member(name, key, aws_all(region, &key_kind)) {
        uint64_t end_ms = json_get_whole(key, "end_ms");
        if (key_state(key) != KEY_PENDING_DELETION || end_ms == 0 || end_ms > at_ms)
            continue;
        json_object_set_new(key, "end_ms", json_integer(0));
        aws_touch(region);
        publish(region, key);
    }
}

void keys_changed(struct aws_region *region, enum aws_change change)
{
    if (change == AWS_RESET || change == AWS_CLOSED)
        json_decref(steal(aws_state(region, &aws_kms)));
    if (change == AWS_CLOCK_SET)
        keep_deleted(region, region->process->clock_before_ms);
    if (change == AWS_CLOCK_SET || change == AWS_STOPPED)
        keep_deleted(region, aws_now_ms(region));
    if (change != AWS_LOADED)
        return;
    json_each_member(name, key, aws_all(region, &key_kind))
        publish(region, key);
    json_each_member(name, alias, aws_all(region, &alias_kind))
        alias_publish(region, name);
}

static void describe_absent_tables(struct aws_region *region, json_t *lines)
{
    json_t *absent cleanup(json_release) = json_copy(view_rows(region, RESOURCE_TABLE));
    status_each(table, region->process->last_status->tables)
        json_object_del(absent, table->name);
    json_each_member(name, row, absent)
        aws_line(lines, false, "The fault kms.disable names table %s, which %s does not have.",
                 name, region->name);
}

static const char *family_of(const struct status_table *table)
{
    return table->first_id[0] != 0 ? table->first_id : table->id;
}

static bool is_rebuilding(const struct region_status *status, const struct status_table *table)
{
    status_each(group, status->groups)
        if (!group->full && strcmp(group->id, table->id) == 0)
            return true;
    return false;
}

/* Whether a replica in the Region of `theirs` has all the writes of the table's copy in `ours`. */
static bool has_all(const struct region_status *theirs, const struct status_table *other,
                    const struct region_status *ours, const struct status_table *table)
{
    for (size_t i = 0; i < table->logs.count; i++) {
        struct vv has = {0}, needs = {0};
        if (i >= other->logs.count || !status_read_known(&other->logs.at[i], &has) ||
            !status_read_known(&table->logs.at[i], &needs) || !vv_covers(&has, &needs))
            return false;
    }
    status_each(own, ours->groups) {
        if (strcmp(own->id, table->id) != 0)
            continue;
        status_each(group, theirs->groups)
            if (group->partition == own->partition && group->applied < own->applied &&
                strcmp(group->id, own->id) == 0)
                return false;
    }
    return true;
}

/* Whether a running replica serves all of the table. If it was forced out, its former global table
 * will do: what that lacks counts as lost. */
static bool is_served(const struct aws_region *region, const struct status_table *table)
{
    cluster_each(process, region->cluster) {
        if (process->state != REGION_RUNNING || process->last_status == NULL)
            continue;
        status_each(other, process->last_status->tables)
            if (!other->keyless && !other->creating && !other->deleting &&
                strcmp(family_of(other), family_of(table)) == 0 &&
                (strcmp(other->id, table->id) == 0
                     ? has_all(process->last_status, other, region->process->last_status, table)
                     : table->forced_splits > 0 && other->forced_splits == 0) &&
                !is_rebuilding(process->last_status, other))
                return true;
    }
    return false;
}

/* Takes `members`, which are for aws_report. */
static void mark_last(json_t *lines, json_t *members)
{
    json_object_update_new(json_array_get(lines, json_array_size(lines) - 1), members);
}

/* Also names the keys that were enabled again since `since_ns`. */
static void describe(struct aws_region *region, uint64_t since_ns, json_t *lines)
{
    const struct region_status *status = region->process->last_status;
    json_t *in_use cleanup(json_release) = list_used(region);
    json_each_member(name, key, aws_all(region, &key_kind)) {
        const json_t *change = json_object_get(*aws_state(region, &aws_kms), name);
        bool recent = change != NULL && json_get_whole(change, "at_ns") >= since_ns;
        bool used =
            json_object_get(in_use, name) != NULL || (recent && json_get_flag(change, "used"));
        enum key_state state = key_state(key);
        const char *note = used ? "" : " No table is known to use it.";
        if (state == KEY_ENABLED && recent)
            aws_line(lines, used, "KMS key %s in %s was disabled for a time.%s", key_id(key),
                     region->name, note);
        else if (state == KEY_DISABLED || (state == KEY_PENDING_DELETION && used))
            aws_line(lines, used, "KMS key %s in %s is %s.%s", key_id(key), region->name,
                     key_is_deleted(region, key) ? "deleted, and can never be enabled again"
                                                 : states[state].words,
                     note);
        if (since_ns != UINT64_MAX && key_is_deleted(region, key) &&
            json_object_get(in_use, name) != NULL)
            mark_last(
                lines,
                json_pack("{s:s}", "unreadable",
                          "a table's KMS key is deleted, so that copy can never be read again"));
    }
    if (status == NULL || region->process->wiped)
        return;
    if (status->ready)
        describe_absent_tables(region, lines);
    status_each(table, status->tables) {
        if (!table->keyless || table->disabled)
            continue;
        aws_line(lines, true, "Table %s in %s %s.", table->name, region->name,
                 table->archived ? "is archived, because its KMS key was unusable for 7 days. A "
                                   "backup of it needs that key too"
                 : table->key_lapsed
                     ? "cannot return to its global table, because its KMS key was unusable for 7 "
                       "days. Delete it together with another member, or delete all others"
                 : !region->started ? "had lost its KMS key when that Region last answered"
                                    : "has lost its KMS key, so it serves and replicates no item");
        /* A live report lists such writes, unless the table is forced out of its global table. */
        if (since_ns != UINT64_MAX && !is_served(region, table))
            mark_last(
                lines,
                json_pack("{s:s, s:b}", "unreadable",
                          "a table has lost its KMS key, and no other copy serves all that it has",
                          "listed_live", table->forced_splits == 0));
    }
}

/* Tells a report of the tables in a disabled Region that no other copy stands in for. */
static void describe_disabled(const struct aws_region *region, json_t *lines)
{
    if (region == NULL || region->process->last_status == NULL || region->process->wiped)
        return;
    uint64_t count = 0, forced_splits = 0;
    status_each(table, region->process->last_status->tables)
        if (table->disabled && !is_served(region, table)) {
            count++;
            forced_splits += table->forced_splits;
        }
    if (count == 0)
        return;
    aws_line(lines, true, "%s is disabled, and has %s that no other Region serves in full.",
             region->name, text_counted(count, "table").text);
    mark_last(lines,
              json_pack("{s:s, s:b}", "unreadable",
                        "a table's Region is disabled, and no other copy serves all that it has",
                        "listed_live", forced_splits == 0));
}

void keys_status(struct aws_region *region, json_t *lines)
{
    describe(region, UINT64_MAX, lines);
}

void keys_report(struct cluster *cluster, struct aws_span span, json_t *lines)
{
    size_t first = json_array_size(lines);
    cluster_each(process, cluster) {
        struct aws_region *region = aws_region_of(process);
        if (region != NULL)
            describe(region, span.since_ns, lines);
    }
    for (size_t i = first; i < json_array_size(lines); i++) {
        json_t *line = json_array_get(lines, i);
        json_object_set(line, "unusable_key", json_object_get(line, "trouble"));
    }
    cluster_each(process, cluster)
        describe_disabled(aws_region_of(process), lines);
}
