/* SPDX-License-Identifier: Apache-2.0 */
/* See cluster_auth.h. */

#include "chaos/cluster/cluster_auth.h"

#include <errno.h>
#include <stdio.h>
#include <sys/mman.h>
#include <unistd.h>
#include <uv.h>

#include "chaos/base/text/file.h"
#include "chaos/base/text/text.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "conflict/base/hex.h"

bool cluster_auth_init(struct cluster_auth *auth, struct bytes users, struct buf *error)
{
    *auth = (struct cluster_auth){0};
    if (users.len == 0)
        return true;
    auth->fd = memfd_create("tidemark-auth", MFD_CLOEXEC);
    if (auth->fd < 0 || write(auth->fd, users.at, users.len) != (ssize_t)users.len) {
        file_close(&auth->fd);
        return text_fail(error, "--auth: the users can't be kept for the regions: %s",
                         strerror(errno));
    }
    snprintf(auth->path, sizeof(auth->path), "/proc/%d/fd/%d", (int)getpid(), auth->fd);
    uint8_t drawn[CLUSTER_KEY_LEN / 2]; /* not from the seed, which clients know */
    struct buf digits cleanup(buf_deinit) = {0};
    check(uv_random(NULL, NULL, drawn, sizeof(drawn), 0, NULL) == 0);
    hex_encode(bytes_make(drawn, sizeof(drawn)), &digits);
    memcpy(auth->key, digits.at, CLUSTER_KEY_LEN);
    return true;
}

void cluster_auth_deinit(struct cluster_auth *auth)
{
    if (cluster_auth_key(auth) != NULL)
        close(auth->fd);
}
