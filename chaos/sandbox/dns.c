/* SPDX-License-Identifier: Apache-2.0 */
/* A response repeats the query's header and question, and may add one record:
 *
 *     | id | flags | questions, answers, authorities, additions | name, type, class | record |
 *     0    2       4                                            12
 *
 * The question has the first name of a message, so that name is never compressed. */

#include "chaos/sandbox/dns.h"

#include <ctype.h>

#include "conflict/base/check.h"

enum { HEADER_BYTES = 12, LABEL_MAX = 63, CLASS_INTERNET = 1 };
enum {
    FLAG_RESPONSE = 0x8000,
    FLAG_OPCODE = 0x7800,
    FLAG_AUTHORITATIVE = 0x0400,
    FLAG_RECURSION_DESIRED = 0x0100,
    FLAG_RECURSION_AVAILABLE = 0x0080,
    FLAG_NO_SUCH_NAME = 0x0003
};
enum { NAME_OF_QUESTION = 0xc000 | HEADER_BYTES, TTL_SECONDS = 5 };

static uint16_t read_word(const uint8_t *at)
{
    return (uint16_t)(at[0] << 8 | at[1]);
}

static void append_words(struct buf *to, const uint16_t *words, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        buf_append_u8(to, (uint8_t)(words[i] >> 8));
        buf_append_u8(to, (uint8_t)words[i]);
    }
}

static bool take_name(struct bytes *from, char name[DNS_NAME_MAX])
{
    struct bytes size, label;
    size_t len = 0;
    while (bytes_take(from, 1, &size) && size.at[0] <= LABEL_MAX &&
           bytes_take(from, size.at[0], &label) && len + label.len < DNS_NAME_MAX) {
        if (label.len == 0) {
            name[len - (len > 0)] = 0;
            return true;
        }
        for (const uint8_t *at = label.at; at < label.at + label.len; at++)
            name[len++] = (char)(isalnum(*at) || *at == '-' || *at == '_' ? tolower(*at) : '?');
        name[len++] = '.';
    }
    return false;
}

bool dns_decode(struct bytes message, struct dns_query *ret)
{
    struct bytes rest = message, header, tail;
    struct dns_query query = {0};
    if (!bytes_take(&rest, HEADER_BYTES, &header) ||
        (read_word(header.at + 2) & (FLAG_RESPONSE | FLAG_OPCODE)) != 0 ||
        read_word(header.at + 4) != 1 || !take_name(&rest, query.name) ||
        !bytes_take(&rest, 4, &tail) || read_word(tail.at + 2) != CLASS_INTERNET)
        return false;
    query.type = read_word(tail.at);
    query.message = bytes_make(message.at, message.len - rest.len);
    *ret = query;
    return true;
}

void dns_encode(const struct dns_query *query, struct dns_result result, struct buf *to)
{
    const uint8_t *asked = query->message.at;
    bool answered = result.address != 0 && query->type == DNS_TYPE_A;
    int flags = FLAG_RESPONSE | FLAG_AUTHORITATIVE | FLAG_RECURSION_AVAILABLE |
                (read_word(asked + 2) & FLAG_RECURSION_DESIRED) |
                (result.exists ? 0 : FLAG_NO_SUCH_NAME);
    uint16_t high = (uint16_t)(result.address >> 16), low = (uint16_t)result.address;
    const uint16_t header[] = {read_word(asked), (uint16_t)flags, 1, answered, 0, 0};
    const uint16_t record[] = {NAME_OF_QUESTION, DNS_TYPE_A, CLASS_INTERNET, 0,
                               TTL_SECONDS,      4,          high,           low};
    append_words(to, header, array_len(header));
    buf_append(to, asked + HEADER_BYTES, query->message.len - HEADER_BYTES);
    if (answered)
        append_words(to, record, array_len(record));
}
