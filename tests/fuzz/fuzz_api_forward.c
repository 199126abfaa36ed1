/* SPDX-License-Identifier: Apache-2.0 */
/* A length-prefixed call of a forwarded write, and then any bytes as the home's answer. A call that
 * is accepted is executed, and its true answer must be accepted too. Each accepted answer must give
 * a response for the client and a sound tail for the journal. */

#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "region/api/api.h"
#include "region/api/harness/tail.h"
#include "region/op/forward_wire.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static const struct table *find(void *context, struct bytes name)
{
    static struct schema schema = {.key = {.hash_name = "pk", .hash_type = VALUE_S},
                                   .references = 1};
    static const struct table tables[] = {
        {.name = "tbl", .schema = &schema, .mode = TABLE_EVENTUAL, .partition_count = 1},
        {.name = "tbm", .schema = &schema, .mode = TABLE_EVENTUAL, .partition_count = 1}};
    (void)context;
    return bytes_is(name, "tbl") ? &tables[0] : bytes_is(name, "tbm") ? &tables[1] : NULL;
}

static bool take_answer(struct bytes call, struct bytes answer, struct arena *arena)
{
    struct op *op = forward_wire_decode(call, find, NULL, arena);
    struct forward_part part = {.count = op->key_count};
    struct buf out cleanup(buf_deinit) = {0};
    op_note_tables(op, find, NULL);
    check(op_plan(op, find, NULL));
    for (uint32_t i = 0; i < part.count; i++) {
        part.keys[i] = (uint8_t)i;
        op->routes[i].home = 1;
    }
    if (!forward_answer_take(answer, op, &part, &op->result))
        return false;
    struct tail tail = tail_of_op(op);
    tail_encode(&tail, &out);
    check(tail_decode(buf_view(&out), arena, &tail));
    api_respond(op, &out);
    return true;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const struct bytes nothing[TRANSACT_ACTIONS_MAX];
    struct bytes rest = bytes_make(data, size), call;
    struct buf answer cleanup(buf_deinit) = {0};
    struct arena arena cleanup(arena_deinit);
    struct op_change change;
    struct forward_label label;
    arena_init(&arena);
    if (!bytes_take_prefixed(&rest, &call) || !forward_wire_take_label(&call, &label))
        return 0;
    struct op *op = forward_wire_decode(call, find, NULL, &arena);
    bool planned = op->result.error == API_OK && op_plan(op, find, NULL);
    if (planned && op->transaction)
        transact_execute(op, nothing);
    for (uint32_t i = 0; planned && !op->transaction && i < op->key_count; i++)
        op_execute_key(op, i, BYTES_NONE, &change);
    forward_answer_encode(op, &answer);
    if (planned) {
        check(take_answer(call, buf_view(&answer), &arena));
        take_answer(call, rest, &arena);
    }
    return 0;
}
