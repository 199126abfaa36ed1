/* SPDX-License-Identifier: Apache-2.0 */
/* A line of /proc/net/tcp prints an address as the words that it has in memory. A JVM reaches an
 * IPv4 address from an IPv6 socket, so tcp6 is read too, and only the last word is compared. */

#include "chaos/base/os/connect_watch.h"

#include <asm/socket.h>
#include <linux/sock_diag.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdio.h>

#include "chaos/base/text/text.h"
#include "conflict/base/array.h"

uint32_t connect_watch_take_drops(struct connect_watch *watch)
{
    uint32_t info[SK_MEMINFO_VARS] = {0}, before = watch->drops;
    if (getsockopt(watch->fd, SOL_SOCKET, SO_MEMINFO, info, &(socklen_t){sizeof(info)}) == 0)
        watch->drops = info[SK_MEMINFO_DROPS];
    return watch->drops - before;
}

/* Returns what the line of a hanging connect has: the end of the remote address, and the state. */
static char *pattern_new(int fd)
{
    struct sockaddr_in own = {0}; /* an IPv6 address has its port in the same place */
    (void)getsockname(fd, (struct sockaddr *)&own, &(socklen_t){sizeof(own)});
    if (own.sin_family != AF_INET || own.sin_addr.s_addr == INADDR_ANY)
        return text_new(":%04X %02X ", ntohs(own.sin_port), TCP_SYN_SENT);
    return text_new("%08X:%04X %02X ", own.sin_addr.s_addr, ntohs(own.sin_port), TCP_SYN_SENT);
}

static void note_found(struct connect_watch *watch, uint64_t inode, uint64_t now_ns)
{
    uint32_t place = 0;
    for (uint32_t end = watch->count; place < end;) {
        uint32_t middle = place + (end - place) / 2;
        if (watch->at[middle].inode < inode)
            place = middle + 1;
        else
            end = middle;
    }
    if (place < watch->count && watch->at[place].inode == inode) {
        watch->at[place].last_ns = now_ns;
    } else if (watch->count < CONNECT_WATCH_MAX) {
        (void)array_add(watch->at, watch->count, watch->cap);
        memmove(watch->at + place + 1, watch->at + place,
                (watch->count - 1 - place) * sizeof(*watch->at));
        watch->at[place] = (struct hanging_connect){inode, now_ns, now_ns};
    }
}

static void read_sockets(struct connect_watch *watch, const char *name, uint64_t now_ns)
{
    char *pattern cleanup(text_release) = pattern_new(watch->fd);
    char *path cleanup(text_release) = watch->network == 0
                                           ? text_new("/proc/net/%s", name)
                                           : text_new("/proc/%d/net/%s", watch->network, name);
    char line[256], inode[24];
    FILE *file = fopen(path, "re");
    if (file == NULL)
        return;
    while (fgets(line, sizeof(line), file) != NULL) {
        const char *found = strstr(line, pattern);
        if (found != NULL &&
            sscanf(found + strlen(pattern), "%*s %*s %*s %*s %*s %23s", inode) == 1)
            note_found(watch, strtoull(inode, NULL, 10), now_ns);
    }
    fclose(file);
}

void connect_watch_poll(struct connect_watch *watch, uint32_t drops, uint64_t now_ns)
{
    if (drops == 0 && watch->count == 0)
        return;
    read_sockets(watch, "tcp", now_ns);
    read_sockets(watch, "tcp6", now_ns);
    if (watch->count == 0)
        watch->ended(watch, now_ns, now_ns);
    uint32_t kept = 0;
    for (uint32_t i = 0; i < watch->count; i++) {
        if (watch->at[i].last_ns == now_ns)
            watch->at[kept++] = watch->at[i];
        else
            watch->ended(watch, watch->at[i].first_ns, now_ns);
    }
    watch->count = kept;
}

void connect_watch_flush(struct connect_watch *watch, uint64_t now_ns)
{
    for (uint32_t i = 0; i < watch->count; i++)
        watch->ended(watch, watch->at[i].first_ns, now_ns);
    free(steal(&watch->at));
    watch->count = watch->cap = 0;
}
