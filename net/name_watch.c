/* SPDX-License-Identifier: Apache-2.0 */
/* See name_watch.h. One lookup is under way at a time. A name that is not found proves no move: the
 * name server may be what has failed. */

#include "net/name_watch.h"

#include <string.h>

#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "net/lookup.h"
#include "net/tcp.h"

enum { ADDRESS_TEXT_MAX = 64 };

struct name_watch {
    struct loop *loop;
    const char *address;
    char connected[ADDRESS_TEXT_MAX];
    uint64_t period_ms;
    struct name_watch_events events;
    uv_timer_t timer;
    bool pinged;           /* in this silence */
    struct lookup *lookup; /* NULL: none is under way */
};

static bool is_silent(const struct name_watch *watch)
{
    return watch->events.silent_ms(watch->events.context) >= watch->period_ms;
}

static void looked_up(void *context, const struct sockaddr *found)
{
    struct name_watch *watch = context;
    char text[ADDRESS_TEXT_MAX];
    watch->lookup = NULL;
    if (!found || !is_silent(watch))
        return;
    tcp_address_text(found, text, sizeof(text));
    if (strcmp(text, watch->connected) != 0)
        watch->events.moved(watch->events.context);
}

static void timer_fired(uv_timer_t *timer)
{
    struct name_watch *watch = timer->data;
    loop_refresh_time(watch->loop);
    uint64_t silent_ms = watch->events.silent_ms(watch->events.context);
    if (silent_ms < watch->period_ms) {
        watch->pinged = false;
    } else if (!watch->pinged || silent_ms < 2 * watch->period_ms) {
        watch->pinged = true;
        watch->events.ping(watch->events.context);
    } else if (!watch->lookup) {
        watch->lookup = lookup_start(watch->loop, watch->address, looked_up, watch);
    }
}

struct name_watch *name_watch_start(struct loop *loop, const char *address,
                                    const struct sockaddr *connected, uint64_t period_ms,
                                    const struct name_watch_events *events)
{
    check(period_ms > 0);
    struct name_watch *watch = xcalloc(1, sizeof(*watch));
    watch->loop = loop;
    watch->address = address;
    watch->period_ms = period_ms;
    watch->events = *events;
    tcp_address_text(connected, watch->connected, sizeof(watch->connected));
    check(uv_timer_init(&loop->uv, &watch->timer) == 0);
    watch->timer.data = watch;
    uv_timer_start(&watch->timer, timer_fired, period_ms, period_ms);
    return watch;
}

static void timer_closed(uv_handle_t *handle)
{
    free(handle->data);
}

void name_watch_stop(struct name_watch *watch)
{
    if (!watch)
        return;
    if (watch->lookup)
        lookup_cancel(steal(&watch->lookup));
    uv_close((uv_handle_t *)&watch->timer, timer_closed);
}
