/* SPDX-License-Identifier: Apache-2.0 */
/* An acknowledged write is missing if the item's last version neither is it nor descends from it.
 * The log numbers then give the reason. Where they cannot, the ledger does: a write that reached a
 * survivor and was overwritten there has a row, or a descendant with a row. */

#include "chaos/check/reach.h"

#include <inttypes.h>

#include "chaos/check/reach_internal.h"
#include "chaos/history/items.h"
#include "conflict/base/alloc.h"

/* ---- Evidence ---- */

static void read_items(struct versions *versions, uint32_t table)
{
    const struct remains *remains = &versions->tables[table].remains;
    for (uint32_t i = 0; remains->listed && i < remains->item_count; i++) {
        const struct remains_item *row = &remains->items[i];
        uint32_t number = versions_find_item(versions, table, bytes_text(row->key));
        if (number == 0)
            continue;
        struct versions_item *item = &versions->items[number];
        uint32_t version = versions_get(versions, number, row->version, row->deleted);
        if (version_compare(row->version, versions->at[item->last].version) > 0)
            item->last = version;
    }
}

static void read_conflicts(struct reach *reach)
{
    const struct reach_options *options = reach->options;
    struct versions *versions = reach->versions;
    for (uint32_t i = 0; i < options->conflict_count; i++) {
        const struct remains_conflict *row = &options->conflicts[i];
        uint32_t item = versions_find_conflict(versions, row);
        if (item == 0)
            continue;
        uint32_t winner = versions_get(versions, item, row->winner, row->winner_deleted);
        uint32_t loser = versions_get(versions, item, row->loser, row->loser_deleted);
        reach->marks[loser].in_ledger = true;
        reach->marks[loser].image = row->image;
        reach->marks[loser].seen = row->loser_seen;
        reach->marks[winner].seen = row->winner_seen;
        reach->marks[loser].lost_in |= row->regions | reach_origin(reach, row->winner);
    }
}

static uint32_t version_of(struct versions *versions, const struct reach_reading *reading)
{
    return version_is_none(reading->version)
               ? 0
               : versions_get(versions, reading->item, reading->version, reading->deleted);
}

/* By item: its greatest version that the survivors are certain to have, or to get. */
static uint32_t *find_greatest_arrived(const struct reach *reach)
{
    const struct versions_entry *entries = reach->versions->at;
    uint32_t *greatest = xcalloc(reach->versions->item_count, sizeof(*greatest));
    for (uint32_t i = 1; i < reach->versions->count; i++)
        if (reach->marks[i].arrival == REACH_ARRIVED && entries[i].told != VERSIONS_NO_OP &&
            version_compare(entries[i].version, entries[greatest[entries[i].item]].version) > 0)
            greatest[entries[i].item] = i;
    return greatest;
}

/* After a fault, the members of a strong table apply their logs only when they have a leader again.
 * So a row that is older than a write of a quorum is passed over. Other rows settle all doubt. */
static void take_readings(struct reach *reach)
{
    struct versions *versions = reach->versions;
    uint32_t *greatest = find_greatest_arrived(reach);
    for (uint32_t i = 0; i < reach->options->reading_count; i++) {
        const struct reach_reading *reading = &reach->options->readings[i];
        struct versions_item *item = &versions->items[reading->item];
        uint32_t number = version_of(versions, reading);
        if (versions_is_strong(versions, item) && (reading->behind || reach->died != 0) &&
            version_compare(reading->version, versions->at[greatest[reading->item]].version) < 0)
            continue;
        item->read = true;
        item->behind = reading->behind;
        reach->marks[number].shown_in |= UINT64_C(1) << reading->region;
        reach->marks[number].seen = reading->seen;
        if (reading->image != NULL)
            reach->marks[number].image = reading->image;
        if (version_compare(reading->version, versions->at[item->last].version) > 0)
            item->last = number;
    }
    free(greatest);
    for (uint32_t i = 1; i < versions->count; i++) {
        const struct versions_item *item = &versions->items[versions->at[i].item];
        if (item->read && reach_is_strong(reach, &versions->at[i]))
            reach->marks[i].arrival = REACH_ARRIVED;
    }
}

