/* SPDX-License-Identifier: Apache-2.0 */
/* Frames of a multiplexed connection from arbitrary bytes. A frame that decodes must encode to the
 * same bytes. */

#include "conflict/base/alloc.h"
#include "net/mux/mux_frame.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct http_header headers[HTTP_HEADERS_MAX];
    struct bytes input = bytes_make(data, size), whole;
    struct buf again cleanup(buf_deinit) = {0};
    struct mux_prefix prefix;
    struct mux_frame frame;
    while (mux_frame_peek(input, &prefix) == MUX_WHOLE &&
           mux_frame_decode(input.at, headers, &frame)) {
        check(bytes_take(&input, prefix.len, &whole));
        check(mux_frame_len(&frame) == whole.len);
        mux_frame_encode(&frame, buf_reserve(&again, whole.len));
        check(memcmp(again.at, whole.at, whole.len) == 0);
    }
    return 0;
}
