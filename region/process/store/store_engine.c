/* SPDX-License-Identifier: Apache-2.0 */
/* See store_engine.h. */

#include "region/process/store/store_engine.h"

#include <stdio.h>
#include <sys/stat.h>

#include "conflict/base/alloc.h"
#include "region/process/base/directories.h"
#include "region/process/store/store_postgresql.h"

static bool has_content(const char *directory, const char *name)
{
    struct buf path cleanup(buf_deinit) = {0};
    struct stat status;
    buf_printf(&path, "%s/%s", directory, name);
    buf_append_u8(&path, 0);
    return stat((const char *)path.at, &status) == 0 && status.st_size > 0;
}

static bool prepare_postgresql(const struct config *config, const struct log *log,
                               struct store_postgresql_config *ret, char *error, size_t error_len)
{
    if (has_content(config->data, "CURRENT")) {
        snprintf(error, error_len,
                 "%s holds a LevelDB store, which --store would not use. Give another --data, or "
                 "leave out --store",
                 config->data);
        return false;
    }
    *ret = (struct store_postgresql_config){config->store,
                                            config->store_name ? config->store_name : "tidemark",
                                            config->data, config->sync, log};
    return directories_make(config->data, error, error_len);
}

struct store *store_engine_open(const struct config *config, enum store_damage damage,
                                const struct log *log, char *error, size_t error_len)
{
    struct store_postgresql_config postgresql;
    if (config->store)
        return prepare_postgresql(config, log, &postgresql, error, error_len)
                   ? store_postgresql_open(&postgresql, error, error_len)
                   : NULL;
    if (has_content(config->data, STORE_GROUPS_FILE)) {
        snprintf(error, error_len,
                 "%s belongs to a Region whose rows are in PostgreSQL. Give its --store, or "
                 "another --data",
                 config->data);
        return NULL;
    }
    const struct store_leveldb_config leveldb = {config->data, config->cache_bytes,
                                                 config->write_buffer_bytes, log_trace(log)};
    return store_open(&leveldb, damage, log, error, error_len);
}

bool store_engine_act(const struct config *config, const struct log *log, char *error,
                      size_t error_len)
{
    struct store_postgresql_config postgresql;
    return prepare_postgresql(config, log, &postgresql, error, error_len) &&
           store_postgresql_act(&postgresql, config->store_action, error, error_len);
}
