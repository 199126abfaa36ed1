/* SPDX-License-Identifier: Apache-2.0 */
/* A request and a header from arbitrary bytes, with a NUL between them. No part of the head that
 * is accepted can end a line, and neither the method nor the path has a space. */

#include <ctype.h>

#include "chaos/scenario/request_list.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check_word(struct bytes word)
{
    check(word.len > 0);
    for (size_t i = 0; i < word.len; i++)
        check(word.at[i] > ' ' && word.at[i] <= '~');
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct request_list list cleanup(request_list_deinit) = {0};
    struct buf text cleanup(buf_deinit) = {0}, error cleanup(buf_deinit) = {0};
    buf_append(&text, data, size);
    const char *request = buf_text(&text);
    const char *header = strlen(request) < size ? request + strlen(request) + 1 : "";
    if (request_list_add_header(&list, header, &error)) {
        const struct bytes value = list.headers[0].value;
        check_word(list.headers[0].name);
        for (size_t i = 0; i < value.len; i++)
            check(value.at[i] == '\t' || !iscntrl(value.at[i]));
    }
    if (request_list_add(&list, request, false, &error)) {
        check_word(list.at[0].method);
        check_word(list.at[0].path);
    }
    check(strchr(buf_text(&error), '\n') == NULL);
    return 0;
}
