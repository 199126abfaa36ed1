/* SPDX-License-Identifier: Apache-2.0 */
/* Changes proxies from the harness's thread, by sending commands to the proxies' thread. */

#include "chaos/cluster/proxy/proxy_internal.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"

enum { PORT_DESCRIPTORS = 2 }; /* the hold and the listener */

/* Waits until the thread has carried out the command, and returns it with its results. */
static struct proxy_command call(struct proxy *proxy, struct proxy_command command)
{
    command.proxy = proxy;
    loop_thread_call(proxy->set->thread, proxy_execute, &command);
    return command;
}

/* ---- The proxy ---- */

void proxy_set_init(struct proxy_set *set, struct loop_thread *thread, struct descriptors *budget,
                    uint64_t seed)
{
    *set = (struct proxy_set){.thread = thread, .budget = budget, .seed = seed};
    list_init(&set->proxies);
}

void proxy_set_deinit(struct proxy_set *set)
{
    list_each_of(struct proxy, proxy, &set->proxies)
        proxy_free(proxy);
}

struct proxy *proxy_find(struct proxy_set *set, const char *name)
{
    list_each_of(struct proxy, proxy, &set->proxies)
        if (strcmp(proxy->name, name) == 0)
            return proxy;
    return NULL;
}

/* A proxy's draws depend on the seed and its name only, not on what other proxies there are. */
static uint64_t seed_of(uint64_t seed, const char *name)
{
    uint64_t hash = UINT64_C(14695981039346656037) ^ seed;
    for (; *name != 0; name++)
        hash = (hash ^ (uint8_t)*name) * UINT64_C(1099511628211);
    return hash;
}

struct proxy *proxy_new(struct proxy_set *set, const char *name, const struct address *listen,
                        const struct address *upstream, bool is_link)
{
    struct proxy *proxy = xcalloc(1, sizeof(*proxy));
    proxy->set = set;
    proxy->loop = &set->thread->loop;
    proxy->name = xstrdup(name);
    proxy->listen = *listen;
    proxy->upstream = proxy->target = *upstream;
    proxy->is_link = is_link;
    proxy->hold_fd = proxy->given_fd = -1;
    proxy->seed = seed_of(set->seed, name);
    rng_init(&proxy->rng, proxy->seed);
    list_init(&proxy->toxics[0]);
    list_init(&proxy->toxics[1]);
    list_init(&proxy->connections);
    list_append(&set->proxies, &proxy->link);
    set->count++;
    proxy_reserve(proxy, 0);
    return proxy;
}

void proxy_reserve(struct proxy *proxy, uint32_t connections)
{
    struct descriptors *budget = proxy->set->budget;
    descriptors_release(budget, &proxy->reserve);
    proxy->reserve =
        descriptors_reserve(budget, PORT_DESCRIPTORS + connections * PROXY_CONNECTION_DESCRIPTORS);
    proxy->connections_reserved = connections;
}

void proxy_free(struct proxy *proxy)
{
    call(proxy, (struct proxy_command){.kind = PROXY_CLOSE});
    proxy_remove_toxics(proxy);
    list_remove(&proxy->link);
    proxy->set->count--;
    descriptors_release(proxy->set->budget, &proxy->reserve);
    free(proxy->name);
    free(proxy);
}

int proxy_enable(struct proxy *proxy)
{
    return call(proxy, (struct proxy_command){.kind = PROXY_ENABLE}).failure;
}

void proxy_disable(struct proxy *proxy)
{
    call(proxy, (struct proxy_command){.kind = PROXY_DISABLE});
}

void proxy_drop(struct proxy *proxy)
{
    call(proxy, (struct proxy_command){.kind = PROXY_DROP});
}

void proxy_redirect(struct proxy *proxy, const struct address *target)
{
    call(proxy, (struct proxy_command){.kind = PROXY_REDIRECT, .target = target});
}

uint64_t proxy_held(struct proxy *proxy)
{
    return call(proxy, (struct proxy_command){.kind = PROXY_COUNT_HELD}).held;
}

void proxy_renew(struct proxy *proxy)
{
    check(proxy->is_link);
    call(proxy, (struct proxy_command){.kind = PROXY_RENEW});
    proxy_remove_toxics(proxy);
}

void proxy_release(struct proxy *proxy)
{
    if (proxy->holds)
        call(proxy, (struct proxy_command){.kind = PROXY_RELEASE});
}

void proxy_move(struct proxy *proxy, const struct address *listen, const struct address *upstream)
{
    call(proxy, (struct proxy_command){.kind = PROXY_CLOSE});
    proxy->listen = *listen;
    proxy->upstream = proxy->target = *upstream;
}

/* ---- Toxics ---- */

struct toxic *proxy_find_toxic(struct proxy *proxy, const char *name)
{
    for (int i = 0; i < 2; i++)
        list_each_of(struct toxic, toxic, &proxy->toxics[i])
            if (strcmp(toxic->name, name) == 0)
                return toxic;
    return NULL;
}

void proxy_add_toxic(struct proxy *proxy, struct toxic *toxic)
{
    call(proxy, (struct proxy_command){.kind = PROXY_ADD_TOXIC, .toxic = toxic});
}

void proxy_update_toxic(struct proxy *proxy, struct toxic *toxic, const struct toxic *changed)
{
    call(proxy,
         (struct proxy_command){.kind = PROXY_UPDATE_TOXIC, .toxic = toxic, .changed = changed});
}

void proxy_remove_toxic(struct proxy *proxy, struct toxic *toxic)
{
    call(proxy, (struct proxy_command){.kind = PROXY_REMOVE_TOXIC, .toxic = toxic});
}

void proxy_remove_toxics(struct proxy *proxy)
{
    for (int i = 0; i < 2; i++)
        list_each_of(struct toxic, toxic, &proxy->toxics[i])
            proxy_remove_toxic(proxy, toxic);
}
