/* SPDX-License-Identifier: Apache-2.0 */
/* Keeps the rules that block all of a Region's clients: those of client.block and dns.fail. door.c
 * applies them to calls, and door_endpoint.c to connects. */

#include "chaos/front_door/door_internal.h"
#include "conflict/base/alloc.h"

void door_block(struct door *door, const struct region_process *region, struct bytes rules)
{
    struct buf error cleanup(buf_deinit) = {0};
    if (faults_set(&door->blocks[region->index], rules, server_stats(door->server).accepted,
                   &error))
        door_release(door, region);
    door_endpoints_update(door, region);
}

void door_release(struct door *door, const struct region_process *region)
{
    list_each_of(struct door_call, call, &door->calls) {
        if (!call->held || call->region != region)
            continue;
        if (call->response != NULL)
            door_call_give(call);
        else
            door_call_admit(call);
    }
}

bool door_is_blocked(const struct door *door, const struct region_process *region)
{
    const struct faults *blocks = &door->blocks[region->index];
    for (uint32_t i = 0; i < blocks->count; i++)
        if (blocks->rules[i].kind == FAULTS_CLIENTS)
            return true;
    return false;
}

uint64_t door_block_hits(const struct door *door, const struct region_process *region,
                         const char *id)
{
    const struct faults *blocks = &door->blocks[region->index];
    for (uint32_t i = 0; i < blocks->count; i++)
        if (strcmp(blocks->rules[i].id, id) == 0)
            return blocks->rules[i].hits;
    return 0;
}