static void weigh_evidence(struct reach *reach)
{
    const struct reach_options *options = reach->options;
    struct versions *versions = reach->versions;
    versions_unjudge(versions, reach->history);
    for (uint32_t i = 0; i < options->death_count; i++)
        reach->died |= UINT64_C(1) << options->deaths[i].region;
    for (uint32_t i = 1; i < versions->item_count; i++)
        versions->items[i].read = versions_remains(versions, &versions->items[i])->listed;
    for (uint32_t i = 1; i < versions->table_count; i++)
        read_items(versions, i);
    for (uint32_t i = 0; i < options->reading_count; i++)
        (void)version_of(versions, &options->readings[i]);
    reach->marks =
        xcalloc(versions->count + 2 * (size_t)options->conflict_count, sizeof(*reach->marks));
    read_conflicts(reach);
    calls_init(&reach->calls, reach->history, versions, options->region_ids);
    reach_mark_arrivals(reach);
    take_readings(reach);
}

/* ---- One missing write ---- */

/* `version` may be NONE. */
static enum reach_state state_of(const struct reach *reach, const struct history_op *op,
                                 struct version version)
{
    const struct versions_item *item = &reach->versions->items[op->key];
    const struct versions_entry *last = &reach->versions->at[item->last];
    const struct remains *remains = versions_remains(reach->versions, item);
    bool later = last->maker != VERSIONS_NO_OP
                     ? reach->history->ops[last->maker].invoke_ns > op->invoke_ns
                     : version_compare(last->version, version) > 0;
    if (remains->lost) /* a Region that comes back may have any version */
        return remains->away != 0 && reach->options->ongoing ? REACH_UNREAD : REACH_GONE;
    if (reach->options->ongoing && !item->read && !remains->deleted &&
        (remains->expiring || item->unanswered_delete || reach->versions->keys_unknown))
        return REACH_UNREAD;
    if (item->last != 0 && !last->deletion && !item->absent)
        return later ? REACH_WRITTEN_AGAIN : REACH_OLDER;
    return later || item->deleted_ns > op->invoke_ns ? REACH_DELETED_LATER : REACH_GONE;
}

static struct reach_loss describe(const struct reach *reach, uint32_t told, struct version version)
{
    const struct versions *versions = reach->versions;
    const struct history_op *op = &reach->history->ops[told];
    const struct versions_item *item = &versions->items[op->key];
    const struct versions_table *table = &versions->tables[item->table];
    struct reach_loss loss = {.table = versions->names[table->name].text,
                              .table_id = table->id,
                              .key = item->key,
                              .version = version,
                              .op = told,
                              .state = (uint8_t)state_of(reach, op, version),
                              .table_deleted = table->remains.deleted && !table->retired,
                              .deletion = op->kind == HISTORY_DELETE};
    loss.now = (uint8_t)(table->remains.deleted ? REACH_DELETED_LATER : loss.state);
    return loss;
}

static void note_fate(const struct reach *reach, const struct reach_fate *fate,
                      struct reach_loss *loss)
{
    uint64_t told_ns = reach->history->ops[loss->op].return_ns;
    loss->reason = fate->last.reason;
    loss->lost_in = fate->last.region;
    loss->lost_ns = fate->last.at_ns;
    loss->held_by = fate->held_by;
    loss->age_ns = fate->until_ns > told_ns ? fate->until_ns - told_ns : 0;
    loss->doubtful |= fate->unsure;
}

