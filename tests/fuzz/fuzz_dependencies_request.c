/* SPDX-License-Identifier: Apache-2.0 */
/* Calls to AWS's other services. The lines of an input are the method, the path, the host, and a
 * header's name and value. The body follows. Each call gets a name, whose parts are short. */

#include "chaos/dependencies/aws_request.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "region/api/sigv4.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct arena arena cleanup(arena_deinit) = {0};
    struct http_header header;
    struct http_request http = {.headers = &header, 1, bytes_make(data, size)};
    struct bytes *lines[] = {&http.method, &http.path, &http.host, &header.name, &header.value};
    for (size_t i = 0; i < array_len(lines); i++)
        if (!sigv4_take_until(&http.body, '\n', lines[i]))
            return 0;
    const struct aws_request found = aws_request_read(&http, aws_names_find(http.host), &arena);
    check(found.signing_name != NULL && found.title != NULL);
    const char *texts[] = {found.title, found.operation, found.resource};
    for (size_t i = 0; i < array_len(texts); i++)
        check(texts[i] == NULL || strlen(texts[i]) <= 256);
    return 0;
}
