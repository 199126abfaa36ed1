/* SPDX-License-Identifier: Apache-2.0 */
/* Any bytes as a file of groups, also with a checksum that fits. */

#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "conflict/base/crc32c.h"
#include "region/process/postgresql/groups_file.h"

static void round_trip(struct bytes content)
{
    struct groups_record record;
    struct buf encoded cleanup(buf_deinit) = {0};
    if (!groups_record_decode(content, &record))
        return;
    groups_record_encode(&record, &encoded);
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