static struct reach_loss explain(const struct reach *reach, const struct versions_entry *entry)
{
    const struct versions *versions = reach->versions;
    const struct versions_item *item = &versions->items[entry->item];
    const struct reach_mark *mark = reach_mark_of(reach, entry);
    struct reach_loss loss = describe(reach, entry->told, entry->version);
    bool replicated = versions->tables[item->table].modes & VERSIONS_EVENTUAL;
    bool beaten = version_compare(entry->version, versions->at[item->last].version) < 0;
    struct reach_fate fate;
    bool died = reach_find_fate(reach, entry, &fate);
    bool arrived =
        mark->arrival == REACH_UNSURE ? mark->in_ledger && beaten : mark->arrival == REACH_ARRIVED;
    loss.image = mark->image;
    loss.bytes = reach->history->ops[entry->maker].bytes;
    loss.strong = reach_is_strong(reach, entry);
    loss.doubtful = mark->doubtful;
    if (entry->kept && mark->late) {
        loss.reason = REACH_OVERWRITTEN;
        loss.late = true;
        loss.held_by = mark->undone && !loss.strong ? mark->shown_in : 0;
    } else if (mark->shown_in != 0 && !entry->kept) {
        loss.reason = REACH_OVERWRITTEN;
        loss.late = mark->late;
        loss.held_by = mark->shown_in;
    } else if (arrived && (mark->in_ledger || (replicated && (beaten || mark->doubtful)))) {
        loss.reason = REACH_OVERWRITTEN;
        loss.late = mark->late;
    } else if (arrived && !mark->doubtful && !(loss.strong && died)) {
        loss.reason = REACH_UNEXPLAINED;
    } else if (died) {
        note_fate(reach, &fate, &loss);
    } else {
        loss.reason = REACH_DISK;
        loss.lost_in = history_writer(&reach->history->ops[entry->told]);
    }
    return loss;
}

/* Had the version reached a survivor, a row or an answer would have shown it. */
bool reach_explain_unseen(const struct reach *reach, const struct call *call,
                          struct reach_loss *ret)
{
    const struct history_op *op = &reach->history->ops[call->told];
    const struct versions_item *item = &reach->versions->items[op->key];
    const struct remains *remains = versions_remains(reach->versions, item);
    struct reach_fate fate = {.unsure = !remains->lost &&
                                        (!item->read || item->has_unnamed || item->vanished)};
    if (!reach_first_death(reach, remains, UINT64_C(1) << op->region, op->invoke_ns, &fate.last))
        return false;
    fate.until_ns = fate.last.at_ns;
    fate.held_by = (uint64_t)(fate.last.reason == REACH_DOWN) << op->region;
    fate.unsure |= fate.held_by == 0 && remains->away != 0;
    *ret = describe(reach, call->told, VERSION_NONE);
    note_fate(reach, &fate, ret);
    return true;
}

/* ---- All ---- */

static int loss_order(const void *a, const void *b)
{
    const struct reach_loss *x = a, *y = b;
    return numbers_order(x->op, y->op);
}

static void find_losses(const struct reach *reach, struct reach_losses *to, struct verdict *verdict)
{
    const struct history *history = reach->history;
    struct buf found = {0};
    struct reach_loss loss;
    uint32_t acknowledged = 0, unanswered = 0;
    for (uint32_t i = 1; i < reach->versions->count; i++) {
        const struct versions_entry *entry = &reach->versions->at[i];
        if (entry->told == VERSIONS_NO_OP || !reach_judges(reach, &history->ops[entry->told]))
            continue;
        acknowledged++;
        if (entry->kept && !reach->marks[i].doubtful && !reach->marks[i].undone)
            continue;
        loss = explain(reach, entry);
        buf_append(&found, &loss, sizeof(loss));
    }
    for (uint32_t i = 0; i < reach->calls.count; i++) {
        const struct call *call = &reach->calls.at[i];
        if (!call->unseen || !reach_judges(reach, &history->ops[call->told]))
            continue;
        acknowledged++;
        if (reach_explain_unseen(reach, call, &loss))
            buf_append(&found, &loss, sizeof(loss));
    }
    for (uint32_t i = 0; i < history->count; i++)
        unanswered += history->ops[i].outcome == HISTORY_INFO &&
                      history_kind_writes((enum history_kind)history->ops[i].kind);
    verdict_figure(verdict, "acked", acknowledged);
    verdict_figure(verdict, "info", unanswered);
    to->at = (struct reach_loss *)(void *)found.at;
    to->count = (uint32_t)(found.len / sizeof(loss));
    if (to->count > 0)
        qsort(to->at, to->count, sizeof(loss), loss_order);
}

