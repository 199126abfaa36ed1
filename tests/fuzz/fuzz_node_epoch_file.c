/* SPDX-License-Identifier: Apache-2.0 */
/* Any bytes as an epoch file, also with a checksum that fits. */

#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "conflict/base/crc32c.h"
#include "region/process/base/epoch_file.h"

static void round_trip(struct bytes content)
{
    struct epoch_file_state state;
    struct buf encoded cleanup(buf_deinit) = {0};
    if (!epoch_file_decode(content, &state))
        return;
    epoch_file_encode(&state, &encoded);
    check(bytes_equal(buf_view(&encoded), content));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
    struct buf sealed cleanup(buf_deinit) = {0};
    round_trip(bytes_make(data, len));
    buf_append_bytes(&sealed, bytes_make(data, len));
    buf_append_be32(&sealed, crc32c(0, buf_view(&sealed)));
    round_trip(buf_view(&sealed));
    return 0;
}
