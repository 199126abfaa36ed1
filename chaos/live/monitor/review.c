/* SPDX-License-Identifier: Apache-2.0 */
/* One job is under way at a time, since judging holds the whole history in memory. Its stages:
 *
 *     ask the Regions -> make the outcome -> read the ledgers -> flush the journal -> judge
 *       ^________| again while writes of a lost Region arrive      ^-- read items --|
 *
 * The outcome ends before the Regions are asked, so their answers cover every write in it.
 * Requests that hang at the front door at that moment are judged as requests without an answer.
 * If the judge has questions, their items are read. The program may have written them meanwhile, so
 * the journal is read once more, and its later rows explain what the items show. */

#include <malloc.h>

#include "chaos/base/text/text.h"
#include "chaos/journal/block.h"
#include "chaos/journal/quality.h"
#include "chaos/journal/reader.h"
#include "chaos/journal/writer.h"
#include "chaos/live/control/console.h"
#include "chaos/live/monitor/ledger.h"
#include "chaos/live/monitor/look.h"
#include "chaos/live/monitor/review_internal.h"
#include "chaos/report/record/intake.h"
#include "chaos/report/record/saved.h"
#include "conflict/base/alloc.h"

enum {
    STILL_MS = 100,       /* between two answers whose numbers are compared */
    SETTLE_MS_MAX = 2000, /* then the job goes on, and says that the numbers may still change */
    LEDGERS_MS_MAX = 3000,
    FLUSH_POLL_MS = 2,
    FLUSH_MS_MAX = 10000,
    ALONE_NAMED_MAX = 10 /* tables without a replica that are named for one loss */
};

struct review {
    struct review_config config;
    struct cluster *cluster;
    char *journal;     /* its directory */
    uint64_t whole_ns; /* review_forget */
    struct list waiting;
    uint32_t waiting_count;
    struct review_job *untold; /* the waiting job that takes further losses; or NULL */

    struct review_job *job; /* that is under way; or NULL */
    uint64_t deadline_ns;   /* of its stage */
    uint64_t asked_ns;
    uint64_t inherited; /* of review_is_settled */
    uint64_t mark;      /* of the journal */
    struct watch_wait wait;
    struct ledger_reading *ledger;
    uv_timer_t timer;
    uv_work_t work;
    bool working, closed;
    atomic_bool closing;
};

static void begin_job(struct review *review);

const struct review_config *review_config(const struct review *review)
{
    return &review->config;
}

const char *review_end_reason(const struct cluster *cluster)
{
    const char *reason = cluster_interruption(cluster);
    return reason != NULL ? reason : "the cluster is stopping"; /* a run closes its review first */
}

static void free_job(struct review_job *job)
{
    look_free(job->look);
    if (job->outcome.scenario != NULL)
        outcome_deinit(&job->outcome);
    buf_deinit(&job->unanswered);
    buf_deinit(&job->answer);
    free(job);
}

static void free_if_done(struct review *review)
{
    if (!review->closed || review->working)
        return;
    if (review->job != NULL)
        free_job(review->job);
    free(review->journal);
    free(review);
}

static void refuse(struct review *review, struct review_job *job, int status, const char *why)
{
    if (job != NULL && job->exchange != NULL)
        control_fail(review->config.control, steal(&job->exchange), status, "%s", why);
}

static void end_job(struct review *review)
{
    free_job(steal(&review->job));
    begin_job(review);
}

/* A run also prints the event and keeps it for its report. */
static void say(struct review *review, uint8_t region, const char *text)
{
    struct cluster *cluster = review->cluster;
    events_add(cluster, "loss", &cluster->sites[region], NULL, "%s.", text);
    if (!review->config.record->ongoing)
        outcome_event(review->config.record, cluster->loop->mono_ns, SCENARIO_REGION_NONE, "loss",
                      "%s", text);
}

static void say_unknown(struct review *review, const struct outcome_loss *loss, const char *why)
{
    char *text = text_new("%s lost an unknown number of acknowledged writes: %s",
                          review->cluster->sites[loss->region].name, why);
    say(review, loss->region, text);
    free(text);
}

/* For a job that was waiting when review_give_up was called. */
static void turn_down(struct review *review, struct review_job *job)
{
    refuse(review, job, 409, review->config.refusal);
    for (uint32_t i = 0; i < job->loss_count; i++)
        say_unknown(review, &job->losses[i], review->config.refusal);
}

/* ---- Requests under way ---- */

/* A healthy cluster under load always has young requests under way. They are not judged. */
static void note_unanswered(void *context, const struct journal_row *row)
{
    struct review_job *job = context;
    struct journal_row kept = *row;
    bool young = row->waiting && row->end_ns - row->start_ns < RTO_HUNG_NS;
    if (job->intake == NULL && (row->loader || young))
        return;
    if (!quality_is_about_items(row->kind) || job->unanswered.len > REVIEW_BODIES_BYTES_MAX)
        kept.request = BYTES_NONE;
    block_append_row(&kept, BYTES_NONE, &job->unanswered);
}

static void visit_under_way(struct review *review, uint64_t now_ns)
{
    buf_reset(&review->job->unanswered);
    door_visit_under_way(review->config.door, now_ns, note_unanswered, review->job);
}

