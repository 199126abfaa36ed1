/* SPDX-License-Identifier: Apache-2.0 */
/* The Regions are asked often for a while after each event, and seldom otherwise. Their answers are
 * parsed on the thread that also serves the front door, so long answers make the pauses longer. */

#include "chaos/live/monitor/chronicle.h"

#include <fcntl.h>
#include <malloc.h>
#include <sys/stat.h>
#include <unistd.h>

#include "chaos/base/text/text.h"
#include "chaos/live/monitor/chronicle_faults.h"
#include "chaos/live/monitor/review.h"
#include "conflict/base/alloc.h"

enum {
    QUICK_MS = 100,
    QUICK_ROUNDS = 30, /* after an event */
    SLOW_MS = 1000,
    ROUND_BYTES = 128 * 1024, /* each so many bytes of answers add one pause */
    SAMPLES_MAX = 8192,
    SPARE_BYTES = 4 << 20, /* of free memory that a thread may keep */
    LOSSES_MAX = 1024,
    CENSUS_PAST_BYTES = 16 << 20 /* see watch_renew_census */
};

_Static_assert(SCENARIO_REGIONS_MAX == 8, "the refusal names the limit");
static const char too_many[] =
    "only a cluster of up to 8 Regions, witnesses included, can be judged";

struct chronicle {
    struct cluster *cluster;
    struct scenario scenario;
    struct outcome record;
    struct chronicle_faults faults;
    struct watch *watch; /* NULL: the cluster has too many Regions */
    struct review *review;
    struct watch_wait wait;
    uv_timer_t timer;
    uint32_t quick_rounds;
    int stores[SCENARIO_REGIONS_MAX]; /* a file of each Region's last store; -1: none */
};

/* ---- Samples ---- */

/* Drops every second sample of the older half, so that recent times keep their detail. */
static void thin_samples(struct outcome *record)
{
    uint32_t kept = 0;
    for (uint32_t i = 0; i < record->sample_count; i++)
        if (i % 2 == 0 || i >= record->sample_count / 2)
            record->samples[kept++] = record->samples[i];
    memset(record->samples + kept, 0, (record->sample_count - kept) * sizeof(*record->samples));
    record->sample_count = kept;
}

static void take_sample(struct chronicle *chronicle)
{
    if (chronicle->record.sample_count == SAMPLES_MAX)
        thin_samples(&chronicle->record);
    watch_sample(chronicle->watch, uv_hrtime());
}

static void ask(uv_timer_t *timer)
{
    struct chronicle *chronicle = container_of(timer, struct chronicle, timer);
    watch_refresh(chronicle->watch, &chronicle->wait);
}

static uint64_t pause_ms(const struct chronicle *chronicle)
{
    return (chronicle->quick_rounds > 0 ? QUICK_MS : SLOW_MS) *
           (1 + watch_answer_bytes(chronicle->watch) / ROUND_BYTES);
}

static void on_heard(struct watch_wait *wait, bool heard)
{
    struct chronicle *chronicle = container_of(wait, struct chronicle, wait);
    if (!heard)
        return;
    take_sample(chronicle);
    review_forget(chronicle->review, watch_renew_census(chronicle->watch, CENSUS_PAST_BYTES));
    chronicle->quick_rounds -= chronicle->quick_rounds > 0;
    uv_timer_start(&chronicle->timer, ask, pause_ms(chronicle), 0);
}

/* ---- Losses ---- */

static void note_loss(struct chronicle *chronicle, const struct site *site,
                      enum outcome_loss_why why)
{
    struct outcome *record = &chronicle->record;
    if (chronicle->stores[site->index] < 0)
        return; /* it has not served since its last loss */
    close(chronicle->stores[site->index]);
    chronicle->stores[site->index] = -1;
    if (record->disk_loss_count == LOSSES_MAX) {
        review_forget(chronicle->review, record->disk_losses[0].at_ns + 1);
        memmove(record->disk_losses, record->disk_losses + 1,
                --record->disk_loss_count * sizeof(*record->disk_losses));
    }
    outcome_lost(record, site->dead_ns, (uint8_t)site->index, why, false);
    review_tell_loss(chronicle->review, &record->disk_losses[record->disk_loss_count - 1]);
}

