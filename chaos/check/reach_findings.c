/* SPDX-License-Identifier: Apache-2.0 */
/* What can go wrong for a program beside a missing write: a deletion that deleted nothing, a
 * transaction of which a part stands, and a condition that held twice. */

#include "chaos/check/reach_internal.h"

#include "chaos/history/items.h"
#include "conflict/base/alloc.h"
#include "conflict/hlc.h"

static const struct history_op *op_at(const struct reach *reach, uint32_t op)
{
    return &reach->history->ops[op];
}

static void add(struct buf *findings, struct reach_finding finding)
{
    buf_append(findings, &finding, sizeof(finding));
}

/* ---- Deleted items that came back ---- */

/* The version whose data an update has found, or 0. */
static uint32_t base_of(const struct reach *reach, const struct versions_entry *entry)
{
    const struct history_op *op = op_at(reach, entry->maker);
    bool builds_on = op->action == HISTORY_ACTION_UPDATES && op->saw != HISTORY_SAW_ABSENT;
    const struct version parent = reach->versions->at[entry->parent].version;
    return builds_on && version_compare(parent, entry->version) < 0 ? entry->parent : 0;
}

/* Whether the item stands on a write that ended before since_ns. Data that no try has written is
 * from before the history, or from a Region's port. It is doubtful if later updates may have
 * replaced all that this write had set. */
static bool has_older_data(const struct reach *reach, const struct versions_item *item,
                           uint64_t since_ns, bool *ret_doubtful)
{
    const struct versions *versions = reach->versions;
    const struct remains *remains = versions_remains(versions, item);
    const struct versions_entry *at = versions->at;
    uint32_t old = item->absent || remains->lost ? 0 : item->last;
    *ret_doubtful =
        !item->read && !remains->deleted && (remains->expiring || item->unanswered_delete);
    for (; old != 0 && !at[old].deletion; old = base_of(reach, &at[old])) {
        if (at[old].maker == VERSIONS_NO_OP) {
            *ret_doubtful |=
                versions->keys_unknown && hlc_ms(at[old].version.hlc) >= versions->began_ms;
            break;
        }
        *ret_doubtful |= reach->marks[old].doubtful && !reach->marks[old].late;
        if (op_at(reach, at[old].maker)->return_ns < since_ns)
            break;
    }
    if (old == 0 || at[old].deletion)
        return false;
    for (uint32_t i = item->last; i != old; i = base_of(reach, &at[i]))
        *ret_doubtful |= reach_may_replace(reach, &at[i], &at[old]);
    return true;
}

static void find_resurrected(const struct reach *reach, struct buf *findings)
{
    uint32_t *deletions = xcalloc(reach->versions->item_count, sizeof(*deletions)); /* 1 + op */
    for (uint32_t i = 0; i < reach->history->count; i++) {
        const struct history_op *op = op_at(reach, i);
        if (op->kind != HISTORY_DELETE || op->outcome != HISTORY_OK ||
            op->key == HISTORY_KEY_NONE || !reach_judges(reach, op) || op->written != 0)
            continue;
        /* An earlier try may have deleted it. If that version is missing, it is told as such. */
        const struct versions_entry *made =
            &reach->versions->at[calls_of(&reach->calls, i).version];
        if (made != reach->versions->at &&
            (!made->kept || calls_share_id(op_at(reach, made->maker), op)))
            continue;
        bool repeated_token = op->saw == HISTORY_SAW_NOTHING;
        if (!repeated_token || reach->calls.numbers[i] != 0)
            deletions[op->key] = i + 1;
    }
    for (uint32_t i = 1; i < reach->versions->count; i++) {
        const struct versions_entry *entry = &reach->versions->at[i];
        uint32_t *deletion = &deletions[entry->item];
        if (*deletion != 0 && entry->kept && entry->maker != VERSIONS_NO_OP &&
            op_at(reach, entry->maker)->action == HISTORY_ACTION_REPLACES &&
            op_at(reach, entry->maker)->invoke_ns > op_at(reach, *deletion - 1)->return_ns)
            *deletion = 0; /* a later put or delete has ended it */
    }
    for (uint32_t i = 1; i < reach->versions->item_count; i++) {
        bool doubtful;
        if (deletions[i] != 0 &&
            has_older_data(reach, &reach->versions->items[i],
                           calls_surely_began_ns(&reach->calls, deletions[i] - 1), &doubtful))
            add(findings, (struct reach_finding){.kind = REACH_RESURRECTED,
                                                 .op = deletions[i] - 1,
                                                 .doubtful = doubtful});
    }
    free(deletions);
}

