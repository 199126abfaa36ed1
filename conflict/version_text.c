/* SPDX-License-Identifier: Apache-2.0 */
#include "conflict/version_text.h"

#include "conflict/hlc.h"
#include "conflict/region_id.h"

size_t version_print(struct version v, char to[VERSION_TEXT_MAX])
{
    struct bytes region = bytes_text(region_id_name(v.origin));
    size_t len = decimal_encode(to, hlc_ms(v.hlc));
    to[len++] = '.';
    len += decimal_encode(to + len, (uint16_t)v.hlc);
    to[len++] = '-';
    memcpy(to + len, region.at, region.len);
    len += region.len;
    to[len++] = '-';
    return len + decimal_encode(to + len, v.seq - version_epoch_base(version_epoch(v.seq)));
}

/* Takes digits and the byte behind them. The number may wrap. */
static uint64_t take_digits(struct bytes *from)
{
    uint64_t number = 0;
    for (uint8_t byte; bytes_take_u8(from, &byte) && byte >= '0' && byte <= '9';)
        number = number * 10 + (byte - '0');
    return number;
}

bool version_parse(struct bytes text, uint64_t epoch, struct version *ret)
{
    struct bytes rest = text, region;
    uint64_t ms = take_digits(&rest), counter = take_digits(&rest);
    size_t len = rest.len;
    while (len > 0 && rest.at[len - 1] != '-')
        len--;
    if (len == 0 || !bytes_take(&rest, len, &region))
        return false;
    struct version v = {.hlc = hlc_make(ms, (uint16_t)counter),
                        .origin = region_id_find(bytes_make(region.at, len - 1)),
                        .seq = version_epoch_base(epoch) + take_digits(&rest)};
    /* A wrong separator, or a number that was too large, gives another text. */
    char again[VERSION_TEXT_MAX];
    if (version_is_none(v) || v.seq == 0 || version_epoch(v.seq) != epoch ||
        !bytes_equal(text, bytes_make(again, version_print(v, again))))
        return false;
    *ret = v;
    return true;
}
