/* SPDX-License-Identifier: Apache-2.0 */
/* Transitions that take time, and the quotas that hold with them, in virtual time. Most scripts
 * run at x10, where 100 ms stand for a second on AWS. */

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "conflict/base/transitions.h"
#include "tests/lib/settings_json.h"

#define SECONDS(count) WAIT((count)*UINT64_C(100))
#define PUT(node, parts) CALL(node, "PutItem", TAB ",`Item`:{`pk`:{`S`:`a`}}", parts)
#define ALONE " must be the only operation in the request"

/* clang-format off */

static const struct script_step real_time[] = {
    CREATE(UNITS(5, 5) "," GSI("," UNITS(1, 1)), STATUS(CREATING)),
    PUT(0, "ResourceNotFoundException"),
    UPDATE(0, UNITS(6, 6), IN_USE
           "Attempt to change a resource which is still in use: Table is being created: tab"),
    CALL(0, "DeleteTable", TAB, IN_USE "Table is being created"),
    WAIT(4000), RESTART(0), WAIT(3900),
    DESCRIBE(0, STATUS(CREATING) "|`IndexStatus`:`CREATING`"),
    WAIT(200),
    DESCRIBE(0, STATUS(ACTIVE) "|`IndexStatus`:`ACTIVE`"),
    UPDATE(0, UNITS(6, 6), STATUS(UPDATING) "|" SHOWN(5, 5)),
    WAIT(1900), RESTART(0),
    DESCRIBE(0, STATUS(UPDATING) "|" SHOWN(5, 5)),
    PUT(0, ""),
    UPDATE(0, UNITS(7, 7), IN_USE),
    CALL(0, "DeleteTable", TAB, IN_USE "Table is being updated"),
    WAIT(200),
    DESCRIBE(0, STATUS(ACTIVE) "|" SHOWN(6, 6)),
    CALL(0, "DeleteTable", TAB, STATUS(DELETING)),
    WAIT(4900), RESTART(0),
    DESCRIBE(0, STATUS(DELETING)),
    PUT(0, "ResourceNotFoundException"),
    CREATE(ON_DEMAND, IN_USE),
    WAIT(200),
    DESCRIBE(0, "ResourceNotFoundException"),
};

static const struct script_step settings[] = {
    CREATE(UNITS(5, 5), ""), SECONDS(9),
    UPDATE(0, ON_DEMAND, ""), SECONDS(140),
    DESCRIBE(0, STATUS(UPDATING) "|" SHOWN(5, 5) "|!" ON_DEMAND), SECONDS(20),
    UPDATE(0, MAX_READ(5), ""),
    DESCRIBE(0, STATUS(ACTIVE) "|" MAX_READ(5) "|" ON_DEMAND),
    UPDATE(0, PROVISIONED "," UNITS(5, 5), ""), SECONDS(70),
    DESCRIBE(0, STATUS(UPDATING) "|" SHOWN(0, 0) "|" ON_DEMAND), SECONDS(20),
    UPDATE(0, ON_DEMAND, ""), SECONDS(3),
    DESCRIBE(0, STATUS(UPDATING)), SECONDS(3),
    DESCRIBE(0, "!UPDATING"),
    UPDATE(0, WARM(13000, 4000), ""), SECONDS(350),
    DESCRIBE(0, STATUS(ACTIVE) "|" WARM_SHOWN(12000, 4000) ",`Status`:`UPDATING`"), SECONDS(20),
    DESCRIBE(0, WARM_SHOWN(13000, 4000) ",`Status`:`ACTIVE`"),
    UPDATE(0, ENCRYPTED(true), ""), SECONDS(20),
    DESCRIBE(0, STATUS(ACTIVE) "|`SSEDescription`:{`Status`:`UPDATING`"), SECONDS(4),
    DESCRIBE(0, "`SSEDescription`:{`Status`:`ENABLED`"),
    UPDATE(0, "`StreamSpecification`:{`StreamEnabled`:true,`StreamViewType`:`KEYS_ONLY`}", ""),
           SECONDS(3),
    DESCRIBE(0, STATUS(UPDATING) "|KEYS_ONLY"), SECONDS(3),
    DESCRIBE(0, STATUS(ACTIVE)),
};

#define SCAN_INDEX(parts) CALL(0, "Scan", TAB "," GSI_NAME, parts)

