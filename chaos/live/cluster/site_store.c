/* SPDX-License-Identifier: Apache-2.0 */

#include "chaos/live/cluster/site_store.h"

#include <stdio.h>
#include <unistd.h>

#include "chaos/base/text/text.h"
#include "chaos/live/cluster/cluster.h"
#include "conflict/base/alloc.h"
#include "region/api/store_url.h"

const char *site_store_url(const struct site *site)
{
    if (site->witness)
        return NULL;
    return site->store.url != NULL ? site->store.url
                                   : config_store_url(site->cluster->config, site->region);
}

size_t site_store_arguments(const struct site *site, char *ret[SITE_STORE_ARGUMENTS_MAX])
{
    const char *url = site_store_url(site), *name = site->cluster->config->store.name;
    size_t count = 0;
    if (url != NULL)
        ret[count++] = text_new("--store=%s", url);
    if (url != NULL && name != NULL)
        ret[count++] = text_new("--store-name=%s", name);
    return count;
}

static bool has_file(const struct site *site, const char *name)
{
    char *path = text_new("%s/%s/%s", site->cluster->data, site->name, name);
    bool has = access(path, F_OK) == 0;
    free(path);
    return has;
}

bool site_store_check_directory(const struct site *site, struct buf *error)
{
    const char *data = site->cluster->data;
    if (site_store_url(site) != NULL && has_file(site, "CURRENT"))
        buf_printf(error,
                   "%s/%s holds a LevelDB store, which --store would not use: choose another "
                   "--data; `tidemark tables save` and `load` move tables to the other engine",
                   data, site->name);
    else if (site_store_url(site) == NULL && has_file(site, "GROUPS"))
        buf_printf(error,
                   "%s/%s belongs to a Region whose rows are in PostgreSQL: give it the same "
                   "--store as before, or choose another --data",
                   data, site->name);
    else
        return true;
    return false;
}

void site_store_append_name(const struct site *site, struct buf *to)
{
    struct bytes hosts = store_url_hosts(site_store_url(site));
    buf_append_text(to, hosts.len > 0 ? "PostgreSQL at " : "PostgreSQL");
    buf_append_bytes(to, hosts);
}

void site_store_tell_wait(const struct site *site)
{
    struct buf name cleanup(buf_deinit) = {0};
    if (site->state != SITE_STARTING || site_store_url(site) == NULL)
        return;
    site_store_append_name(site, &name);
    fprintf(stderr,
            "tidemark: region %s waits for %.*s: it needs a server that takes writes, and the last "
            "owner of its rows must have ended\n",
            site->name, (int)name.len, (const char *)name.at);
}

static bool take_trouble(struct site_store *store, struct bytes line, const char *tag)
{
    struct bytes word;
    if (!bytes_take(&line, strlen(tag), &word) || !bytes_is(word, tag))
        return false;
    snprintf(store->trouble, sizeof(store->trouble), "%.*s", (int)line.len, (const char *)line.at);
    return true;
}

void site_store_take_line(struct site *site, struct bytes line)
{
    struct site_store *store = &site->store;
    struct cluster *cluster = site->cluster;
    store->rewound |= bytes_is(line, STORE_LINE_REWOUND);
    store->no_standby |= bytes_is(line, STORE_LINE_NO_STANDBY);
    if (take_trouble(store, line, STORE_LINE_TROUBLE)) {
        store->owned = false;
    } else if (take_trouble(store, line, STORE_LINE_OWNED)) {
        store->owned = true;
        if (cluster->before_ready)
            cluster->changed(cluster->changed_context, site, NULL);
    }
}

void site_store_note_serving(struct site *site)
{
    site->store.rewound = site->store.owned = false;
    site->store.trouble[0] = 0;
}

void site_store_describe(const struct site *site, json_t *region)
{
    if (site_store_url(site) == NULL)
        return;
    struct bytes hosts = store_url_hosts(site_store_url(site));
    bool stuck = site->state == SITE_STARTING || site->restarts.exit_code != 0;
    const char *trouble = stuck && site->store.trouble[0] != 0 ? site->store.trouble : NULL;
    json_object_set_new(region, "store",
                        json_pack("{s:s, s:o?, s:s*}", "engine", "postgresql", "hosts",
                                  json_stringn((const char *)hosts.at, hosts.len), "trouble",
                                  trouble));
}