static void ask(uint32_t item, bool *asked, struct reach_losses *to)
{
    if (item != HISTORY_KEY_NONE && !asked[item])
        to->questions[to->question_count++] = item;
    if (item != HISTORY_KEY_NONE)
        asked[item] = true;
}

/* Whether a survivor that still lacks the item's last version may have a newer one, of which the
 * journal knows nothing. Time to Live makes one only where the item had an earlier version. */
static bool may_have_rival(const struct versions *versions, const struct versions_item *item)
{
    const struct remains *remains = versions_remains(versions, item);
    const struct versions_entry *last = &versions->at[item->last];
    return item->last != 0 && item->modes & VERSIONS_EVENTUAL &&
           (versions->keys_unknown || versions->has_past ||
            (remains->expiring && last->parent != 0)) &&
           item->partition < remains->log_count &&
           last->version.seq > vv_in_epoch(&remains->logs[item->partition].common,
                                           last->version.origin, version_epoch(last->version.seq));
}

/* A try that no Region has told of may have left a version, which only its row shows. */
static void find_questions(const struct reach *reach, struct reach_losses *to)
{
    const struct history_op *ops = reach->history->ops;
    bool *asked = xcalloc(reach->versions->item_count, sizeof(*asked));
    to->questions = xcalloc(reach->versions->item_count, sizeof(*to->questions));
    for (uint32_t i = 0; i < to->count; i++)
        if (to->at[i].doubtful)
            ask(ops[to->at[i].op].key, asked, to);
    for (uint32_t i = 0; i < to->finding_count; i++)
        for (uint32_t j = 0; j == 0 || j < to->findings[i].count; j++)
            ask(ops[to->findings[i].op + j].key, asked, to);
    for (uint32_t i = 0; i < reach->calls.count; i++)
        if (reach->calls.at[i].unanswered)
            ask(ops[reach->calls.at[i].last].key, asked, to);
    for (uint32_t i = 0; i < to->count; i++)
        ask(ops[to->at[i].op].key, asked, to);
    for (uint32_t i = 1; i < reach->versions->item_count; i++) {
        const struct versions_item *item = &reach->versions->items[i];
        bool may_be_back = item->last == 0 && item->deleted_ns != 0 &&
                           (reach->versions->has_past || reach->versions->keys_unknown);
        if (may_be_back || may_have_rival(reach->versions, item))
            ask(i, asked, to);
    }
    free(asked);
}

struct sums {
    uint64_t rpo, items, bytes, oldest_ns, overwritten, unexplained;
    uint64_t doubtful_rpo, doubtful_overwritten, unread;
    bool *counted; /* by item */
};

static void add_up(const struct reach *reach, const struct reach_loss *loss, struct sums *sums)
{
    const struct history_op *op = &reach->history->ops[loss->op];
    if (loss->doubtful) {
        *(reach_is_rpo(loss) ? &sums->doubtful_rpo : &sums->doubtful_overwritten) += 1;
    } else if (!reach_is_rpo(loss)) {
        *(loss->reason == REACH_OVERWRITTEN ? &sums->overwritten : &sums->unexplained) += 1;
    } else {
        bool harmed = reach_is_untouched(loss);
        sums->rpo++;
        sums->bytes += loss->bytes;
        sums->unread += loss->state == REACH_UNREAD;
        sums->oldest_ns = loss->age_ns > sums->oldest_ns ? loss->age_ns : sums->oldest_ns;
        sums->items += harmed && !sums->counted[op->key];
        sums->counted[op->key] |= harmed;
    }
}

