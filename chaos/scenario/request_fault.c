/* SPDX-License-Identifier: Apache-2.0 */
#include "chaos/scenario/request_fault.h"

#include "chaos/base/text/text.h"
#include "conflict/base/check.h"

enum { NAME_SHOWN_MAX = 60 };

const struct request_fault_info *request_fault_info(enum request_fault kind)
{
#define FAULT(enumerator, name, group, fits, effect) {name, REQUEST_GROUP_##group, fits, effect},
    static const struct request_fault_info kinds[] = {REQUEST_FAULT_MAP(FAULT)};
#undef FAULT
    check(kind < REQUEST_FAULT_COUNT);
    return &kinds[kind];
}

bool request_fault_parse(struct bytes name, struct buf *error, enum request_fault *ret)
{
    for (*ret = 0; *ret < REQUEST_FAULT_COUNT; (*ret)++)
        if (bytes_is(name, request_fault_info(*ret)->name))
            return true;
    buf_append_text(error, "there is no fault '");
    for (size_t i = 0; i < name.len && i < NAME_SHOWN_MAX; i++)
        buf_append_u8(error, name.at[i] >= ' ' && name.at[i] <= '~' ? name.at[i] : '?');
    for (enum request_fault kind = 0; kind < REQUEST_FAULT_COUNT; kind++)
        buf_printf(error, "%s %s", kind == 0 ? "'. The kinds are" : ",",
                   request_fault_info(kind)->name);
    return false;
}

bool request_fault_add(struct bytes name, struct buf *error, unsigned *set)
{
    static const char *const groups[] = {"requests", "regions", "replication", "all"};
    unsigned found = 0;
    enum request_fault kind;
    for (kind = 0; kind < REQUEST_FAULT_COUNT; kind++)
        if (bytes_is(name, groups[request_fault_info(kind)->group]) || bytes_is(name, "all"))
            found |= 1u << kind;
    if (found == 0 && !request_fault_parse(name, error, &kind))
        return text_fail(error, ". The groups are requests, regions, replication and all");
    *set |= found != 0 ? found : 1u << kind;
    return true;
}