/* ---- Torn transactions ---- */

static enum reach_part part_of(const struct reach *reach, uint32_t op)
{
    const struct versions_entry *entries = reach->versions->at;
    const struct call call = calls_of(&reach->calls, op);
    const struct versions_item *item = &reach->versions->items[entries[call.version].item];
    bool is_gone = item->absent || item->last == 0 || entries[item->last].deletion;
    enum reach_part part = REACH_PART_MISSING;
    struct reach_loss loss;
    if (call.unseen)
        return !reach_explain_unseen(reach, &call, &loss) ? REACH_PART_STANDS
               : loss.doubtful                            ? REACH_PART_DOUBTFUL
                                                          : REACH_PART_MISSING;
    if (call.version == 0)
        return call.unanswered && op_at(reach, op)->kind == HISTORY_PUT ? REACH_PART_UNSEEN
                                                                        : REACH_PART_NONE;
    for (uint32_t i = call.version; i != 0; i = entries[i].twin) {
        bool stands = entries[i].kept && !reach->marks[i].undone;
        enum reach_part own = reach->marks[i].doubtful ? REACH_PART_DOUBTFUL
                              : stands                 ? REACH_PART_STANDS
                                                       : REACH_PART_MISSING;
        if (entries[i].told != VERSIONS_NO_OP)
            return own == REACH_PART_MISSING && entries[i].deletion && is_gone ? REACH_PART_NONE
                                                                               : own;
        part = own == REACH_PART_MISSING || part == REACH_PART_STANDS ? part : own;
    }
    return part;
}

static void judge_transaction(const struct reach *reach, uint32_t first, uint32_t count,
                              struct buf *parts, struct buf *findings)
{
    uint32_t counts[REACH_PART_COUNT] = {0};
    buf_reset(parts);
    for (uint32_t i = first; i < first + count; i++) {
        if (calls_of(&reach->calls, i).last != i)
            return; /* its last try stands for it */
        buf_append_u8(parts, (uint8_t)part_of(reach, i));
        counts[parts->at[i - first]]++;
    }
    uint32_t stand = counts[REACH_PART_STANDS], missing = counts[REACH_PART_MISSING];
    uint32_t open = counts[REACH_PART_DOUBTFUL] + counts[REACH_PART_UNSEEN];
    bool may_stand = stand + counts[REACH_PART_DOUBTFUL] > 0;
    if (may_stand && missing + open > 0 && stand + missing + open > 1)
        add(findings,
            (struct reach_finding){.kind = REACH_TORN,
                                   .op = first,
                                   .count = count,
                                   .parts = arena_copy(&reach->versions->arena, parts->at, count),
                                   .doubtful = stand == 0 || missing == 0});
}

/* The operations of one request follow each other. */
static void find_torn(const struct reach *reach, struct buf *findings)
{
    struct buf parts cleanup(buf_deinit) = {0};
    for (uint32_t first = 0, end = 0; first < reach->history->count; first = end) {
        const struct history_op *op = op_at(reach, first);
        for (end = first + 1; end < reach->history->count; end++)
            if (op_at(reach, end)->invoke_ns != op->invoke_ns ||
                op_at(reach, end)->return_ns != op->return_ns ||
                op_at(reach, end)->client != op->client)
                break;
        if (op->transactional && reach_judges(reach, op))
            judge_transaction(reach, first, end - first, &parts, findings);
    }
}

/* ---- Conditions that held twice ---- */

static uint32_t grantee(const struct versions_entry *entry)
{
    return entry->told != VERSIONS_NO_OP ? entry->told : entry->maker;
}

