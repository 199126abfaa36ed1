/* SPDX-License-Identifier: Apache-2.0 */
#ifndef SIM_CORE_SIM_STORE_H
#define SIM_CORE_SIM_STORE_H

/* Lets a checker read a node's disk. The rows come in key order, and are valid until the store's
 * next read. */

#include "region/store/keyspace.h"
#include "region/store/store.h"

struct store_rows sim_store_range(struct store *store, struct bytes begin, struct bytes end);
/* All rows of one kind; and those of one table among them. */
struct store_rows sim_store_rows(struct store *store, enum keyspace_tag tag);
struct store_rows sim_store_table_rows(struct store *store, enum keyspace_tag tag, uint32_t table);

#endif
