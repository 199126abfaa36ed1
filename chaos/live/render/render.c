/* SPDX-License-Identifier: Apache-2.0 */
/* A table is filled cell by cell and printed once every column's width is known. Figures that a
 * region did not give are a dash, never a zero: silence is not health. */

#include "chaos/live/render/render_internal.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <time.h>

#include "chaos/base/text/json_get.h"
#include "chaos/base/text/text.h"
#include "chaos/live/render/render.h"
#include "conflict/base/alloc.h"
#include "conflict/base/array.h"
#include "conflict/base/check.h"
#include "conflict/region_id.h"
#include "region/api/json/json.h"

enum { COLUMNS_MAX = 8 };

struct table {
    uint32_t columns, cells, cap;
    char **cell; /* row by row, the head first */
};

static void cell(struct table *table, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
static void cell(struct table *table, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    *array_add(table->cell, table->cells, table->cap) = text_new_list(format, args);
    va_end(args);
}

static void table_print(struct table *table, struct buf *to)
{
    int width[COLUMNS_MAX] = {0};
    check(table->columns <= COLUMNS_MAX);
    for (uint32_t i = 0; i < table->cells; i++) {
        int len = (int)strlen(table->cell[i]);
        if (len > width[i % table->columns])
            width[i % table->columns] = len;
    }
    for (uint32_t i = 0; i < table->cells; i++) {
        bool last = i % table->columns == table->columns - 1;
        if (last) {
            buf_append_text(to, table->cell[i]);
            while (to->len > 0 && to->at[to->len - 1] == ' ')
                to->len--;
            buf_append_u8(to, '\n');
        } else {
            buf_printf(to, "%-*s  ", width[i % table->columns], table->cell[i]);
        }
        free(table->cell[i]);
    }
    free(table->cell);
}

static void number(struct table *table, json_t *object, const char *field, const char *unit)
{
    json_t *value = json_object_get(object, field);
    if (json_is_integer(value))
        cell(table, "%" JSON_INTEGER_FORMAT "%s", json_integer_value(value), unit);
    else if (json_is_real(value))
        cell(table, "%.1f%s", json_real_value(value), unit);
    else
        cell(table, "-");
}

static void head(struct table *table, const char *const *names, uint32_t count)
{
    table->columns = count;
    for (uint32_t i = 0; i < count; i++)
        cell(table, "%s", names[i]);
}

static void comma(struct buf *list)
{
    if (list->len > 0)
        buf_append_text(list, ", ");
}

static void note_restart(json_t *region, struct buf *notes)
{
    json_t *left_ms = json_object_get(region, "restart_in_ms");
    json_t *code = json_object_get(region, "exit_code");
    if (code != NULL) {
        comma(notes);
        buf_printf(notes, "ended with exit code %" JSON_INTEGER_FORMAT, json_integer_value(code));
    }
    if (left_ms != NULL) {
        comma(notes);
        buf_printf(notes, "starts again in %" JSON_INTEGER_FORMAT " s",
                   (json_integer_value(left_ms) + 999) / 1000);
    }
}

/* What is special about a region, for the last column. */
static void cell_notes(struct table *table, json_t *region)
{
    json_int_t delay_ms = json_get_integer(region, "index_delay_ms");
    json_int_t hold_ms = json_get_integer(region, "transaction_hold_ms");
    struct buf notes cleanup(buf_deinit) = {0};
    if (json_get_flag(region, "isolated"))
        buf_append_text(&notes, "isolated");
    if (strcmp(text(region, "state"), "running") == 0 &&
        json_is_null(json_object_get(region, "conflicts")))
        buf_printf(&notes, "%sgives no answer", notes.len > 0 ? " " : "");
    if (json_get_flag(region, "wiped")) {
        comma(&notes);
        buf_append_text(&notes, "data deleted");
    }
    if (json_get_flag(region, "forgotten")) {
        comma(&notes);
        buf_append_text(&notes, "forgotten");
    }
    note_restart(region, &notes);
    if (delay_ms > 0) {
        comma(&notes);
        buf_printf(&notes, "indexes %" JSON_INTEGER_FORMAT " ms late", delay_ms);
    }
    if (json_object_get(region, "clock") != NULL) {
        comma(&notes);
        buf_append_text(&notes, "clock is ");
        render_clock_setting(json_object_get(region, "clock"), &notes);
    }
    if (json_get_flag(region, "ttl_held")) {
        comma(&notes);
        buf_append_text(&notes, "Time to Live on hold");
    }
    if (hold_ms > 0) {
        comma(&notes);
        buf_printf(&notes, "transactions held %" JSON_INTEGER_FORMAT " ms", hold_ms);
    }
    json_t *store = json_object_get(region, "store");
    if (store != NULL) {
        comma(&notes);
        buf_append_text(&notes, "PostgreSQL");
    }
    if (json_is_string(json_object_get(store, "server")))
        buf_printf(&notes, " at %s, schema %s", text(store, "server"), text(store, "schema"));
    cell(table, "%.*s", (int)notes.len, notes.len == 0 ? "" : (const char *)notes.at);
}

static void render_regions(json_t *regions, struct buf *to)
{
    static const char *const names[] = {"REGION", "KIND",      "STATE", "ADDRESS",
                                        "PID",    "CONFLICTS", ""};
    struct table table = {0};
    size_t i;
    json_t *region;
    head(&table, names, array_len(names));
    json_array_foreach(regions, i, region)
    {
        cell(&table, "%s", text(region, "name"));
        cell(&table, "%s", text(region, "kind"));
        cell(&table, "%s", text(region, "state"));
        cell(&table, "%s", text(region, "address"));
        number(&table, region, "pid", "");
        number(&table, region, "conflicts", "");
        cell_notes(&table, region);
    }
    table_print(&table, to);
}

static void render_links(json_t *links, struct buf *to)
{
    static const char *const names[] = {
        "FROM", "TO", "LINK", "DELAY", "BLOCKED BYTES", "BLOCKED CONNECTIONS"};
    struct table table = {0};
    size_t i;
    json_t *link;
    head(&table, names, array_len(names));
    json_array_foreach(links, i, link)
    {
        cell(&table, "%s", text(link, "from"));
        cell(&table, "%s", text(link, "to"));
        cell(&table, "%s", text(link, "state"));
        number(&table, link, "delay_ms", " ms");
        number(&table, link, "blocked_bytes", "");
        number(&table, link, "blocked_connections", "");
    }
    table_print(&table, to);
}

/* 0 is no lag that was measured: nothing has been sent yet. */
static void cell_lag(struct table *table, json_t *line, const char *field)
{
    if (json_get_number(line, field) > 0)
        number(table, line, field, " ms");
    else
        cell(table, "-");
}

static void render_replication(json_t *lines, struct buf *to)
{
    static const char *const names[] = {"TABLE",  "FROM",    "TO",     "PENDING",
                                        "OLDEST", "LAG P50", "LAG P99"};
    struct table table = {0};
    size_t i;
    json_t *line;
    head(&table, names, array_len(names));
    json_array_foreach(lines, i, line)
    {
        cell(&table, "%s", text(line, "table"));
        cell(&table, "%s", text(line, "from"));
        cell(&table, "%s", text(line, "to"));
        number(&table, line, "pending", "");
        number(&table, line, "oldest_ms", " ms");
        cell_lag(&table, line, "lag_p50_ms");
        cell_lag(&table, line, "lag_p99_ms");
    }
    table_print(&table, to);
}

/* ---- Strong tables ---- */

enum { PARTITIONS_MAX = 64, MEMBERS_MAX = REGION_ID_MAX }; /* a table has no more */

/* What the members of one strong table say, put together. */
struct strong {
    struct {
        json_int_t term, commit;
        const char *leader; /* who leads in the latest term; NULL: nobody says so */
    } partitions[PARTITIONS_MAX];
    json_int_t partition_count;
    struct {
        const char *region, *standing;
        bool witness;
        json_int_t leads, behind;
    } members[MEMBERS_MAX];
    uint32_t member_count;
};

static uint32_t strong_member(struct strong *strong, const char *region)
{
    uint32_t i = 0;
    while (i < strong->member_count && strcmp(strong->members[i].region, region) != 0)
        i++;
    if (i == strong->member_count && i < MEMBERS_MAX) {
        strong->members[i].region = region;
        strong->members[i].standing = "full";
        strong->member_count++;
    }
    return i;
}

static void strong_collect(struct strong *strong, json_t *groups)
{
    size_t i;
    json_t *group;
    json_array_foreach(groups, i, group)
    {
        json_int_t partition = json_get_integer(group, "partition"),
                   term = json_get_integer(group, "term");
        if (partition < 0 || partition >= PARTITIONS_MAX)
            continue;
        if (partition >= strong->partition_count)
            strong->partition_count = partition + 1;
        if (json_get_integer(group, "commit") > strong->partitions[partition].commit)
            strong->partitions[partition].commit = json_get_integer(group, "commit");
        if (json_get_flag(group, "leads") && (strong->partitions[partition].leader == NULL ||
                                              term > strong->partitions[partition].term)) {
            strong->partitions[partition].leader = text(group, "region");
            strong->partitions[partition].term = term;
        }
    }
}

/* A witness has no items to apply entries to: what counts is that it holds them. */
static void strong_compare(struct strong *strong, json_t *groups)
{
    size_t i;
    json_t *group;
    json_array_foreach(groups, i, group)
    {
        json_int_t partition = json_get_integer(group, "partition");
        uint32_t m = strong_member(strong, text(group, "region"));
        if (partition < 0 || partition >= PARTITIONS_MAX || m == MEMBERS_MAX)
            continue;
        bool witness = json_get_flag(group, "witness");
        json_int_t has = json_get_integer(group, witness ? "last" : "applied");
        json_int_t commit = strong->partitions[partition].commit;
        const char *leader = strong->partitions[partition].leader;
        strong->members[m].witness |= witness;
        strong->members[m].behind += commit > has ? commit - has : 0;
        strong->members[m].leads += leader != NULL && strcmp(leader, text(group, "region")) == 0;
        if (strcmp(text(group, "standing"), "full") != 0)
            strong->members[m].standing = text(group, "standing");
    }
}

static void cell_list(struct table *table, struct buf *list)
{
    cell(table, "%.*s", list->len == 0 ? 1 : (int)list->len,
         list->len == 0 ? "-" : (const char *)list->at);
    buf_deinit(list);
}

/* Members that did not say a word. Nobody knows how far behind they are. */
static void add_silent(const struct strong *strong, json_t *groups, struct buf *members,
                       struct buf *behind)
{
    size_t i;
    json_t *member;
    json_array_foreach(json_object_get(json_array_get(groups, 0), "members"), i, member)
    {
        const char *region = json_string_value(member);
        uint32_t m = 0;
        while (region && m < strong->member_count && strcmp(strong->members[m].region, region) != 0)
            m++;
        if (!region || m < strong->member_count)
            continue;
        comma(members);
        buf_append_text(members, region);
        comma(behind);
        buf_printf(behind, "%s silent", region);
    }
}

static void render_strong_table(struct table *table, const char *name, json_t *groups)
{
    struct strong strong = {.partition_count = 0};
    struct buf leaders = {0}, members = {0}, behind = {0};
    strong_collect(&strong, groups);
    strong_compare(&strong, groups);
    json_int_t led = 0;
    for (uint32_t i = 0; i < strong.member_count; i++) {
        comma(&members);
        buf_printf(&members, "%s%s", strong.members[i].region,
                   strong.members[i].witness ? " (witness)" : "");
        led += strong.members[i].leads;
        if (strong.members[i].leads > 0) {
            comma(&leaders);
            buf_printf(&leaders, "%s %" JSON_INTEGER_FORMAT, strong.members[i].region,
                       strong.members[i].leads);
        }
        bool full = strcmp(strong.members[i].standing, "full") == 0;
        if (strong.members[i].behind == 0 && full)
            continue;
        comma(&behind);
        buf_printf(&behind, "%s by %" JSON_INTEGER_FORMAT "%s%s", strong.members[i].region,
                   strong.members[i].behind, full ? "" : ", ",
                   full ? "" : strong.members[i].standing);
    }
    add_silent(&strong, groups, &members, &behind);
    if (led < strong.partition_count) {
        comma(&leaders);
        buf_printf(&leaders, "nobody %" JSON_INTEGER_FORMAT, strong.partition_count - led);
    }
    cell(table, "%s", name);
    cell_list(table, &leaders);
    cell_list(table, &members);
    cell_list(table, &behind);
}

static void render_strong(json_t *groups, struct buf *to)
{
    static const char *const names[] = {"STRONG TABLE", "LEADERS", "MEMBERS", "BEHIND"};
    struct table table = {0};
    json_t *by_table cleanup(json_release) = json_object(), *group, *of_table;
    const char *name;
    size_t i;
    json_array_foreach(groups, i, group)
    {
        of_table = json_object_get(by_table, text(group, "table"));
        if (of_table == NULL) {
            of_table = json_array();
            json_object_set_new(by_table, text(group, "table"), of_table);
        }
        json_array_append(of_table, group);
    }
    head(&table, names, array_len(names));
    json_object_foreach(by_table, name, of_table) render_strong_table(&table, name, of_table);
    table_print(&table, to);
}

static void render_failing(json_t *regions, struct buf *to)
{
    size_t i, before = to->len;
    json_t *region;
    json_array_foreach(regions, i, region)
    {
        if (json_object_get(region, "api_faults") == NULL)
            continue;
        if (to->len == before)
            buf_append_text(to, "\nAPI ERRORS\n");
        render_api_faults(region, to);
    }
}

void render_denial(const char *table, const char *region, struct buf *to)
{
    buf_printf(to,
               "  %s: a resource policy in %s denies the replication role "
               "(REPLICATION_NOT_AUTHORIZED)\n",
               table, region);
}

static void render_denied(json_t *regions, struct buf *to)
{
    size_t i, j, before = to->len;
    json_t *region, *name;
    json_array_foreach(regions, i, region)
    {
        json_array_foreach(json_object_get(region, "denied_tables"), j, name)
        {
            if (to->len == before)
                buf_append_text(to, "\nDENIED REPLICATION\n");
            render_denial(json_is_string(name) ? json_string_value(name) : "-",
                          text(region, "name"), to);
        }
    }
}

static void render_stores(json_t *regions, struct buf *to)
{
    struct buf alone cleanup(buf_deinit) = {0};
    size_t i;
    json_t *region;
    json_array_foreach(regions, i, region)
    {
        json_t *store = json_object_get(region, "store");
        json_t *standby = json_object_get(store, "synchronous_standby");
        if (json_object_get(store, "trouble") != NULL)
            buf_printf(to, "  %s: %s\n", text(region, "name"), text(store, "trouble"));
        if (json_get_integer(store, "write_waits_ms") > 0)
            buf_printf(to, "  %s: a write has waited %" JSON_INTEGER_FORMAT " s for PostgreSQL%s\n",
                       text(region, "name"), json_get_integer(store, "write_waits_ms") / 1000,
                       json_is_true(standby) ? "; check that a synchronous standby answers" : "");
        if (json_is_false(standby)) {
            comma(&alone);
            buf_append_text(&alone, text(region, "name"));
        }
    }
    if (alone.len > 0)
        buf_printf(to, "  %.*s: " RENDER_NO_STANDBY_NOTE "\n", (int)alone.len,
                   (const char *)alone.at);
}

static void render_notes(json_t *status, struct buf *to)
{
    struct buf notes cleanup(buf_deinit) = {0};
    size_t i;
    json_t *replica;
    render_stores(json_object_get(status, "regions"), &notes);
    json_array_foreach(json_object_get(status, "absent_replicas"), i, replica)
    {
        buf_append_text(&notes, "  ");
        render_absent(replica, &notes);
        buf_append_u8(&notes, '\n');
    }
    if (notes.len > 0)
        buf_printf(to, "\nNOTES\n%.*s", (int)notes.len, (const char *)notes.at);
}

void render_faults(json_t *answer, struct buf *to)
{
    size_t i;
    json_t *fault;
    json_array_foreach(json_object_get(answer, "faults"), i, fault)
        buf_printf(to, "%s  %s  %s\n", json_get_text_or(fault, "id", ""),
                   json_get_text_or(fault, "verb", ""), json_get_text_or(fault, "target", ""));
}

void render_status(json_t *status, struct buf *to)
{
    json_t *groups = json_object_get(status, "groups");

    json_t *links = json_object_get(status, "links");
    json_t *replication = json_object_get(status, "replication");
    render_regions(json_object_get(status, "regions"), to);
    render_notes(status, to);
    if (json_object_get(status, "faults") != NULL)
        buf_append_text(to, "\nFAULTS\n");
    render_faults(status, to);
    render_failing(json_object_get(status, "regions"), to);
    render_denied(json_object_get(status, "regions"), to);
    if (json_array_size(links) > 0) {
        buf_append_text(to, "\n");
        render_links(links, to);
    }
    if (json_array_size(replication) > 0) {
        buf_append_text(to, "\n");
        render_replication(replication, to);
    }
    if (json_array_size(groups) > 0) {
        buf_append_text(to, "\n");
        render_strong(groups, to);
    }
}
