/* SPDX-License-Identifier: Apache-2.0 */

#include "chaos/history/operation_id.h"

#include "conflict/base/hex.h"

enum { PREFIX_LEN = sizeof(OPERATION_ID_PREFIX) - 1 };

/* Reads OPERATION_ID_TEXT_LEN bytes. The front door calls it for each write, so its loops have no
 * branch and a length that the compiler turns into vector instructions. */
static bool decode(const uint8_t *text, struct operation_id *ret)
{
    uint8_t digits[32], bytes[16], wrong = 0;
    memcpy(digits, text, 8); /* of the prefix */
    memcpy(digits + 8, text + 9, 4);
    memcpy(digits + 12, text + 14, 4);
    memcpy(digits + 16, text + 19, 4);
    memcpy(digits + 20, text + 24, 12);
    for (size_t i = 0; i < sizeof(digits); i++) {
        const uint8_t number = (uint8_t)(digits[i] - '0'), letter = (uint8_t)(digits[i] - 'a');
        wrong |= (number > 9) & (letter > 5);
        digits[i] = number <= 9 ? number : (uint8_t)(letter + 10);
    }
    for (size_t i = 0; i < sizeof(bytes); i++)
        bytes[i] = (uint8_t)(digits[2 * i] << 4 | digits[2 * i + 1]);
    memcpy(ret->at, bytes + 4, sizeof(ret->at));
    return !wrong && text[13] == '-' && text[18] == '-' && text[23] == '-' &&
           !operation_id_is_none(ret);
}

struct operation_id operation_id_parse(struct bytes text)
{
    struct operation_id id;
    bool valid = text.len == OPERATION_ID_TEXT_LEN &&
                 memcmp(text.at, OPERATION_ID_PREFIX, PREFIX_LEN) == 0 && decode(text.at, &id);
    return valid ? id : (struct operation_id){0};
}

/* Looks for the prefix's dash, because that is its rarest character in JSON. The prefix has no
 * other dash, so the search can skip a prefix's length after each one. */
const uint8_t *operation_id_find(struct bytes text, struct operation_id *ret)
{
    for (size_t from = 0; from + OPERATION_ID_TEXT_LEN <= text.len;) {
        const uint8_t *dash = memchr(text.at + from + PREFIX_LEN - 1, '-',
                                     text.len - OPERATION_ID_TEXT_LEN - from + 1);
        if (dash == NULL)
            break;
        const uint8_t *start = dash + 1 - PREFIX_LEN;
        if (memcmp(start, OPERATION_ID_PREFIX, PREFIX_LEN - 1) == 0 && decode(start, ret))
            return start + OPERATION_ID_TEXT_LEN;
        from = (size_t)(dash + 1 - text.at);
    }
    return NULL;
}

void operation_id_print(const struct operation_id *id, struct buf *to)
{
    buf_append_text(to, OPERATION_ID_PREFIX);
    for (size_t i = 0; i < 6; i += 2) {
        hex_encode(bytes_make(id->at + i, 2), to);
        buf_append_u8(to, '-');
    }
    hex_encode(bytes_make(id->at + 6, 6), to);
}
