/* SPDX-License-Identifier: Apache-2.0 */
/* A round steps the core through the inputs from the storage thread and the network, in order of
 * arrival. A round is bounded, so that the sockets are served in between. Reads that the core asks
 * for go before further inputs. The core's output is borrowed until its next step, so reads are
 * first copied into a queue. Each read is then followed by its own step, because its rows are valid
 * only until the next read. With store_readers, reads leave at the end of the round, and their
 * answers take the place of that queue in a later round. Clients' reads of many items come last,
 * and then one deferred read (read_queue.h). */

#include "region/process/driver/driver.h"

#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "net/thread/thread.h"
#include "region/process/driver/pacing.h"
#include "region/process/driver/read_lines.h"
#include "region/process/driver/read_queue.h"
#include "region/process/store/storage.h"

/* Either limit ends a round. Bytes are limited too, because large reads make large answers. */
enum { STEPS_PER_ROUND_MAX = 1024, READ_BYTES_PER_ROUND_MAX = 4 << 20 };
enum { ROUNDS_HELD_MAX = 16, LINES_NS_MIN = 1000 * 1000 };
enum { CROWDED_GROUP_BATCHES = 12, CROWDED_NS = 1000 * 1000 * 1000 };

struct queued_input {
    struct region_input in;
    uint64_t tag;     /* of a request: its number in the lines, or 0 */
    struct buf owned; /* what in.bytes views; its memory is one of the loop's spares */
};

/* `inputs` is a ring whose capacity is a power of two and grows. The limits on connections, streams
 * and operations in flight bound it and `reads`. */
struct driver {
    struct driver_config config;
    struct region *core;
    struct storage *storage;
    struct store_asker asker;

    uint64_t stored_id;        /* the batch that the last group ended with */
    bool read_requested;       /* since that group */
    uint64_t crowded_until_ns; /* the loop has short time slices until then; 0: it has none */

    bool ready;
    struct pacing pacing;
    bool paced;                /* flush() has held batches back until pacing.due_ns */
    uint32_t rounds_held;      /* for which flush() has held batches back */
    struct queued_input *held; /* inputs from peers that came before the core was ready */
    uint32_t held_cap, held_count;
    struct queued_input *inputs;
    uint32_t inputs_cap, inputs_first, input_count;
    uint32_t prefetched; /* inputs at the front that prefetch() has seen */
    struct read_queue reads;

    struct read_lines lines;
    bool serves_lines, congested;
    bool read_long; /* the lines have overrun their time, or their read is still under way */
};

/* ---- Queues ---- */

/* A ring of twice the size, its elements moved to the front. */
static void *ring_grow(void *ring, size_t element, uint32_t cap, uint32_t first)
{
    char *grown = xcalloc((size_t)cap * 2, element);
    size_t tail = (size_t)(cap - first) * element;
    memcpy(grown, (char *)ring + (size_t)first * element, tail);
    memcpy(grown + tail, ring, (size_t)first * element);
    free(ring);
    return grown;
}

static struct queued_input *input_append(struct driver *driver)
{
    if (driver->input_count == driver->inputs_cap) {
        driver->inputs = ring_grow(driver->inputs, sizeof(*driver->inputs), driver->inputs_cap,
                                   driver->inputs_first);
        driver->inputs_first = 0;
        driver->inputs_cap *= 2;
    }
    uint32_t slot = (driver->inputs_first + driver->input_count++) & (driver->inputs_cap - 1);
    return &driver->inputs[slot];
}

static struct queued_input *held_append(struct driver *driver)
{
    if (driver->held_count == driver->held_cap) {
        driver->held_cap = driver->held_cap ? driver->held_cap * 2 : 16;
        driver->held = xrealloc(driver->held, driver->held_cap * sizeof(*driver->held));
    }
    return &driver->held[driver->held_count++];
}

static bool comes_from_peer(enum region_input_kind kind)
{
    return kind == REGION_PEER_UP || kind == REGION_PEER_DOWN || kind == REGION_PEER_FRAME ||
           kind == REGION_CALL;
}

void driver_push(struct driver *driver, const struct region_input *in, uint64_t tag)
{
    bool hold = !driver->ready && comes_from_peer(in->kind);
    struct queued_input *queued = hold ? held_append(driver) : input_append(driver);
    *queued = (struct queued_input){.in = *in, .tag = tag};
    if (in->bytes.len > 0) {
        queued->owned = loop_take_buf(driver->config.loop);
        buf_append_bytes(&queued->owned, in->bytes);
        queued->in.bytes.at = queued->owned.at;
    }
}

