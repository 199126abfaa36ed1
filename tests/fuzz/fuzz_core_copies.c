/* SPDX-License-Identifier: Apache-2.0 */
/* Any bytes as a member's position and as a group of its log, also with a checksum that fits. */

#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "conflict/base/crc32c.h"
#include "region/copies/member.h"

static void round_trip(struct bytes row)
{
    struct member_position position;
    struct bytes batch;
    struct buf encoded cleanup(buf_deinit) = {0};
    uint64_t number = row.len >= sizeof(number) ? be64_decode(row.at) : 0;
    if (member_position_decode(row, &position)) {
        member_position_encode(&position, &encoded);
        check(bytes_equal(buf_view(&encoded), row));
    }
    check(!member_group_decode(row, number + 1, &batch));
    if (member_group_decode(row, number, &batch)) {
        buf_reset(&encoded);
        member_group_encode(number, batch, &encoded);
        check(bytes_equal(buf_view(&encoded), row));
    }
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