/* A Region may come back with another store: it has set a damaged one aside, or the user has
 * deleted its directory. LevelDB's LOCK file lasts as long as its store, and an open descriptor
 * keeps the file's number from being used again. Rows in PostgreSQL outlast their directory, so
 * there the descriptor only says that the Region has served. A store that is only older looks the
 * same from outside, so the Region tells of that. */
static void compare_store(struct chronicle *chronicle, const struct site *site)
{
    bool leveldb = site_store_url(site) == NULL;
    char *path = text_new("%s/%s/%s", chronicle->cluster->data, site->name, leveldb ? "LOCK" : ".");
    int *store = &chronicle->stores[site->index];
    struct stat before, now;
    if (leveldb && *store >= 0 && fstat(*store, &before) == 0 && stat(path, &now) == 0 &&
        before.st_ino != now.st_ino)
        note_loss(chronicle, site,
                  before.st_nlink == 0 ? OUTCOME_LOSS_WIPED : OUTCOME_LOSS_DISCARDED);
    if (site->store.rewound)
        note_loss(chronicle, site, OUTCOME_LOSS_REWOUND);
    if (*store < 0)
        *store = open(path, O_PATH | O_CLOEXEC);
    free(path);
}

/* ---- Growth ---- */

static void describe_sites(const struct cluster *cluster, struct scenario_cluster *to)
{
    const struct config *config = cluster->config;
    to->region_count = (uint8_t)cluster->site_count;
    to->data_count = (uint8_t)config->region_count;
    to->added_count = (uint8_t)(cluster->site_count - config->region_count - config->witness_count);
    for (uint32_t i = 0; i < cluster->site_count; i++)
        to->region[i] = (struct scenario_region){cluster->sites[i].region, cluster->sites[i].name};
}

static void add_site(struct chronicle *chronicle, const struct site *site)
{
    if (site->index >= SCENARIO_REGIONS_MAX) {
        chronicle->cluster->events.listener = NULL;
        review_give_up(chronicle->review, too_many);
        return;
    }
    describe_sites(chronicle->cluster, &chronicle->scenario.cluster);
    watch_add_sites(chronicle->watch);
    chronicle_faults_add_links(&chronicle->faults);
    for (uint32_t i = 0; i < chronicle->record.sample_count; i++)
        chronicle->record.samples[i].region[site->index].absent = true;
}

/* ---- Events ---- */

static void on_event(void *context, const struct cluster_event *event)
{
    struct chronicle *chronicle = context;
    struct bytes kind = bytes_text(event->kind);
    bool of_process = bytes_is(kind, "up") || bytes_is(kind, "down") || bytes_is(kind, "paused");
    if (bytes_is(kind, NEWCOMER_EVENT))
        add_site(chronicle, event->site);
    if (chronicle->cluster->stopping || (event->command == NULL && !of_process))
        return;
    chronicle_faults_update(&chronicle->faults, event);
    review_forget(chronicle->review, chronicle->faults.forgotten_ns);
    if (bytes_is(kind, "wipe"))
        note_loss(chronicle, event->site, OUTCOME_LOSS_WIPED);
    else if (bytes_is(kind, "forget"))
        note_loss(chronicle, event->site, OUTCOME_LOSS_FORGOTTEN);
    else if (bytes_is(kind, "up"))
        compare_store(chronicle, event->site);
    else if (of_process)
        take_sample(chronicle);
    chronicle->quick_rounds = QUICK_ROUNDS;
    uint64_t due_ms = bytes_is(kind, "up") ? 0 : pause_ms(chronicle);
    if (uv_is_active((uv_handle_t *)&chronicle->timer) &&
        uv_timer_get_due_in(&chronicle->timer) > due_ms)
        uv_timer_start(&chronicle->timer, ask, due_ms, 0);
}

