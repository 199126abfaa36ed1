/* SPDX-License-Identifier: Apache-2.0 */
/* The kind and the Region of each form of AWS's host names. */

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "chaos/cluster/aws_names.h"
#include "conflict/base/check.h"

static void each_name_has_its_kind_and_region(void **state)
{
    (void)state;
    static const struct {
        const char *host;
        enum aws_name_kind kind;
        const char *region;
    } names[] = {
        {"dynamodb.eu-west-1.amazonaws.com", AWS_NAME_DYNAMODB, "eu-west-1"},
        {"DynamoDB-FIPS.us-east-2.api.aws.:443", AWS_NAME_DYNAMODB, "us-east-2"},
        {"111122223333.ddb.eu-west-1.amazonaws.com", AWS_NAME_DYNAMODB, "eu-west-1"},
        {"kms.eu-west-1.amazonaws.com", AWS_NAME_SIMULATED, "eu-west-1"},
        {"sts.amazonaws.com", AWS_NAME_SIMULATED, "us-east-1"},
        {"sqs.cn-north-1.amazonaws.com.cn", AWS_NAME_OTHER, "cn-north-1"},
        {"eu-west-1.queue.amazonaws.com", AWS_NAME_OTHER, "eu-west-1"},
        {"queue.amazonaws.com", AWS_NAME_OTHER, "us-east-1"},
        {"route53.amazonaws.com", AWS_NAME_OTHER, "us-east-1"},
        {"files.s3.amazonaws.com", AWS_NAME_OTHER, "us-east-1"},
        {"files.s3-eu-west-1.amazonaws.com", AWS_NAME_OTHER, "eu-west-1"},
        {"us-west-2.cache.s3.dualstack.eu-west-1.amazonaws.com", AWS_NAME_OTHER, "eu-west-1"},
        {"shop.auth.eu-west-1.amazoncognito.com", AWS_NAME_OTHER, "eu-west-1"},
        {"a1.execute-api.eu-west-1.amazonaws.com", AWS_NAME_APPLICATION, "eu-west-1"},
        {"a1.lambda-url.eu-west-1.on.aws", AWS_NAME_APPLICATION, "eu-west-1"},
        {"a-1.eu-west-1.elb.amazonaws.com", AWS_NAME_APPLICATION, "eu-west-1"},
        {"a-1.elb.eu-west-1.amazonaws.com", AWS_NAME_APPLICATION, "eu-west-1"},
        {"db.a1.eu-west-1.rds.amazonaws.com", .kind = AWS_NAME_NONE},
        {"sqs.undefined.amazonaws.com", .kind = AWS_NAME_NONE},
        {"sqs.eu-west-1.amazonaws.com.example.com", .kind = AWS_NAME_NONE},
        {"sqs.eu-west-1.amazonaws.com.cn", .kind = AWS_NAME_NONE},
        {"amazonaws.com", .kind = AWS_NAME_NONE},
        {"", .kind = AWS_NAME_NONE},
    };
    for (size_t i = 0; i < array_len(names); i++) {
        const struct aws_name found = aws_names_find(bytes_text(names[i].host));
        if (found.kind != names[i].kind)
            fail_msg("%s has the kind %d", names[i].host, found.kind);
        if (found.kind != AWS_NAME_NONE)
            assert_string_equal(region_id_name(found.region), names[i].region);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(each_name_has_its_kind_and_region)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
