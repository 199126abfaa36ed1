/* SPDX-License-Identifier: Apache-2.0 */
/* See view.h. */

#include "chaos/aws/view/view.h"

enum { RETRY_MS = 200 };

struct waiter {
    struct list link;
    uint64_t version;
    void (*done)(void *context, bool told);
    void *context;
};

struct view {
    struct aws_region *region;
    json_t *rows[RESOURCE_KIND_COUNT]; /* by name */
    json_t *list;                      /* of all rows */
    json_t *keyless, *paused;          /* their keys are tables */
    uint64_t version, asked, known;
    uint64_t disabled_ms; /* since when this Region is disabled; 0: it is not */
    bool saw_disabled;
    bool busy; /* the timer is set, or a call is under way */
    struct aws_timer timer;
    struct list waiters;
};

static struct view *find_view(struct aws_region *region)
{
    return *aws_state(region, &aws_view);
}

static void release_waiters(struct view *view, bool told)
{
    list_each_of(struct waiter, waiter, &view->waiters) {
        if (told && waiter->version > view->known)
            return;
        list_remove(&waiter->link);
        waiter->done(waiter->context, told);
        free(waiter);
    }
}

static void send_list(void *context);

static void schedule(struct view *view, uint64_t delay_ms)
{
    if (view->busy || view_is_settled(view->region))
        return;
    view->busy = true;
    aws_timer_after(view->region, &view->timer, delay_ms, send_list, view);
}

static void on_told(void *context, const struct aws_reply *reply)
{
    struct view *view = context;
    view->busy = false;
    if (reply->json != NULL)
        view->known = view->asked;
    json_object_update_existing(view->keyless, json_object_get(reply->json, "keyless"));
    json_object_update_existing(view->paused, json_object_get(reply->json, "paused"));
    view->saw_disabled |= json_get_flag(reply->json, "disabled");
    schedule(view, reply->json != NULL ? 0 : RETRY_MS);
    release_waiters(view, true);
}

static void send_list(void *context)
{
    struct view *view = context;
    view->asked = view->version;
    aws_ask(view->region, "/tidemark/resources", json_incref(view->list), on_told, view);
}

static void publish(struct view *view)
{
    json_t *list = view->region->process->resources = view->list;
    json_array_clear(list);
    for (size_t i = 0; i < RESOURCE_KIND_COUNT; i++)
        json_each_member(name, row, view->rows[i])
            json_array_append(list, row);
    view->version++;
    schedule(view, 0);
}

void view_set(struct aws_region *region, enum resource_kind kind, const char *name,
              const struct view_row *row)
{
    struct view *view = find_view(region);
    if (view == NULL) {
        *aws_state(region, &aws_view) = view = xmalloc(sizeof(*view));
        *view = (struct view){region, .list = json_array(), .keyless = json_object(),
                              .paused = json_object()};
        for (size_t i = 0; i < RESOURCE_KIND_COUNT; i++)
            view->rows[i] = json_object();
        list_init(&view->waiters);
    }
    if (row != NULL && kind == RESOURCE_PAUSE && json_object_get(view->rows[kind], name) == NULL)
        json_object_set_new(view->paused, name, json_false());
    if (row == NULL)
        json_object_del(view->rows[kind], name);
    else
        json_object_set_new(
            view->rows[kind], name,
            json_pack("[issiIII]", kind, name, row->target != NULL ? row->target : "", row->state,
                      (json_int_t)row->lost_ms, (json_int_t)row->end_ms, (json_int_t)row->regions));
    if (row != NULL && kind == RESOURCE_TABLE)
        json_object_set_new(view->keyless, name, json_false());
    publish(view);
}

void view_set_disabled(struct aws_region *region, bool disabled)
{
    if (disabled == (find_view(region) != NULL && find_view(region)->disabled_ms > 0))
        return;
    const struct view_row row = {.lost_ms = disabled ? aws_now_ms(region) : 0};
    cluster_each(process, region->cluster)
        if (!process->witness)
            view_set(aws_region_of(process), RESOURCE_REGION, region->name, disabled ? &row : NULL);
    find_view(region)->disabled_ms = row.lost_ms;
    find_view(region)->saw_disabled &= !disabled;
}

/* Gives a Region the rows of those that were disabled before it joined the cluster. */
static void copy_disabled(struct aws_region *region)
{
    cluster_each(process, region->cluster) {
        const struct view *other =
            process->resources == NULL ? NULL : find_view(aws_region_of(process));
        if (other != NULL && other->disabled_ms > 0)
            view_set(region, RESOURCE_REGION, process->name,
                     &(struct view_row){.lost_ms = other->disabled_ms});
    }
}

json_t *view_rows(struct aws_region *region, enum resource_kind kind)
{
    return find_view(region) != NULL ? find_view(region)->rows[kind] : NULL;
}

bool view_is_settled(struct aws_region *region)
{
    const struct view *view = region != NULL && region->started ? find_view(region) : NULL;
    return view == NULL || view->known == view->version;
}

void view_wait(struct aws_region *region, void (*done)(void *context, bool told), void *context)
{
    check(!view_is_settled(region));
    struct waiter *waiter = xmalloc(sizeof(*waiter));
    *waiter = (struct waiter){.version = find_view(region)->version, done, context};
    list_append(&find_view(region)->waiters, &waiter->link);
}

struct held_answer {
    struct aws_call *call;
    json_t *answer;
};

static void finish_call(void *context, bool told)
{
    struct held_answer *held = context;
    if (told)
        aws_finish(held->call, held->answer);
    else
        json_decref(held->answer);
    free(held);
}

json_t *view_answer(struct aws_call *call, json_t *answer)
{
    if (view_is_settled(call->region))
        return answer;
    struct held_answer *held = xmalloc(sizeof(*held));
    *held = (struct held_answer){call, answer};
    view_wait(call->region, finish_call, held);
    return aws_later(call);
}

bool view_saw_keyless(struct aws_region *region, const char *table)
{
    return find_view(region) != NULL && json_get_flag(find_view(region)->keyless, table);
}

bool view_saw_paused(struct aws_region *region, const char *table)
{
    return find_view(region) != NULL && json_get_flag(find_view(region)->paused, table);
}

bool view_saw_disabled(struct aws_region *region)
{
    return find_view(region) != NULL && find_view(region)->saw_disabled;
}

static void on_change(struct aws_region *region, enum aws_change change)
{
    if (change == AWS_STARTED)
        copy_disabled(region);
    struct view *view = find_view(region);
    if (view == NULL)
        return;
    if (change == AWS_STARTED) { /* a spare process was started with an older list */
        publish(view);
    } else if (change == AWS_STOPPED) {
        view->busy = false;
        release_waiters(view, false);
    } else if (change == AWS_WIPED || change == AWS_RESET) {
        for (size_t i = 0; i < RESOURCE_KIND_COUNT; i++)
            if (i == RESOURCE_KEY || i == RESOURCE_ALIAS || i == RESOURCE_STREAM)
                json_object_clear(view->rows[i]);
        publish(view);
    } else if (change == AWS_CLOSED) {
        for (size_t i = 0; i < RESOURCE_KIND_COUNT; i++)
            json_decref(view->rows[i]);
        json_decref(view->keyless);
        json_decref(view->paused);
        json_decref(view->list);
        region->process->resources = NULL;
        free(steal(aws_state(region, &aws_view)));
    }
}

const struct aws_service aws_view = {.signing_name = "view", .shared = true, .changed = on_change};