static const struct script_step indexes[] = {
    CREATE(UNITS(5, 5), ""), SECONDS(9),
    UPDATE(0, DEFINED "," GSI_ACTION("Create", GSI_DEFINITION "," UNITS(1, 1)), ""), SECONDS(35),
    DESCRIBE(0, STATUS(UPDATING) "|`IndexStatus`:`CREATING`,`Backfilling`:false"), SECONDS(10),
    RESTART(0), SECONDS(490),
    DESCRIBE(0, STATUS(ACTIVE) "|`IndexStatus`:`CREATING`,`Backfilling`:true"),
    SCAN_INDEX(REFUSED "Cannot read from backfilling"), SECONDS(20),
    UPDATE(0, GSI_UPDATE(UNITS(2, 2)), ""),
    DESCRIBE(0, STATUS(ACTIVE) "|`IndexStatus`:`UPDATING`|" SHOWN(1, 1)),
    SCAN_INDEX(""),
    UPDATE(0, GSI_UPDATE(UNITS(3, 3)), IN_USE "Index is being updated"), SECONDS(3),
    DESCRIBE(0, "`IndexStatus`:`ACTIVE`|" SHOWN(2, 2)),
    UPDATE(0, ON_DEMAND, ""), SECONDS(155),
    UPDATE(0, PROVISIONED "," UNITS(5, 5) "," GSI_UPDATE(UNITS(1, 1)), ""), SECONDS(85),
    DESCRIBE(0, STATUS(ACTIVE) "|`IndexStatus`:`UPDATING`"),
    UPDATE(0, GSI_ACTION("Delete", GSI_NAME), IN_USE "Index is being updated"), SECONDS(20),
    UPDATE(0, GSI_ACTION("Delete", GSI_NAME), ""), SECONDS(3),
    DESCRIBE(0, STATUS(UPDATING) "|`IndexStatus`:`DELETING`"), SECONDS(2),
    DESCRIBE(0, STATUS(ACTIVE) "|!gsi"),
};

static const struct script_step replicas[] = {
    CREATE(ON_DEMAND, ""), SECONDS(9),
    UPDATE(0, REPLICA("Create", "eu-west-1", ""), ""), SECONDS(25),
    DESCRIBE(0, STATUS(UPDATING) "|`ReplicaStatus`:`CREATING`"),
    DESCRIBE(1, STATUS(CREATING)),
    RESTART(0), WAIT(2000),
    DESCRIBE(1, STATUS(ACTIVE)),
    UPDATE(1, MAX_WRITE(5), ""), SECONDS(35),
    DESCRIBE(0, STATUS(UPDATING)), DESCRIBE(1, STATUS(UPDATING)), SECONDS(10),
    UPDATE(0, REPLICA("Update", "eu-west-1", "," MAX_OVERRIDE(3)), ""), SECONDS(35),
    DESCRIBE(0, STATUS(UPDATING) "|`ReplicaStatus`:`UPDATING`"), SECONDS(10),
    DESCRIBE(0, "!UPDATING"),
    PUT(1, ""),
    UPDATE(0, REPLICA("Delete", "eu-west-1", ""), ""), SECONDS(30),
    DESCRIBE(0, STATUS(UPDATING) "|`ReplicaStatus`:`DELETING`"), SECONDS(85),
    DESCRIBE(0, STATUS(ACTIVE) "|`ReplicaStatus`:`DELETING`"),
    DESCRIBE(1, STATUS(DELETING)), WAIT(2000),
    DESCRIBE(0, "`ItemCount`:1|!Replicas"),
    /* With items it takes ten minutes. */
    UPDATE(0, REPLICA("Create", "eu-west-1", ""), ""), SECONDS(590),
    DESCRIBE(1, STATUS(CREATING)), SECONDS(20),
    DESCRIBE(1, STATUS(ACTIVE)),
};

static const struct script_step strong[] = {
    CREATE(ON_DEMAND, ""), SECONDS(9),
    UPDATE(0, "`MultiRegionConsistency`:`STRONG`," REPLICA("Create", "eu-west-1", "")
              ",`GlobalTableWitnessUpdates`:[{`Create`:{`RegionName`:`ap-northeast-1`}}]", ""),
    WAIT(6500),
    DESCRIBE(0, STATUS(UPDATING) "|`WitnessStatus`:`CREATING`"), WAIT(1000),
    DESCRIBE(0, STATUS(ACTIVE) "|`WitnessStatus`:`ACTIVE`"),
};

static const struct script_step one_change[] = {
    UPDATE(0, ON_DEMAND "," WARM(1, 1) "," PROTECTED(true) "," STANDARD "," ENCRYPTED(true),
           INVALID "Server-Side Encryption modification" ALONE),
    UPDATE(0, WARM(1, 1) "," PROTECTED(true) "," STANDARD, INVALID "TableClass modification" ALONE),
    UPDATE(0, WARM(1, 1) "," PROTECTED(true), INVALID "DeletionProtection modification" ALONE),
    UPDATE(0, WARM(1, 1) "," ON_DEMAND, INVALID "WarmThroughput" ALONE),
    UPDATE(0, MAX_READ(1) "," GSI_UPDATE(MAX_READ(1)),
           INVALID "OnDemandThroughput can only be combined with BillingMode in an UpdateTable "
           "request"),
    UPDATE(0, MAX_READ(1) "," ON_DEMAND, "ResourceNotFoundException"),
};

#define LOWER(n) UPDATE(0, UNITS(n, n), ""), SECONDS(3)

