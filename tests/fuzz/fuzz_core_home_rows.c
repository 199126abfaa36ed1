/* SPDX-License-Identifier: Apache-2.0 */
/* The row of a stray or a late write, which must encode to the same bytes; and that of a tally,
 * behind its key. */

#include "region/state/home_tally.h"
#include "region/state/state.h"
#include "region/state/stray.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static struct region region;
    struct bytes row = bytes_make(data, size), key;
    struct buf again cleanup(buf_deinit) = {0};
    struct stray stray;
    if (stray_decode(row, &stray)) {
        stray_encode(&stray, &again);
        check(bytes_equal(buf_view(&again), row));
    }
    struct late_write late;
    if (late_write_decode(row, &late)) {
        buf_reset(&again);
        late_write_encode(&late, &again);
        check(bytes_equal(buf_view(&again), row));
    }
    if (bytes_take_prefixed(&row, &key) && home_take_row(&region, key, row))
        home_tables_free(&region);
    return 0;
}