static void accuse(const struct reach *reach, const struct reach_loss *loss,
                   struct verdict *verdict)
{
    const struct history_op *op = &reach->history->ops[loss->op];
    bool strong = loss->strong;
    if (loss->doubtful || loss->late || (loss->reason == REACH_DOWN && reach->options->ongoing) ||
        (!strong && loss->reason != REACH_UNEXPLAINED))
        return;
    if (verdict_worsen(verdict, VERDICT_WRONG, "%s: an acknowledged write is missing, %s",
                       versions_label(reach->history, op->table, op->key).text,
                       strong ? "and the table is strong" : "and no fault or conflict explains it"))
        verdict_add_op(verdict, loss->op);
}

/* `counted` has the items of rpo_items. */
static void count_deleted(const struct reach *reach, struct reach_losses *losses, bool *counted)
{
    for (uint32_t i = 0; i < losses->count; i++) {
        const struct reach_loss *loss = &losses->at[i];
        uint32_t item = reach->history->ops[loss->op].key;
        if (loss->doubtful || !reach_is_rpo(loss) || loss->state != REACH_DELETED_LATER)
            continue;
        losses->deleted_items += !counted[item];
        counted[item] = true;
    }
}

static void conclude(const struct reach *reach, struct reach_losses *losses,
                     struct verdict *verdict)
{
    struct sums sums = {.counted = xcalloc(reach->versions->item_count, sizeof(bool))};
    uint64_t promised = verdict_get(verdict, "acked"), twice = reach->versions->named_twice;
    for (uint32_t i = 0; i < losses->count; i++) {
        add_up(reach, &losses->at[i], &sums);
        accuse(reach, &losses->at[i], verdict);
    }
    count_deleted(reach, losses, sums.counted);
    free(sums.counted);
    if (twice > 0)
        verdict_worsen(verdict, VERDICT_WRONG,
                       "%" PRIu64 " write%s got the version of another write of the same item",
                       twice, plural(twice));
    verdict_figure(verdict, "rpo_count", sums.rpo);
    verdict_figure(verdict, "rpo_items", sums.items);
    verdict_figure(verdict, "rpo_ns", sums.oldest_ns);
    verdict_figure(verdict, "rpo_bytes", sums.bytes);
    verdict_figure(verdict, "lost_lww", sums.overwritten);
    verdict_figure(verdict, "lost_other", sums.unexplained);
    verdict_figure(verdict, "unjudged", sums.doubtful_rpo + twice);
    verdict_figure(verdict, "unjudged_lww", sums.doubtful_overwritten);
    verdict_figure(verdict, "unjudged_items", sums.unread);
    verdict_figure(verdict, "repeated_writes", reach->calls.repeated);
    verdict_conclude(verdict, reach->history,
                     "%" PRIu64 " acknowledged write%s; %" PRIu64 " reached no survivor, %" PRIu64
                     " lost to a concurrent write, %" PRIu64 " in doubt",
                     promised, plural(promised), sums.rpo, sums.overwritten,
                     sums.doubtful_rpo + sums.doubtful_overwritten);
}

void check_reach(const struct history *history, struct versions *versions,
                 const struct reach_options *options, struct reach_losses *ret_losses,
                 struct verdict *ret)
{
    struct reach reach = {.history = history, .versions = versions, .options = options};
    verdict_init(ret);
    weigh_evidence(&reach);
    reach_mark_descent(&reach);
    reach_mark_order(&reach);
    *ret_losses = (struct reach_losses){.repeats_unknown = reach.calls.repeats_unknown,
                                        .first_repeated = reach.calls.first_repeated,
                                        .perhaps_repeated = reach.calls.perhaps_repeated,
                                        .replaced_by_twins = reach.replaced_by_twins};
    find_losses(&reach, ret_losses, ret);
    reach_find_findings(&reach, ret_losses);
    find_questions(&reach, ret_losses);
    conclude(&reach, ret_losses, ret);
    calls_deinit(&reach.calls);
    free(reach.sorted);
    free(reach.marks);
}

void reach_losses_deinit(struct reach_losses *losses)
{
    free(losses->at);
    free(losses->findings);
    free(losses->questions);
    *losses = (struct reach_losses){0};
}
