/* SPDX-License-Identifier: Apache-2.0 */
/* Any bytes as the file of forgotten Regions, as a store's row of one, and as survivors' vectors.
 */

#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "region/api/harness/forgotten_json.h"
#include "region/catalog/forgotten.h"
#include "region/process/admin/lost_list.h"

static void try_file(struct bytes text)
{
    struct buf written cleanup(buf_deinit) = {0};
    struct forgotten_list list, again;
    if (!forgotten_json_read(text, &list))
        return;
    forgotten_json_write(&list, &written);
    check(forgotten_json_read(buf_view(&written), &again));
    check(again.away == list.away);
    for (uint16_t id = 0; id <= REGION_ID_MAX; id++)
        check(again.of[id].number == list.of[id].number &&
              again.of[id].since_ms == list.of[id].since_ms);
}

static void try_row(struct bytes value)
{
    struct buf written cleanup(buf_deinit) = {0};
    struct forgotten_row row;
    if (!forgotten_row_decode(value, &row))
        return;
    forgotten_row_encode(&row, &written);
    check(bytes_equal(buf_view(&written), value));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
    struct lost_holders holders;
    json_t *vectors = json_loadb((const char *)data, len, 0, NULL);
    if (lost_list_read_holders(vectors, &holders))
        check(holders.count == json_array_size(vectors));
    json_decref(vectors);
    try_file(bytes_make(data, len));
    try_row(bytes_make(data, len));
    return 0;
}
