/* SPDX-License-Identifier: Apache-2.0 */

#include "chaos/cluster/region_store.h"

#include <stdio.h>
#include <unistd.h>

#include "chaos/base/text/text.h"
#include "chaos/cluster/cluster.h"
#include "conflict/base/alloc.h"
#include "region/api/store_url.h"

const char *region_store_url(const struct region_process *region)
{
    if (region->witness)
        return NULL;
    return region->store.url != NULL ? region->store.url
                                     : config_store_url(region->cluster->config, region->id);
}

void region_store_arguments(const struct region_process *region, struct text_list *argv)
{
    const char *url = region_store_url(region), *name = region->cluster->config->store.name;
    if (url != NULL)
        text_list_add(argv, "--store=%s", url);
    if (url != NULL && name != NULL)
        text_list_add(argv, "--store-name=%s", name);
    if (region->cluster->config->copies && !region->witness)
        text_list_add(argv, "--copies=3");
}

static bool has_file(const struct region_process *region, const char *name)
{
    char *path cleanup(text_release) =
        text_new("%s/%s/%s", region->cluster->data, region->name, name);
    return access(path, F_OK) == 0;
}

bool region_store_check_directory(const struct region_process *region, struct buf *error)
{
    const char *data = region->cluster->data;
    if (region_store_url(region) != NULL && has_file(region, "CURRENT"))
        return text_fail(
            error,
            "%s/%s holds a LevelDB store, which --store would not use: choose another "
            "--data; `tidemark tables save` and `load` move tables to the other engine",
            data, region->name);
    if (region_store_url(region) == NULL && has_file(region, "GROUPS"))
        return text_fail(error,
                         "%s/%s belongs to a Region whose rows are in PostgreSQL: give it the same "
                         "--store as before, or choose another --data",
                         data, region->name);
    return true;
}

void region_store_append_name(const struct region_process *region, struct buf *to)
{
    struct bytes hosts = store_url_hosts(region_store_url(region));
    buf_append_text(to, hosts.len > 0 ? "PostgreSQL at " : "PostgreSQL");
    buf_append_bytes(to, hosts);
}

void region_store_tell_wait(const struct region_process *region)
{
    struct buf name cleanup(buf_deinit) = {0};
    if (region->state != REGION_STARTING || region_store_url(region) == NULL)
        return;
    region_store_append_name(region, &name);
    fprintf(stderr,
            "tidemark: region %s waits for %s: it needs a server that takes writes, and the last "
            "owner of its rows must have ended\n",
            region->name, buf_text(&name));
}

static bool take_trouble(struct region_store *store, struct bytes line, const char *tag)
{
    if (!text_take_prefix(&line, tag))
        return false;
    snprintf(store->trouble, sizeof(store->trouble), "%.*s", (int)line.len, (const char *)line.at);
    return true;
}

void region_store_take_line(struct region_process *region, struct bytes line)
{
    struct region_store *store = &region->store;
    struct cluster *cluster = region->cluster;
    store->rewound |= bytes_is(line, STORE_LINE_REWOUND);
    store->no_standby |= bytes_is(line, STORE_LINE_NO_STANDBY);
    if (take_trouble(store, line, STORE_LINE_TROUBLE)) {
        store->owned = false;
    } else if (take_trouble(store, line, STORE_LINE_OWNED)) {
        store->owned = true;
        if (cluster->before_ready)
            cluster->changed(cluster->changed_context, region, NULL);
    }
}

void region_store_note_serving(struct region_process *region)
{
    region->store.rewound = region->store.owned = false;
    region->store.trouble[0] = 0;
}

void region_store_describe(const struct region_process *process, json_t *region)
{
    if (region_store_url(process) == NULL)
        return;
    struct bytes hosts = store_url_hosts(region_store_url(process));
    bool stuck = process->state == REGION_STARTING || process->restarts.exit_code != 0;
    const char *trouble = stuck && process->store.trouble[0] != 0 ? process->store.trouble : NULL;
    json_object_set_new(region, "store",
                        json_pack("{s:s, s:o?, s:s*}", "engine", "postgresql", "hosts",
                                  json_stringn((const char *)hosts.at, hosts.len), "trouble",
                                  trouble));
}