static void add_unanswered(const struct review_job *job)
{
    struct block_entry entry;
    for (struct bytes rest = buf_view(&job->unanswered); block_take_entry(&rest, &entry);) {
        entry.row.waiting = entry.row.left_ns == 0;
        intake_row(job->intake, &entry.row, &(struct tail){0});
    }
}

/* ---- Judging ---- */

static void judge(uv_work_t *work)
{
    struct review *review = container_of(work, struct review, work);
    struct review_job *job = review->job;
    struct outcome *outcome = &job->outcome;
    struct buf error cleanup(buf_deinit) = {0};
    bool again = job->intake != NULL;
    if (again)
        intake_go_on(job->intake);
    else
        job->intake = intake_begin(outcome);
    const struct journal_recent recent = {again ? outcome->ended_ns : outcome->began_ns,
                                          &review->closing};
    struct saved_journal rows = {.intake = job->intake, .recent = &recent};
    if (!saved_journal_convert(&rows, review->journal, &error))
        job->lack = "the journal can't be read";
    add_unanswered(job);
    outcome->tally.has_gap |= job->lack != NULL;
    if (!again && !review->closing)
        job->look = look_new(outcome);
    if (job->look != NULL || review->closing)
        return;
    outcome_judge(outcome, NULL);
    review_answer(job);
    outcome_deinit(outcome);
    malloc_trim(0);
}

static void flush_journal(uv_timer_t *timer);

static void on_looked(void *context)
{
    struct review *review = context;
    visit_under_way(review, uv_hrtime());
    uv_timer_start(&review->timer, flush_journal, 0, 0);
}

static void on_judged(uv_work_t *work, int status)
{
    struct review *review = container_of(work, struct review, work);
    struct review_job *job = review->job;
    check(status == 0);
    review->working = false;
    if (review->closing) {
        free_if_done(review);
        return;
    }
    if (job->look != NULL) {
        look_begin(job->look, review->cluster, on_looked, review);
        return;
    }
    const char *text = (const char *)job->answer.at;
    for (uint32_t i = 0; i < job->loss_count; i++, text += strlen(text) + 1)
        say(review, job->losses[i].region, text);
    if (job->kind == REVIEW_HTML)
        console_serve_report(buf_view(&job->answer), job->exchange);
    else if (job->kind != REVIEW_LOSSES)
        control_answer_text(review->config.control, job->exchange, buf_view(&job->answer));
    end_job(review);
}

static void await_journal(uv_timer_t *timer)
{
    struct review *review = container_of(timer, struct review, timer);
    enum journal_progress progress =
        journal_has_written(door_journal(review->config.door), review->mark);
    if (progress == JOURNAL_WRITING && uv_hrtime() < review->deadline_ns)
        return;
    if (progress != JOURNAL_WRITTEN)
        review->job->lack = "the newest requests could not be written to the journal";
    uv_timer_stop(timer);
    review->working = true;
    check(uv_queue_work(timer->loop, &review->work, judge, on_judged) == 0);
}

static void flush_journal(uv_timer_t *timer)
{
    struct review *review = container_of(timer, struct review, timer);
    ledger_free(steal(&review->ledger));
    look_free(steal(&review->job->look));
    review->mark = journal_flush(door_journal(review->config.door));
    review->deadline_ns = uv_hrtime() + FLUSH_MS_MAX * REVIEW_MS_NS;
    uv_timer_start(&review->timer, await_journal, 0, FLUSH_POLL_MS);
}

/* Without the ledgers the judge is in doubt about more writes, and says so. */
static void on_ledgers(void *context, bool good, const char *error)
{
    struct review *review = context;
    (void)good, (void)error;
    uv_timer_start(&review->timer, flush_journal, 0, 0);
}

/* ---- Asking the Regions ---- */

static void ask(uv_timer_t *timer)
{
    struct review *review = container_of(timer, struct review, timer);
    review->asked_ns = uv_hrtime();
    visit_under_way(review, review->asked_ns);
    watch_refresh(review->config.watch, &review->wait);
}

static bool knows_table(const struct review *review, const char *name)
{
    const struct census_table *table = watch_census(review->config.watch)->tables;
    while (table != NULL && !(table->counted && strcmp(table->name, name) == 0))
        table = table->hh.next;
    return table != NULL;
}

static void on_heard(struct watch_wait *wait, bool heard)
{
    struct review *review = container_of(wait, struct review, wait);
    struct review_job *job = review->job;
    if (!heard || review->cluster->stopping)
        return; /* review_close refuses the job */
    if (review->config.refusal != NULL) {
        turn_down(review, job);
        end_job(review);
        return;
    }
    bool compared = job->unsettled; /* these are not the first answers */
    job->unsettled = !review_is_settled(&review->config, review->asked_ns, &review->inherited);
    if (job->unsettled && (!compared || uv_hrtime() < review->deadline_ns)) {
        uv_timer_start(&review->timer, ask, STILL_MS, 0);
        return;
    }
    if (job->table[0] != 0 && !knows_table(review, job->table)) {
        refuse(review, job, 404, "table: no table of this name is judged in this cluster");
        end_job(review);
        return;
    }
    review_outcome(&review->config, review->whole_ns, review->asked_ns, job);
    review->ledger = ledger_read(review->cluster, NULL, &job->outcome, on_ledgers, review);
    uv_timer_start(&review->timer, flush_journal, review->ledger == NULL ? 0 : LEDGERS_MS_MAX, 0);
}

