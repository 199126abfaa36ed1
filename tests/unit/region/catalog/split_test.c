/* SPDX-License-Identifier: Apache-2.0 */
/* Disassociate: a replica exchanges pending writes with the others, then keeps the table as its
 * own. Node 1 (eu-west-1) is the one that leaves. */

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "conflict/base/alloc.h"
#include "conflict/region_id.h"
#include "region/store/keyspace.h"
#include "tests/lib/core/fixture.h"

enum { SETTLE_MS = 15000 };

static const char *const keys[] = {"k0", "k1", "k2"};

static struct op *protection(struct fixture *f, bool enabled)
{
    struct op *op = fixture_op(f, OP_UPDATE_TABLE, "tbl");
    op->control = arena_new(op->arena, struct op_control);
    op->control->split_protection_given = true;
    op->control->split_protection = enabled;
    return op;
}

static struct op *split(struct fixture *f, uint32_t node)
{
    struct op *op = fixture_replica(f, "tbl", false, region_id_name(f->nodes[node].region));
    op->control->replicas->kind = REPLICA_UPDATE_DISASSOCIATE;
    return op;
}

static void succeed(struct fixture *f, uint32_t node, struct op *op)
{
    assert_int_equal(fixture_do(f, node, op), API_OK);
}

static void refuse(struct fixture *f, uint32_t node, struct op *op, const char *words)
{
    assert_int_not_equal(fixture_do(f, node, op), API_OK);
    assert_non_null(strstr(op->result.message, words));
}

/* Each Region has a write that no other has. */
static void begin(struct fixture *f, uint32_t count)
{
    fixture_init(f, count);
    fixture_global(f);
    f->blocked = FIXTURE_LOGS;
    for (uint32_t i = 0; i < count; i++) {
        succeed(f, i, protection(f, false));
        succeed(f, i, fixture_put(f, "tbl", keys[i], "before"));
    }
}

static void heal(struct fixture *f)
{
    f->blocked = 0;
    fixture_advance(f, SETTLE_MS);
}

/* `left` has a bit for each node that has left. */
static void expect_split(struct fixture *f, uint32_t left)
{
    uint32_t stayed = f->count - (uint32_t)__builtin_popcount(left);
    for (uint32_t i = 0; i < f->count; i++) {
        const struct table *table = fixture_table(f, i, "tbl");
        assert_non_null(table);
        assert_int_equal(table->status, TABLE_ACTIVE);
        assert_int_equal(table->replica_count, left >> i & 1 ? 0 : stayed - 1);
        for (uint32_t j = 0; j < f->count; j++) {
            assert_non_null(fixture_value(f, i, "tbl", keys[j]));
            bool same =
                !memcmp(table->group_id, fixture_table(f, j, "tbl")->group_id, TABLE_ID_LEN);
            assert_int_equal(same, i == j || !((left >> i | left >> j) & 1));
        }
    }
}

static void requests_are_checked(void **state)
{
    (void)state;
    struct fixture f;
    fixture_init(&f, 2);
    fixture_global(&f);
    succeed(&f, 0, protection(&f, false));
    refuse(&f, 1, split(&f, 1), "disassociation protection");
    refuse(&f, 0, split(&f, 1), "in its own region");
    struct op *op = protection(&f, false);
    op->control->protection_given = true;
    refuse(&f, 1, op, "only operation");
    op = split(&f, 1);
    op->control->split_protection_given = true;
    refuse(&f, 1, op, "only operation");
    succeed(&f, 1, protection(&f, false));
    fixture_restart(&f, 1);
    f.blocked = FIXTURE_CALLS;
    succeed(&f, 1, split(&f, 1));
    refuse(&f, 1, split(&f, 1), "in use");
    refuse(&f, 1, fixture_op(&f, OP_DELETE_TABLE, "tbl"), "in use");
    heal(&f);
    refuse(&f, 1, split(&f, 1), "not a replica");
    refuse(&f, 0, fixture_replica(&f, "tbl", true, "eu-west-1"), "already existed");
    fixture_deinit(&f);
}

static void a_write_of_either_side_is_waited_for(void **state)
{
    (void)state;
    for (uint32_t writer = 0; writer < 2; writer++) {
        struct fixture f;
        begin(&f, 2);
        heal(&f);
        f.blocked = FIXTURE_LOGS;
        succeed(&f, writer, fixture_put(&f, "tbl", "last", "v"));
        succeed(&f, 1, split(&f, 1));
        fixture_advance(&f, 4 * SETTLE_MS);
        assert_int_equal(fixture_table(&f, 1, "tbl")->status, TABLE_UPDATING);
        assert_int_equal(fixture_table(&f, 0, "tbl")->replicas[0].status, REPLICA_UPDATING);
        succeed(&f, 1, fixture_put(&f, "tbl", "meanwhile", "v"));
        heal(&f);
        expect_split(&f, 2);
        assert_non_null(fixture_value(&f, 1 - writer, "tbl", "last"));
        fixture_deinit(&f);
    }
}

