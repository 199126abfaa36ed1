/* SPDX-License-Identifier: Apache-2.0 */
/* A name is PREFIX[-fips].REGION.DOMAIN, with the plain or the dual-stack domain of the Region's
 * partition. The prefixes are those of the SDKs' endpoint rules, and of ARC's clusters. */

#include "chaos/cluster/aws_names.h"

#include <strings.h>

#include "conflict/base/alloc.h"
#include "conflict/base/check.h"

#define GLOBAL_STS "sts.amazonaws.com" /* the default of older SDKs */
#define GLOBAL_REGION "us-east-1"

static const struct service {
    const char *prefix;
    bool dynamodb, common;
} services[] = {
    {"dynamodb", .dynamodb = true, .common = true},
    {"streams.dynamodb", .dynamodb = true, .common = true},
    {"search-dynamodb", .dynamodb = true, .common = true},
    {"*.ddb", .dynamodb = true, .common = true},
    {"streams-dynamodb", .dynamodb = true},
    {"*.streams-ddb", .dynamodb = true},
    {"*.search-ddb", .dynamodb = true},
    {.prefix = "application-autoscaling"},
    {.prefix = "cloudtrail"},
    {.prefix = "dax"},
    {.prefix = "kinesis"},
    {.prefix = "*.control-kinesis"},
    {.prefix = "*.data-kinesis"},
    {.prefix = "kms"},
    {.prefix = "lambda"},
    {.prefix = "monitoring"},
    {.prefix = "route53-recovery-cluster"},
    {.prefix = "*.route53-recovery-cluster"},
    {.prefix = "sts"},
};

static const char *dual_stack_domain(const struct region_partition *partition)
{
#define PARTITION(enumerator, in_arns, domain, dual_stack)                                         \
    if (strcmp(partition->name, in_arns) == 0)                                                     \
        return dual_stack;
    REGION_PARTITION_MAP(PARTITION)
#undef PARTITION
    check_unreachable();
}

static void list_forms(const struct service *service, uint16_t region, struct buf *to)
{
    const struct region_partition *partition = region_id_partition(region);
    const char *domains[] = {partition->domain, dual_stack_domain(partition)};
    const char *name = region_id_name(region);
    for (size_t i = 0; i < array_len(domains); i++) {
        buf_printf(to, "%s.%s.%s%c", service->prefix, name, domains[i], 0);
        buf_printf(to, "%s-fips.%s.%s%c", service->prefix, name, domains[i], 0);
    }
    if (strcmp(service->prefix, "sts") == 0 && strcmp(name, GLOBAL_REGION) == 0)
        buf_append(to, GLOBAL_STS, sizeof(GLOBAL_STS));
}

void aws_names_list(uint16_t region, struct buf *to)
{
    for (size_t i = 0; i < array_len(services); i++)
        list_forms(&services[i], region, to);
}

void aws_names_list_common(uint16_t region, struct buf *to)
{
    for (size_t i = 0; i < array_len(services); i++)
        if (services[i].common)
            buf_printf(to, "%s.%s.%s%c", services[i].prefix, region_id_name(region),
                       region_id_partition(region)->domain, 0);
}

static bool has_name(const struct service *service, uint16_t region, const char *host)
{
    struct buf forms cleanup(buf_deinit) = {0};
    list_forms(service, region, &forms);
    for (const char *form = buf_text(&forms); *form != 0; form += strlen(form) + 1) {
        bool wildcard = *form == '*';
        if (strcasecmp(form + wildcard, wildcard ? strchrnul(host, '.') : host) == 0)
            return true;
    }
    return false;
}

struct aws_name aws_names_find(const char *host)
{
    const char *place = strcasecmp(host, GLOBAL_STS) == 0 ? GLOBAL_REGION : host;
    for (uint16_t region = 1; region <= REGION_ID_MAX; region++) {
        if (strcasestr(place, region_id_name(region)) == NULL)
            continue;
        for (size_t i = 0; i < array_len(services); i++)
            if (has_name(&services[i], region, host))
                return (struct aws_name){region, services[i].dynamodb};
    }
    return (struct aws_name){0};
}