/* ---- The queue ---- */

static void begin_job(struct review *review)
{
    for (struct list *link; review->job == NULL && (link = list_take(&review->waiting)) != NULL;) {
        struct review_job *job = container_of(link, struct review_job, link);
        if (job == review->untold)
            review->untold = NULL;
        else
            review->waiting_count--;
        if (job->exchange != NULL && exchange_gone(job->exchange)) {
            exchange_abort(job->exchange);
            free_job(job);
            continue;
        }
        review->job = job;
        review->inherited = UINT64_MAX;
        review->deadline_ns = uv_hrtime() + SETTLE_MS_MAX * REVIEW_MS_NS;
        uv_timer_start(&review->timer, ask, 0, 0);
    }
}

void review_enqueue(struct review *review, struct review_job *job)
{
    if (review->waiting_count == REVIEW_WAITING_MAX) {
        refuse(review, job, 503, "too many reports are waiting to be made: ask again later");
        free_job(job);
        return;
    }
    review->waiting_count++;
    list_append(&review->waiting, &job->link);
    begin_job(review);
}

static void tell_alone(struct review *review, const struct outcome_loss *loss)
{
    const struct census_table *table = watch_census(review->config.watch)->tables;
    const char *region = review->cluster->sites[loss->region].name;
    char text[TABLE_NAME_MAX + 128];
    uint32_t count = 0;
    for (; table != NULL; table = table->hh.next) {
        bool alone = census_was_alone(table, loss);
        if (!(alone || census_was_last(table, loss, review->config.record)) ||
            ++count > ALONE_NAMED_MAX)
            continue;
        snprintf(text, sizeof(text), "table %s has no replica %soutside %s: it is lost",
                 table->name, alone ? "" : "left ", region);
        say(review, loss->region, text);
    }
    if (count <= ALONE_NAMED_MAX)
        return;
    snprintf(text, sizeof(text), "in all, %u tables have no replica outside %s", count, region);
    say(review, loss->region, text);
}

void review_tell_loss(struct review *review, const struct outcome_loss *loss)
{
    const struct site *site = &review->cluster->sites[loss->region];
    const char *refusal = review->config.refusal;
    /* A witness has the last copy of a write only after another loss. */
    if ((site->witness && review->config.record->lost_regions == UINT64_C(1) << loss->region) ||
        loss->why == OUTCOME_LOSS_DOWN)
        return;
    tell_alone(review, loss);
    if (review->untold != NULL && review->untold->loss_count == REVIEW_LOSSES_MAX)
        refusal = "too many losses are waiting to be counted";
    if (refusal != NULL) {
        say_unknown(review, loss, refusal);
        return;
    }
    if (review->untold == NULL) {
        review->untold = xcalloc(1, sizeof(*review->untold));
        review->untold->kind = REVIEW_LOSSES;
        list_append(&review->waiting, &review->untold->link);
    }
    review->untold->losses[review->untold->loss_count++] = *loss;
    begin_job(review);
}

bool review_is_telling(const struct review *review)
{
    return review->untold != NULL || (review->job != NULL && review->job->kind == REVIEW_LOSSES);
}

void review_give_up(struct review *review, const char *refusal)
{
    review->config.refusal = refusal;
}

void review_forget(struct review *review, uint64_t before_ns)
{
    if (before_ns > review->whole_ns)
        review->whole_ns = before_ns;
}

/* ---- Life ---- */

struct review *review_new(const struct review_config *config)
{
    struct review *review = xcalloc(1, sizeof(*review));
    review->config = *config;
    review->cluster = config->control->cluster;
    review->journal = text_new("%s/" JOURNAL_DIRECTORY, review->cluster->data);
    review->wait.done = on_heard;
    list_init(&review->waiting);
    check(uv_timer_init(&review->cluster->loop->uv, &review->timer) == 0);
    config->control->hook = (struct control_hook){review_api, review};
    return review;
}

static void on_timer_closed(uv_handle_t *handle)
{
    struct review *review = container_of((uv_timer_t *)handle, struct review, timer);
    review->closed = true;
    free_if_done(review);
}

void review_close(struct review *review)
{
    if (review == NULL)
        return;
    review->closing = true;
    review->config.control->hook = (struct control_hook){0};
    ledger_free(review->ledger);
    if (review->job != NULL && !review->working)
        look_free(steal(&review->job->look));
    refuse(review, review->job, 503, review_end_reason(review->cluster));
    for (struct list *link; (link = list_take(&review->waiting)) != NULL;) {
        struct review_job *job = container_of(link, struct review_job, link);
        refuse(review, job, 503, review_end_reason(review->cluster));
        free_job(job);
    }
    uv_close((uv_handle_t *)&review->timer, on_timer_closed);
}