void driver_push_request(struct driver *driver, const struct region_input *in, bool follows)
{
    if (!read_lines_add(&driver->lines, in, follows))
        driver_push(driver, in, 0);
}

uint32_t driver_waiting_count(const struct driver *driver)
{
    return driver->lines.count;
}

static void release_held(struct driver *driver)
{
    driver->ready = true;
    for (uint32_t i = 0; i < driver->held_count; i++)
        *input_append(driver) = driver->held[i];
    driver->held_count = 0;
    free(steal(&driver->held));
}

/* Waits until the wall clock has passed the reservation of the last process (conflict/hlc.h).
 * After a quick restart, our next writes would otherwise beat later writes of other Regions. A
 * greater lead comes from a clock that was set back, and no wait would help. */
static void outwait_reservation(struct driver *driver)
{
    struct loop *loop = driver->config.loop;
    loop_update_time(loop);
    uint64_t wall_ms = clock_wall_ms(driver->config.clock, loop->wall_ms);
    uint64_t floor_ms = region_version_floor_ms(driver->core);
    if (floor_ms <= wall_ms || floor_ms - wall_ms > HLC_RESERVATION_MS)
        return;
    uv_sleep((unsigned)(floor_ms - wall_ms));
    loop_update_time(loop);
}

/* ---- Steps ---- */

static void perform(struct driver *driver, const struct region_effect *effect)
{
    const struct driver_events *events = &driver->config.events;
    void *context = events->context;
    struct store_readers *readers = driver->config.readers;
    switch (effect->kind) {
    case REGION_READ:
        if (readers)
            readers->ops->ask(readers, &effect->read, &driver->asker, effect->id);
        else
            read_queue_add(&driver->reads, effect->id, &effect->read);
        return;
    case REGION_PERSIST:
        driver->pacing.bytes += effect->bytes.len;
        storage_add(driver->storage, effect->id, effect->bytes);
        return;
    case REGION_REPLY:
        events->reply(context, effect->token, effect->op);
        return;
    case REGION_SEND:
        events->send(context, effect->peer, effect->channel, effect->bytes);
        return;
    case REGION_CLOSE:
        events->close(context, effect->peer, effect->channel, effect->reason);
        return;
    case REGION_CALL_PEER:
        events->call_peer(context, effect->peer, effect->id, effect->bytes, effect->patient);
        return;
    case REGION_CALL_REPLY:
        events->call_reply(context, effect->token, effect->bytes);
        return;
    case REGION_WANT_PEER:
        events->want_peer(context, effect->peer);
        return;
    case REGION_S3_TASK:
        events->s3_task(context, effect->task);
        return;
    case REGION_READY:
        outwait_reservation(driver);
        release_held(driver);
        events->ready(context);
        return;
    }
    check_unreachable();
}

static bool can_step_read(const struct driver *driver)
{
    const struct store_readers *readers = driver->config.readers;
    return readers ? readers->ops->has_answer(readers) : !list_empty(&driver->reads.ready);
}

static bool has_queued(const struct driver *driver)
{
    return can_step_read(driver) || driver->input_count > 0;
}

static void step(struct driver *driver, struct region_input *in)
{
    const struct loop *loop = driver->config.loop;
    /* A turn that a round has left open ends with the timeout that begins the next round. */
    in->more |= in->kind != REGION_TIMEOUT &&
                (has_queued(driver) || (driver->serves_lines && driver->lines.count > 0));
    in->mono_ns = loop->mono_ns;
    in->wall_ms = clock_wall_ms(driver->config.clock, loop->wall_ms);
    in->ahead_ms = (int64_t)(in->wall_ms - loop->wall_ms);
    struct region_output out;
    region_step(driver->core, in, &out);
    for (uint32_t i = 0; i < out.count; i++)
        perform(driver, &out.at[i]);
}

void driver_step_first(struct driver *driver, struct region_input *in)
{
    step(driver, in);
}

static void on_answer(struct store_asker *asker, uint64_t id, enum store_outcome outcome,
                      const struct store_rows *rows)
{
    struct region_input in = {.kind = REGION_READ_DONE, .id = id, .outcome = outcome, .rows = rows};
    in.more = true; /* one delivery may bring many answers */
    step(container_of(asker, struct driver, asker), &in);
}

static void on_read(void *driver, struct region_input *in)
{
    step(driver, in);
}

/* Returns how many bytes were read. */
static size_t step_read(struct driver *driver)
{
    if (driver->config.readers)
        return driver->config.readers->ops->deliver(driver->config.readers);
    return read_queue_perform(&driver->reads, driver->config.store, driver->config.loop->mono_ns,
                              on_read, driver);
}