static const struct script_step quotas[] = {
    CREATE(UNITS(40001, 1),
           LIMITED "The requested ReadCapacityUnits, 40001, is above the per table maximum "
           "for the account in us-east-1. Per table maximum: 40000. Refer to"),
    CREATE(UNITS(1, 1) "," GSI("," UNITS(1, 40001)),
           LIMITED "The requested WriteCapacityUnits for index gsi, 40001, is above the per index "
           "maximum"),
    CREATE(UNITS(40000, 9) "," GSI("," UNITS(40000, 9)), ""), SECONDS(9),
    CALL(0, "CreateTable", "`TableName`:`two`," DEFINED "," KEY "," UNITS(1, 1),
         LIMITED "This request would have caused the ReadCapacityUnits limit to be exceeded for "
         "the account "
         "in us-east-1. Current ReadCapacityUnits reserved by the account: 80000. Limit: 80000. "
         "Requested: 1"),
    LOWER(8), LOWER(7), LOWER(6), LOWER(5),
    UPDATE(0, UNITS(4, 9),
           LIMITED "Provisioned throughput decreases are limited within a given UTC day.|"
           "Number of decreases today: 4. Last decrease at Sunday, November 30, 2025 at 10:53:21 "
           "AM "
           "Coordinated Universal Time. Next decrease can be made at Sunday, November 30, 2025 at "
           "10:59:21 AM"),
    UPDATE(0, GSI_UPDATE(UNITS(1, 1)), ""),
    CLOCK(0, 360000),
    LOWER(4),
    UPDATE(0, UNITS(3, 3), LIMITED "Number of decreases today: 5."),
    CLOCK(0, 86400000),
    LOWER(3), LOWER(2),
    UPDATE(0, INFREQUENT, ""), SECONDS(6),
    UPDATE(0, STANDARD, ""), SECONDS(6), RESTART(0),
    UPDATE(0, INFREQUENT, LIMITED "Updates to TableClass are limited to 2 times in 30 day(s)."),
    CLOCK(0, 259200000),
    UPDATE(0, INFREQUENT, ""), SECONDS(6),
    UPDATE(0, PROTECTED(true), ""), SECONDS(13),
    UPDATE(0, PROTECTED(false),
           "ThrottlingException|Deletion protection setting for table tab modified "
                                "within the previous 15000 milliseconds."), SECONDS(3),
    UPDATE(0, PROTECTED(false), ""),
    UPDATE(0, ENCRYPTED(true), ""), UPDATE(0, ENCRYPTED(false), ""),
    UPDATE(0, ENCRYPTED(true), ""), UPDATE(0, ENCRYPTED(false), ""),
    UPDATE(0, ENCRYPTED(true),
           LIMITED "Encryption mode changes are limited|Number of updates today: 4"),
    CLOCK(0, 2160000),
    UPDATE(0, ENCRYPTED(true), ""),
};

/* clang-format on */

#define PLAY(name, regions, speed)                                                                 \
    static void test_##name(void **state)                                                          \
    {                                                                                              \
        (void)state;                                                                               \
        script_play(regions, speed, name, array_len(name));                                        \
    }
PLAY(real_time, 1, 1)
PLAY(settings, 1, 10)
PLAY(indexes, 1, 10)
PLAY(replicas, 2, 10)
PLAY(strong, 3, 10)
PLAY(one_change, 1, 10)
PLAY(quotas, 1, 10)

static void a_transition_ends_when_the_disk_has_room_or_the_option_is_gone(void **state)
{
    (void)state;
    static const struct script_step begin[] = {CREATE(UNITS(1, 1), "")};
    static const struct script_step held[] = {WAIT(9000), DESCRIBE(0, STATUS(CREATING))};
    static const struct script_step freed[] = {WAIT(300), UPDATE(0, ON_DEMAND, "")};
    static const struct script_step instant[] = {RESTART(0), DESCRIBE(0, STATUS(ACTIVE))};
    struct fixture f;
    fixture_init(&f, 1);
    f.config.transitions_speed = 1;
    fixture_restart(&f, 0);
    script_run(&f, begin, array_len(begin));
    f.nodes[0].disk_full = true;
    script_run(&f, held, array_len(held));
    f.nodes[0].disk_full = false;
    script_run(&f, freed, array_len(freed));
    f.config.transitions_speed = 0;
    script_run(&f, instant, array_len(instant));
    fixture_deinit(&f);
}

static void the_option_has_three_forms(void **state)
{
    (void)state;
    static const char *const wrong[] = {"", "x", "x0", "10", "x1.5", "x1000001", "x4294967297"};
    uint32_t speed = 7;
    assert_true(transitions_read("instant", &speed) && speed == 0);
    assert_true(transitions_read("real", &speed) && speed == 1);
    assert_true(transitions_read("x1000000", &speed) && speed == 1000000);
    for (size_t i = 0; i < array_len(wrong); i++)
        assert_false(transitions_read(wrong[i], &speed));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_real_time),
        cmocka_unit_test(test_settings),
        cmocka_unit_test(test_indexes),
        cmocka_unit_test(test_replicas),
        cmocka_unit_test(test_strong),
        cmocka_unit_test(test_one_change),
        cmocka_unit_test(test_quotas),
        cmocka_unit_test(a_transition_ends_when_the_disk_has_room_or_the_option_is_gone),
        cmocka_unit_test(the_option_has_three_forms),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
