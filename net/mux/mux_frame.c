/* SPDX-License-Identifier: Apache-2.0 */
#include "net/mux/mux_frame.h"

#include "conflict/base/check.h"

struct lengths {
    uint16_t name, value;
};

size_t mux_frame_len(const struct mux_frame *frame)
{
    size_t len = sizeof(frame->prefix) + frame->body.len;
    for (uint32_t i = 0; i < frame->prefix.header_count; i++)
        len += sizeof(struct lengths) + frame->headers[i].name.len + frame->headers[i].value.len;
    return len;
}

static uint8_t *put(uint8_t *to, const void *from, size_t len)
{
    return len > 0 ? mempcpy(to, from, len) : to;
}

void mux_frame_encode(const struct mux_frame *frame, uint8_t *to)
{
    uint8_t *at = put(to, &frame->prefix, sizeof(frame->prefix));
    for (uint32_t i = 0; i < frame->prefix.header_count; i++) {
        struct bytes name = frame->headers[i].name, value = frame->headers[i].value;
        check((name.len | value.len) <= UINT16_MAX);
        const struct lengths lengths = {(uint16_t)name.len, (uint16_t)value.len};
        at = put(at, &lengths, sizeof(lengths));
        at = put(at, name.at, name.len);
        at = put(at, value.at, value.len);
    }
    at = put(at, frame->body.at, frame->body.len);
    check(at == to + frame->prefix.len);
}

enum mux_peek mux_frame_peek(struct bytes input, struct mux_prefix *ret)
{
    struct mux_prefix prefix;
    if (input.len < sizeof(prefix))
        return MUX_PARTIAL;
    memcpy(&prefix, input.at, sizeof(prefix));
    if (prefix.len < sizeof(prefix) || prefix.len > MUX_FRAME_BYTES_MAX ||
        prefix.stream >= MUX_STREAMS_MAX || prefix.header_count > HTTP_HEADERS_MAX)
        return MUX_BROKEN;
    if (input.len < prefix.len)
        return MUX_PARTIAL;
    *ret = prefix;
    return MUX_WHOLE;
}

bool mux_frame_decode(const uint8_t *at, struct http_header *headers, struct mux_frame *ret)
{
    struct mux_prefix prefix;
    memcpy(&prefix, at, sizeof(prefix));
    struct bytes rest = bytes_make(at + sizeof(prefix), prefix.len - sizeof(prefix));
    for (uint32_t i = 0; i < prefix.header_count; i++) {
        struct lengths lengths;
        struct bytes encoded;
        if (!bytes_take(&rest, sizeof(lengths), &encoded))
            return false;
        memcpy(&lengths, encoded.at, sizeof(lengths));
        if (!bytes_take(&rest, lengths.name, &headers[i].name) ||
            !bytes_take(&rest, lengths.value, &headers[i].value))
            return false;
    }
    *ret = (struct mux_frame){prefix, headers, rest};
    return true;
}