/* A call that was never acknowledged counts once: its client may read the item and find its lock.
 */
static bool is_grant(const struct reach *reach, const struct versions_entry *entry)
{
    if (grantee(entry) == VERSIONS_NO_OP || !op_at(reach, grantee(entry))->conditional)
        return false;
    const struct call call = calls_of(&reach->calls, grantee(entry));
    return entry->told != VERSIONS_NO_OP ||
           (call.told == VERSIONS_NO_OP && &reach->versions->at[call.version] == entry);
}

/* The grants of an item have seen each other exactly if no two follow the same earlier grant.
 * `earlier` and `followers` are by version; followers[0] is of the grants that follow none. */
static void judge_grants(const struct reach *reach, struct reach_line line, uint32_t *earlier,
                         uint32_t *followers, struct buf *findings)
{
    const struct versions_entry *entries = reach->versions->at;
    struct reach_finding found = {.kind = REACH_GRANTED_TWICE, .op = VERSIONS_NO_OP};
    followers[0] = 0;
    for (uint32_t turn = 0; turn < 2 * line.count; turn++) {
        const struct versions_entry *entry = line.at[turn % line.count];
        /* With plain wall clocks a version can be below its parent. Those take the second round. */
        if ((version_compare(entries[entry->parent].version, entry->version) < 0) !=
            (turn < line.count))
            continue;
        uint32_t number = (uint32_t)(entry - entries);
        earlier[number] =
            is_grant(reach, &entries[entry->parent]) ? entry->parent : earlier[entry->parent];
        if (!is_grant(reach, entry))
            continue;
        uint32_t rival = followers[earlier[number]];
        followers[earlier[number]] = number;
        bool doubtful = reach->marks[rival].doubtful || reach->marks[number].doubtful ||
                        entries[rival].told == VERSIONS_NO_OP || entry->told == VERSIONS_NO_OP;
        if (rival == 0 || (entries[rival].kept && entry->kept) ||
            !(reach_judges(reach, op_at(reach, grantee(&entries[rival]))) ||
              reach_judges(reach, op_at(reach, grantee(entry)))))
            continue;
        if (found.op == VERSIONS_NO_OP || (found.doubtful && !doubtful))
            found = (struct reach_finding){.kind = found.kind,
                                           .op = grantee(&entries[rival]),
                                           .other = grantee(entry),
                                           .doubtful = doubtful};
    }
    if (found.op != VERSIONS_NO_OP)
        add(findings, found);
}

/* Whether a grant has met a write that the history lacks, and which may have had a condition. */
static bool has_unknown_rival(const struct reach *reach, struct reach_line line)
{
    bool granted = false, stranger = false, apart = false;
    for (uint32_t i = 0; i < line.count; i++) {
        bool grant = is_grant(reach, line.at[i]);
        bool strange = line.at[i]->maker == VERSIONS_NO_OP && !line.at[i]->deletion;
        granted |= grant;
        stranger |= strange;
        apart |= (grant || strange) && !line.at[i]->kept;
    }
    return granted && stranger && apart;
}

static void find_granted_twice(const struct reach *reach, struct buf *findings, bool *ret_unknown)
{
    uint32_t *earlier = xcalloc(reach->versions->count, sizeof(*earlier));
    uint32_t *followers = xcalloc(reach->versions->count, sizeof(*followers));
    for (struct reach_line line = {0}; reach_next_line(reach, &line);) {
        judge_grants(reach, line, earlier, followers, findings);
        *ret_unknown |= reach->versions->has_past && has_unknown_rival(reach, line);
    }
    free(earlier);
    free(followers);
}

void reach_find_findings(const struct reach *reach, struct reach_losses *to)
{
    struct buf findings = {0};
    find_resurrected(reach, &findings);
    find_torn(reach, &findings);
    find_granted_twice(reach, &findings, &to->grants_unknown);
    to->findings = (struct reach_finding *)(void *)findings.at;
    to->finding_count = (uint32_t)(findings.len / sizeof(*to->findings));
}