/* ---- Life ---- */

/* The cluster as the scenario of a program, with the default budgets. It points to no memory of its
 * own, so a review that is still being judged can outlive it. */
static void describe(const struct cluster *cluster, struct scenario *ret)
{
    const struct config *config = cluster->config;
    struct scenario usual;
    struct buf error cleanup(buf_deinit) = {0};
    scenario_init(&usual);
    check(scenario_read(
        &usual, "up",
        bytes_literal(
            "{name: up, workload: {kind: exec, exec: [program]}, phases: [{name: up, for: 1s}]}"),
        &error));
    *ret = (struct scenario){
        .name = "tidemark up",
        .about = "",
        .seed = config->seed,
        .cluster = {.durability =
                        config->durability == DURABILITY_FSYNC ? SCENARIO_FSYNC : SCENARIO_OS,
                    .clock = config->clock == CLOCK_HYBRID ? SCENARIO_HYBRID : SCENARIO_WALL},
        .workload = usual.workload,
        .budgets = usual.budgets};
    ret->workload.exec = NULL;
    describe_sites(cluster, &ret->cluster);
    scenario_deinit(&usual);
}

static void begin_record(struct chronicle *chronicle)
{
    struct cluster *cluster = chronicle->cluster;
    struct outcome *record = &chronicle->record;
    /* glibc would raise both limits with each large block, and malloc_trim does not reach the top
     * of a worker's heap: each worker would keep up to 64 MiB after a report. */
    (void)mallopt(M_TRIM_THRESHOLD, SPARE_BYTES);
    (void)mallopt(M_MMAP_THRESHOLD, SPARE_BYTES / 2);
    describe(cluster, &chronicle->scenario);
    outcome_init(record, &chronicle->scenario);
    loop_update_time(cluster->loop);
    record->ongoing = true;
    record->began_ns = cluster->loop->mono_ns;
    record->began_wall_ms = cluster->loop->wall_ms;
    for (uint32_t i = 0; i < SCENARIO_REGIONS_MAX; i++)
        chronicle->stores[i] = -1;
    chronicle_faults_init(&chronicle->faults, cluster, record);
    chronicle->watch = watch_new(cluster, record);
    chronicle->wait.done = on_heard;
    cluster->events.listener = on_event;
    cluster->events.context = chronicle;
    uv_timer_start(&chronicle->timer, ask, SLOW_MS, 0);
}

struct chronicle *chronicle_open(struct control *control, struct door *door)
{
    struct chronicle *chronicle = xcalloc(1, sizeof(*chronicle));
    const char *refusal = NULL;
    chronicle->cluster = control->cluster;
    check(uv_timer_init(&control->cluster->loop->uv, &chronicle->timer) == 0);
    if (door_journal(door) == NULL)
        refusal = "the journal is off; start `tidemark up` without `--journal off`";
    if (control->cluster->site_count > SCENARIO_REGIONS_MAX)
        refusal = too_many;
    else
        begin_record(chronicle);
    for (uint32_t i = 0; i < control->cluster->site_count && control->resets == 0; i++)
        chronicle->record.resumed |= site_has_store(&control->cluster->sites[i]);
    chronicle->review = review_new(
        &(struct review_config){control, door, chronicle->watch, &chronicle->record, refusal});
    return chronicle;
}

static void on_timer_closed(uv_handle_t *handle)
{
    free(container_of((uv_timer_t *)handle, struct chronicle, timer));
}

void chronicle_close(struct chronicle *chronicle)
{
    review_close(chronicle->review);
    if (chronicle->watch != NULL) {
        chronicle->cluster->events.listener = NULL;
        for (uint32_t i = 0; i < SCENARIO_REGIONS_MAX; i++)
            if (chronicle->stores[i] >= 0)
                close(chronicle->stores[i]);
        watch_free(chronicle->watch);
        chronicle_faults_deinit(&chronicle->faults);
        outcome_deinit(&chronicle->record);
    }
    uv_close((uv_handle_t *)&chronicle->timer, on_timer_closed);
}
