/* SPDX-License-Identifier: Apache-2.0 */

#include "chaos/live/config/config_store.h"

#include "chaos/live/config/config.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "conflict/home.h"
#include "region/api/store_url.h"

#define FORMS "expected postgresql://USER@HOST:PORT/DATABASE, or a Region and such a URL"

bool config_find_store_region(struct bytes name, uint16_t *ret, struct buf *error)
{
    if (name.len > 0 && memchr(name.at, ':', name.len) == NULL &&
        memchr(name.at, ' ', name.len) == NULL && memchr(name.at, '-', name.len) != NULL)
        return config_find_region(name, ret, error);
    buf_append_text(error, FORMS);
    return false;
}

bool config_add_store_url(struct config *config, uint16_t region, const char *url,
                          struct buf *error)
{
    check(region <= REGION_ID_MAX);
    if (!store_url_check(url, error))
        return false;
    if (config->store.urls[region] != NULL) {
        buf_printf(error, "two stores are given for %s: expected one",
                   region == REGION_ID_NONE ? "all Regions" : region_id_name(region));
        return false;
    }
    config->store.urls[region] = xstrdup(url);
    return true;
}

bool config_add_store(struct config *config, const char *text, struct buf *error)
{
    const char *equals = strchr(text, '=');
    uint16_t region;
    if (store_url_has_scheme(text) || equals == NULL)
        return config_add_store_url(config, REGION_ID_NONE, text, error);
    return config_find_store_region(bytes_make(text, (size_t)(equals - text)), &region, error) &&
           config_add_store_url(config, region, equals + 1, error);
}

void config_clear_store_urls(struct config *config)
{
    for (size_t i = 0; i < array_len(config->store.urls); i++)
        free(steal(&config->store.urls[i]));
}

bool config_set_stores(struct config *config, const json_t *values, struct buf *error)
{
    if (values != NULL)
        config_clear_store_urls(config);
    for (size_t i = 0; i < json_array_size(values); i++) {
        struct buf reason cleanup(buf_deinit) = {0};
        if (config_add_store(config, json_string_value(json_array_get(values, i)), &reason))
            continue;
        buf_append_text(error, "--store or TIDEMARK_UP_STORE: ");
        buf_append_bytes(error, buf_view(&reason));
        return false;
    }
    return true;
}

const char *config_store_url(const struct config *config, uint16_t region)
{
    check(region <= REGION_ID_MAX);
    const char *own = config->store.urls[region];
    return own != NULL ? own : config->store.urls[REGION_ID_NONE];
}

static bool check_regions(const struct config *config, struct buf *error)
{
    for (uint32_t i = 0; i < config->witness_count; i++) {
        if (config->store.urls[config->witnesses[i]] == NULL)
            continue;
        buf_printf(error, "--store names %s, which is a witness: a witness always uses LevelDB",
                   region_id_name(config->witnesses[i]));
        return false;
    }
    for (uint16_t id = REGION_ID_NONE + 1; config->only_regions && id <= REGION_ID_MAX; id++) {
        if (config->store.urls[id] == NULL || (config_region_set(config) & home_region_bit(id)))
            continue;
        buf_printf(error, "--store names %s, which --only-regions keeps out of this cluster",
                   region_id_name(id));
        return false;
    }
    return true;
}

bool config_check_store(const struct config *config, struct buf *error)
{
    bool used = false;
    for (size_t i = 0; i < array_len(config->store.urls); i++)
        used |= config->store.urls[i] != NULL;
    if (used && config->discard_damaged_store)
        buf_append_text(error, "--discard-damaged-store can't be used with --store: it sets "
                               "LevelDB's files aside; `tidemark region wipe` deletes a Region's "
                               "rows");
    else if (!used && config->store.name != NULL)
        buf_append_text(error, "--store-name needs --store: it names schemas in PostgreSQL");
    else
        return check_regions(config, error);
    return false;
}