/* Tells the core of the next requests. A request alone has no other to share its wait with. */
static void prefetch(struct driver *driver)
{
    const struct op *ops[REGION_PREFETCH_MAX];
    uint32_t count = 0;
    while (driver->prefetched < driver->input_count && count < REGION_PREFETCH_MAX) {
        uint32_t slot = (driver->inputs_first + driver->prefetched++) & (driver->inputs_cap - 1);
        if (driver->inputs[slot].in.kind == REGION_REQUEST)
            ops[count++] = driver->inputs[slot].in.op;
    }
    if (count > 1)
        region_prefetch(driver->core, ops, count);
}

static void step_input(struct driver *driver)
{
    if (driver->prefetched == 0)
        prefetch(driver);
    driver->prefetched--;
    driver->read_long = false; /* reads go first, so it has ended */
    struct queued_input queued = driver->inputs[driver->inputs_first];
    driver->inputs_first = (driver->inputs_first + 1) & (driver->inputs_cap - 1);
    driver->input_count--;
    pacing_note_input(&driver->pacing, &queued.in, driver->config.loop->mono_ns);
    if (queued.in.kind == REGION_REQUEST)
        driver->read_requested |= !op_writes(queued.in.op->kind);
    else if (queued.in.kind == REGION_PERSIST_FAILED)
        storage_resume(driver->storage);
    else if (comes_from_peer(queued.in.kind) && queued.in.kind != REGION_CALL)
        driver->config.events.taken(driver->config.events.context, &queued.in, queued.tag);
    driver->reads.chain.request = queued.in.kind == REGION_REQUEST ? queued.tag : 0;
    step(driver, &queued.in);
    driver->reads.chain.request = 0;
    buf_reset(&queued.owned);
    loop_give_buf(driver->config.loop, &queued.owned);
}

/* A group costs two thread switches and a write, and often an fsync, however small it is. So a
 * group is held until a round brings no input, for at most ROUNDS_HELD_MAX rounds. The loop does
 * not block meanwhile. */
static void flush(struct driver *driver, bool busy)
{
    uint64_t now_ns = driver->config.loop->mono_ns;
    bool ready = storage_can_flush(driver->storage);
    driver->paced = ready && driver->config.sync && pacing_holds(&driver->pacing, now_ns);
    ready &= !driver->paced;
    driver->rounds_held =
        ready && busy && driver->rounds_held < ROUNDS_HELD_MAX ? driver->rounds_held + 1 : 0;
    if (!ready || driver->rounds_held > 0)
        return;
    pacing_note_group(&driver->pacing, now_ns);
    storage_flush(driver->storage);
}

/* While many writes share a group, the storage thread and LevelDB's compaction compute much, and
 * reads would wait behind them. Short slices cost thread switches, so they last only a second
 * beyond a read beside such a group. With fsync the storage thread mostly waits. */
static void shorten_slices(struct driver *driver, uint64_t group_batches)
{
    if (driver->config.sync || !driver->read_requested || group_batches < CROWDED_GROUP_BATCHES)
        return;
    if (driver->crowded_until_ns == 0)
        thread_ask_slices(true);
    driver->crowded_until_ns = driver->config.loop->mono_ns + CROWDED_NS;
}

static void restore_slices(struct driver *driver)
{
    if (driver->crowded_until_ns == 0 || driver->config.loop->mono_ns < driver->crowded_until_ns)
        return;
    thread_ask_slices(false);
    driver->crowded_until_ns = 0;
}

/* Returns the steps that it has made. It stops at the limits of a round. */
static uint32_t step_queued(struct driver *driver)
{
    uint32_t steps = 0;
    for (size_t bytes = 0; steps < STEPS_PER_ROUND_MAX && bytes < READ_BYTES_PER_ROUND_MAX;
         steps++) {
        if (can_step_read(driver))
            bytes += step_read(driver);
        else if (driver->input_count > 0)
            step_input(driver);
        else
            break;
    }
    driver->lines.unfinished = read_queue_first_request(&driver->reads);
    return steps;
}

/* The lines get as much time as the round's other inputs have had. A read is not interrupted until
 * it is deferred, so it may take longer. */
