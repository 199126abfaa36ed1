/* SPDX-License-Identifier: Apache-2.0 */
/* Writes a table's items in its first Region, so that no two Regions write one key. A window of
 * batches is under way, and the files are read only as fast as batches end.
 *
 * An item waits while a batch with its key is under way. So the last of several items with one key
 * stays, and no batch has a key twice, which DynamoDB refuses. */

#include "chaos/tables/load_internal.h"

#include "chaos/tables/item_reader.h"
#include "chaos/tables/item_text.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "conflict/base/hash.h"
#include "region/item/item_json.h"
#include "region/op/op.h"

/* A batch is sent once it has BATCH_BYTES, so its last item can take it beyond that. */
enum { WINDOW_BATCHES = 8, BATCH_BYTES = 1 << 20 };

struct item_batch {
    struct load_job *job;
    size_t bytes;
    uint32_t count;                 /* 0: the batch is free */
    uint64_t keys[BATCH_WRITE_MAX]; /* hashes; two keys with one hash only cause a wait */
};

struct item_window {
    struct item_reader reader;
    struct plan_item item;     /* the next to be sent */
    enum item_outcome outcome; /* of reading it */
    struct item_batch batches[WINDOW_BATCHES];
    size_t bytes_under_way;
    struct buf body, error;
    void (*then)(struct load_job *job);
};

static void fill_window(struct load_job *job);

struct item_window *item_window_free(struct item_window *window)
{
    if (window != NULL) {
        item_reader_deinit(&window->reader);
        buf_deinit(&window->body);
        buf_deinit(&window->error);
        free(window);
    }
    return NULL;
}

static void on_written(void *context, const struct caller_reply *reply)
{
    struct item_batch *batch = context;
    struct load_job *job = batch->job;
    json_t *rest = json_object_get(reply->json, "UnprocessedItems");
    if (!job_heard(job, reply))
        return;
    if (json_object_size(rest) == 0) {
        batch->count = 0;
        job->window->bytes_under_way -= batch->bytes;
        job_advance(job, 0);
        fill_window(job);
    } else if (job_wait(job, "BatchWriteItem keeps leaving items unprocessed")) {
        struct bytes items = item_text_member(reply->text, "UnprocessedItems");
        struct buf body cleanup(buf_deinit) = {0};
        buf_printf(&body, "{\"RequestItems\":%.*s}", (int)items.len, (const char *)items.at);
        const struct caller_request again = {.region = job_region(job),
                                             .name = "BatchWriteItem",
                                             .body = buf_view(&body),
                                             .delay_ms = job->delay_ms};
        caller_send(job->load->caller, &again, on_written, batch);
    }
}

static bool is_under_way(const struct item_window *window, uint64_t key)
{
    for (uint32_t i = 0; i < WINDOW_BATCHES; i++)
        for (uint32_t j = 0; j < window->batches[i].count; j++)
            if (window->batches[i].keys[j] == key)
                return true;
    return false;
}

static void read_item(struct item_window *window)
{
    window->outcome = item_reader_next(&window->reader, &window->item, &window->error);
}

static void add_item(struct bytes encoded, struct buf *body)
{
    struct buf long_text cleanup(buf_deinit) = {0};
    size_t start = body->len;
    item_write_json(body, encoded);
    if (body->len - start <= BATCH_BYTES)
        return;
    buf_append(&long_text, body->at + start, body->len - start);
    body->len = start;
    item_text_shorten_numbers(buf_view(&long_text), body);
}

/* False: no item can be sent now. */
static bool send_batch(struct load_job *job, struct item_batch *batch)
{
    struct item_window *window = job->window;
    struct buf *body = &window->body;
    /* On a slow machine, large batches would make each other time out. */
    if (window->bytes_under_way >= BATCH_BYTES)
        return false;
    buf_reset(body);
    buf_printf(body, "{\"RequestItems\":{\"%s\":[", job->plan->name);
    while (window->outcome == ITEM_READ && batch->count < BATCH_WRITE_MAX &&
           body->len < BATCH_BYTES) {
        uint64_t key = XXH3_64bits(window->item.key.at, window->item.key.len);
        if (is_under_way(window, key))
            break;
        buf_printf(body, "%s{\"PutRequest\":{\"Item\":", batch->count > 0 ? "," : "");
        add_item(window->item.encoded, body);
        buf_append_text(body, "}}");
        batch->keys[batch->count++] = key;
        job->item_count++;
        read_item(window);
    }
    if (batch->count == 0)
        return false;
    buf_append_text(body, "]}}");
    const struct caller_request request = {
        .region = job_region(job), .name = "BatchWriteItem", .body = buf_view(body)};
    batch->job = job;
    batch->bytes = body->len;
    window->bytes_under_way += body->len;
    caller_send(job->load->caller, &request, on_written, batch);
    return true;
}

static void fill_window(struct load_job *job)
{
    struct item_window *window = job->window;
    for (uint32_t i = 0; i < WINDOW_BATCHES; i++)
        if (window->batches[i].count == 0 && !send_batch(job, &window->batches[i]))
            break;
    if (window->outcome == ITEM_REFUSED) { /* the file has changed since it was checked */
        window->error.at[window->error.len - 1] = 0;
        job_fail(job, (const char *)window->error.at);
    } else if (window->bytes_under_way == 0) {
        check(window->outcome == ITEM_END);
        void (*then)(struct load_job *) = window->then;
        job->window = item_window_free(window);
        then(job);
    }
}

void job_write_items(struct load_job *job, void (*then)(struct load_job *job))
{
    job->window = xcalloc(1, sizeof(*job->window));
    job->window->then = then;
    item_reader_init(&job->window->reader, job->plan);
    read_item(job->window);
    fill_window(job);
}
