/* SPDX-License-Identifier: Apache-2.0 */
/* store_postgresql.h in a build without TIDEMARK_POSTGRESQL: the engine cannot be opened. */

#include <stdio.h>

#include "conflict/base/check.h"
#include "region/process/store/store_postgresql.h"

struct store *store_postgresql_open(const struct store_postgresql_config *config, char *error,
                                    size_t error_len)
{
    (void)config;
    snprintf(error, error_len,
             "--store: this program was built without PostgreSQL. Build it with `./up "
             "--postgresql`, or with -DTIDEMARK_POSTGRESQL=ON");
    return NULL;
}

bool store_postgresql_act(const struct store_postgresql_config *config, enum store_action action,
                          char *error, size_t error_len)
{
    (void)action;
    return store_postgresql_open(config, error, error_len) != NULL;
}

struct store_readers *store_postgresql_readers(struct store *store, struct loop *loop)
{
    (void)store;
    (void)loop;
    check_unreachable();
}

void store_postgresql_describe(const struct store *store, struct buf *to)
{
    (void)store;
    (void)to;
    check_unreachable();
}
