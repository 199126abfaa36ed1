/* SPDX-License-Identifier: Apache-2.0 */

#include "region/process/store/store_tell.h"

#include <stdlib.h>
#include <unistd.h>

#include "conflict/base/alloc.h"
#include "conflict/base/bytes.h"

/* One write, which a pipe does not split. A server's message may hold any bytes. */
void store_tell(const char *tag, const char *reason)
{
    if (!getenv(STORE_LINE_VARIABLE))
        return;
    struct buf line cleanup(buf_deinit) = {0};
    buf_append_text(&line, tag);
    for (size_t i = 0; reason[i] && i < STORE_LINE_REASON_MAX; i++)
        buf_append_u8(&line, reason[i] >= ' ' && reason[i] <= '~' ? (uint8_t)reason[i] : '?');
    buf_append_u8(&line, '\n');
    ssize_t written = write(STDOUT_FILENO, line.at, line.len);
    (void)written;
}