/* False: the node has written fewer batches. */
static bool interrupt_at(uint32_t node, uint32_t batches, bool kill)
{
    struct fixture f;
    begin(&f, 3);
    succeed(&f, 1, split(&f, 1));
    f.nodes[node].hold_disk = true;
    f.blocked = 0;
    for (uint32_t ms = 0; ms < 3000 && (batches > 0 || !f.nodes[node].batches); ms += 20) {
        if (f.nodes[node].batches && batches-- > 0)
            fixture_sync(&f, node, 1);
        fixture_advance(&f, 20);
    }
    bool reached = f.nodes[node].batches != NULL;
    f.nodes[node].hold_disk = false;
    if (kill)
        fixture_restart(&f, node);
    else if (reached)
        fixture_fail(&f, node);
    heal(&f);
    expect_split(&f, 2);
    fixture_deinit(&f);
    return reached;
}

static void a_crash_or_a_full_disk_at_any_batch_only_delays_it(void **state)
{
    (void)state;
    for (uint32_t i = 0; i < 4; i++) {
        uint32_t batches = 0;
        while (interrupt_at(i % 2, batches, i < 2))
            batches++;
        assert_true(batches >= 3);
    }
}

static void two_replicas_leave_at_once(void **state)
{
    (void)state;
    for (uint32_t count = 2; count <= 3; count++) {
        struct fixture f;
        begin(&f, count);
        f.blocked |= FIXTURE_CALLS;
        succeed(&f, 0, split(&f, 0));
        succeed(&f, 1, split(&f, 1));
        heal(&f);
        expect_split(&f, 3);
        fixture_deinit(&f);
    }
}

static void a_lost_disk_is_filled_again(void **state)
{
    (void)state;
    for (uint32_t lost = 0; lost < 2; lost++) {
        struct fixture f;
        begin(&f, 2);
        heal(&f);
        f.blocked = FIXTURE_CALLS;
        succeed(&f, 1, split(&f, 1));
        fixture_advance(&f, 1000);
        fixture_kill(&f, lost);
        fixture_lose_disk(&f, lost);
        fixture_start(&f, lost);
        heal(&f);
        expect_split(&f, lost == 1 ? 0 : 2); /* the leaver's own loss cancels its request */
        fixture_deinit(&f);
    }
}

static void a_store_that_has_lost_the_split_keeps_its_table(void **state)
{
    (void)state;
    struct fixture f;
    struct buf key cleanup(buf_deinit) = {0}, batch cleanup(buf_deinit) = {0};
    struct store_rows rows;
    begin(&f, 2);
    struct store *store = f.nodes[1].store;
    const struct table *table = fixture_table(&f, 1, "tbl");
    struct store_read read = {.begin = keyspace_table(&key, table->number)};
    assert_int_equal(store->ops->read(store, &read, &rows), STORE_OK);
    store_batch_put(&batch, read.begin, rows.at[0].value);
    store_batch_delete(&batch, keyspace_grave(&key, table->group_id));
    succeed(&f, 1, split(&f, 1));
    heal(&f);
    fixture_kill(&f, 1);
    assert_int_equal(store->ops->write(store, buf_view(&batch), true), STORE_OK);
    fixture_start(&f, 1);
    heal(&f);
    expect_split(&f, 2);
    fixture_deinit(&f);
}

static void the_table_becomes_global_again(void **state)
{
    (void)state;
    struct fixture f;
    begin(&f, 2);
    succeed(&f, 1, split(&f, 1));
    heal(&f);
    succeed(&f, 1, fixture_delete(&f, "tbl", "k0"));
    succeed(&f, 0, fixture_op(&f, OP_DELETE_TABLE, "tbl"));
    succeed(&f, 1, fixture_replica(&f, "tbl", true, "us-east-1"));
    heal(&f);
    assert_null(fixture_value(&f, 0, "tbl", "k0"));
    succeed(&f, 0, fixture_put(&f, "tbl", "k0", "again"));
    heal(&f);
    expect_split(&f, 0);
    refuse(&f, 1, split(&f, 1), "disassociation protection");
    succeed(&f, 1, protection(&f, false));
    succeed(&f, 1, split(&f, 1));
    heal(&f);
    expect_split(&f, 2);
    fixture_deinit(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(requests_are_checked),
        cmocka_unit_test(a_write_of_either_side_is_waited_for),
        cmocka_unit_test(a_crash_or_a_full_disk_at_any_batch_only_delays_it),
        cmocka_unit_test(two_replicas_leave_at_once),
        cmocka_unit_test(a_lost_disk_is_filled_again),
        cmocka_unit_test(a_store_that_has_lost_the_split_keeps_its_table),
        cmocka_unit_test(the_table_becomes_global_again),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