static void serve_lines(struct driver *driver)
{
    uint64_t began_ns = uv_hrtime(), spent_ns = 0,
             allowed_ns = began_ns - driver->config.loop->mono_ns;
    allowed_ns = allowed_ns > LINES_NS_MIN ? allowed_ns : LINES_NS_MIN;
    driver->serves_lines = true;
    do {
        struct region_input in;
        uint64_t number = read_lines_take(&driver->lines, &in);
        if (number == 0)
            break;
        driver_push(driver, &in, number);
        step_queued(driver);
        spent_ns = uv_hrtime() - began_ns;
    } while (driver->lines.count > 0 && spent_ns < allowed_ns && !has_queued(driver));
    driver->serves_lines = false;
    driver->read_long = spent_ns > 2 * allowed_ns || can_step_read(driver);
}

/* After a long read, the other inputs get a round of their own. Their group is written at once, and
 * their answers leave. So a write waits for two long reads at most. */
void driver_round(struct driver *driver, bool congested)
{
    restore_slices(driver);
    bool yields = driver->read_long && driver->input_count > 0;
    if (region_deadline(driver->core) <= driver->config.loop->mono_ns) {
        struct region_input timeout = {.kind = REGION_TIMEOUT};
        step(driver, &timeout);
    }
    bool busy = step_queued(driver) > 0;
    driver->read_long &= can_step_read(driver);
    driver->congested = congested;
    if (driver->lines.count > 0 && !yields && !congested && !driver->read_long &&
        driver->reads.deferred_count < READ_QUEUE_DEFERRED_MAX)
        serve_lines(driver);
    bool resumes = read_queue_resume(&driver->reads, driver->config.loop->mono_ns);
    if (resumes)
        step_queued(driver);
    if (driver->config.readers)
        driver->config.readers->ops->send(driver->config.readers);
    flush(driver, busy && !yields && !resumes && !driver->read_long);
}

uint64_t driver_deadline(const struct driver *driver)
{
    if (has_queued(driver) || driver->rounds_held > 0 ||
        (driver->lines.count > 0 && !driver->congested))
        return 0;
    uint64_t core_ns = region_deadline(driver->core), read_ns = read_queue_deadline(&driver->reads);
    uint64_t next_ns = read_ns < core_ns ? read_ns : core_ns;
    return driver->paced && driver->pacing.due_ns < next_ns ? driver->pacing.due_ns : next_ns;
}

bool driver_idle(const struct driver *driver)
{
    const struct store_readers *readers = driver->config.readers;
    return list_empty(&driver->reads.ready) &&
           driver->reads.deferred_count + driver->input_count + driver->lines.count == 0 &&
           storage_idle(driver->storage) && (!readers || readers->ops->idle(readers));
}

const struct region *driver_core(const struct driver *driver)
{
    return driver->core;
}

/* ---- Storage ---- */

static void on_stored(void *context, enum store_outcome outcome, uint64_t id, uint64_t bytes,
                      uint64_t ns)
{
    struct driver *driver = context;
    bool written = outcome == STORE_OK;
    metrics_group(driver->config.metrics, bytes, ns, written);
    shorten_slices(driver, id - driver->stored_id);
    driver->stored_id = id;
    driver->read_requested = false;
    struct region_input in = {
        .kind = written ? REGION_PERSISTED : REGION_PERSIST_FAILED, .id = id, .outcome = outcome};
    driver_push(driver, &in, 0);
}

/* ---- Life ---- */

struct driver *driver_new(const struct driver_config *config)
{
    struct driver *driver = xcalloc(1, sizeof(*driver));
    driver->config = *config;
    driver->asker.answered = on_answer;
    driver->inputs_cap = 64;
    driver->inputs = xcalloc(driver->inputs_cap, sizeof(*driver->inputs));
    read_queue_init(&driver->reads);
    read_lines_init(&driver->lines);
    driver->core = region_new(config->core);
    driver->storage = storage_new(&(struct storage_config){
        .loop = config->loop,
        .store = config->store,
        .sync = config->sync,
        .group_bytes_max = config->group_bytes_max,
        .done = on_stored,
        .context = driver,
    });
    driver_push(driver, &(struct region_input){.kind = REGION_START}, 0);
    return driver;
}

void driver_free(struct driver *driver)
{
    if (!driver)
        return;
    storage_free(driver->storage);
    region_free(driver->core);
    for (uint32_t i = 0; i < driver->input_count; i++)
        buf_deinit(&driver->inputs[(driver->inputs_first + i) & (driver->inputs_cap - 1)].owned);
    for (uint32_t i = 0; i < driver->held_count; i++)
        buf_deinit(&driver->held[i].owned);
    free(driver->held);
    read_queue_deinit(&driver->reads);
    read_lines_deinit(&driver->lines);
    free(driver->inputs);
    free(driver);
}
