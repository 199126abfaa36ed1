/* SPDX-License-Identifier: Apache-2.0 */
/* A file of items, in any encoding. Each item that is read is whole, and a refusal has a message.
 */

#include <sys/mman.h>
#include <unistd.h>

#include "chaos/tables/item_reader.h"
#include "chaos/template/table_file.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "region/item/item.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct table_plans plans cleanup(plans_deinit);
    struct buf error cleanup(buf_deinit) = {0};
    plans_init(&plans, 1, NULL);
    check(table_file_read(&plans, "fuzz",
                          bytes_literal("Resources: {users: {Type: AWS::Serverless::SimpleTable}}"),
                          NULL, &error));
    int file = memfd_create("items", 0);
    check(write(file, data, size) == (ssize_t)size);
    json_array_append_new(plans.first->item_paths, json_sprintf("/proc/self/fd/%d", file));
    struct item_reader reader cleanup(item_reader_deinit);
    struct plan_item item;
    enum item_outcome outcome;
    item_reader_init(&reader, plans.first);
    while ((outcome = item_reader_next(&reader, &item, &error)) == ITEM_READ)
        check(item_check(item.encoded));
    check((outcome == ITEM_REFUSED) == (error.len > 0));
    close(file);
    return 0;
}
