/* SPDX-License-Identifier: Apache-2.0 */
/* A Region takes every fault that the control API takes; otherwise it could not start again. */

#include "chaos/cluster/config/api_fault.h"
#include "conflict/base/check.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static struct faults faults;
    struct api_fault_list list = {.count = 0};
    struct api_fault fault;
    struct buf error = {0};
    json_t *body = json_loadb((const char *)data, size, 0, NULL);
    if (api_fault_read(API_FAULT_FAIL, body, &error, &fault) ||
        api_fault_read(API_FAULT_THROTTLE, body, &error, &fault)) {
        check(api_fault_add(&list, &fault));
        char *rules = api_fault_rules(&list);
        check(faults_set_standing(&faults, bytes_text(rules), &error));
        free(rules);
        api_fault_heal(&list, &fault);
        check(list.count == 0);
    }
    json_decref(body);
    buf_deinit(&error);
    return 0;
}
