/* SPDX-License-Identifier: Apache-2.0 */
/* Most names are PREFIX[-fips].REGION.DOMAIN, with the plain or the dual-stack domain of the
 * Region's partition. The prefixes are those of the SDKs' endpoint rules, and of ARC's clusters. */

#include "chaos/cluster/aws_names.h"

#include "chaos/base/text/text.h"
#include "conflict/base/check.h"
#include "net/http.h"

#define GLOBAL_REGION "us-east-1" /* has the control planes of global services */
/* The last label of a name without a Region. With any other, it is a mistake such as "undefined".
 */
#define GLOBAL_LABELS                                                                              \
    "iam,iam-fips,sts,route53,cloudfront,organizations,budgets,waf,global,events,s3,"              \
    "s3-external-1,s3-accelerate,s3-global"
/* Labels that follow the name of a server, and of a user's application. */
#define SERVER_LABELS                                                                              \
    "rds,docdb,neptune,redshift,cache,memorydb,dax-clusters,kafka,mq,es,compute,compute-1,vpce"
#define APPLICATION_LABELS "execute-api,lambda-url,elb"
#define FUNCTIONS_DOMAIN ".on.aws"
#define LOGINS_DOMAIN ".amazoncognito.com"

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

void aws_names_list_common(uint16_t region, struct buf *to)
{
    for (size_t i = 0; i < array_len(services); i++)
        if (services[i].common)
            buf_printf(to, "%s.%s.%s%c", services[i].prefix, region_id_name(region),
                       region_id_partition(region)->domain, 0);
}

static bool take_suffix(struct bytes *text, const char *suffix)
{
    const size_t len = strlen(suffix);
    if (text->len <= len || !http_equal_nocase(bytes_make(text->at + text->len - len, len), suffix))
        return false;
    text->len -= len;
    return true;
}

/* Takes the last label, and the dot before it. */
static struct bytes take_label(struct bytes *name)
{
    const uint8_t *dot = memrchr(name->at, '.', name->len), *end = name->at + name->len;
    name->len = dot != NULL ? (size_t)(dot - name->at) : 0;
    return dot != NULL ? bytes_make(dot + 1, (size_t)(end - dot - 1))
                       : bytes_make(name->at, (size_t)(end - name->at));
}

/* Returns the domain that it has taken, with its first dot; or NULL. */
static const char *take_domain(struct bytes *host)
{
#define DOMAINS(enumerator, name, domain, dual_stack) "." domain, "." dual_stack,
    static const char *const domains[] = {REGION_PARTITION_MAP(DOMAINS) FUNCTIONS_DOMAIN,
                                          LOGINS_DOMAIN};
#undef DOMAINS
    const uint8_t *colon = host->len > 0 ? memchr(host->at, ':', host->len) : NULL;
    host->len = colon != NULL ? (size_t)(colon - host->at) : host->len;
    (void)take_suffix(host, ".");
    for (size_t i = 0; i < array_len(domains); i++)
        if (take_suffix(host, domains[i]))
            return domains[i];
    return NULL;
}

static bool is_domain_of(uint16_t region, const char *domain)
{
#define PARTITION(enumerator, in_arns, plain, dual_stack)                                          \
    if (strcmp(domain, "." plain) == 0 || strcmp(domain, "." dual_stack) == 0)                     \
        is_own |= strcmp(region_id_partition(region)->name, in_arns) == 0;
    bool is_own = strcmp(domain, FUNCTIONS_DOMAIN) == 0 || strcmp(domain, LOGINS_DOMAIN) == 0;
    REGION_PARTITION_MAP(PARTITION)
#undef PARTITION
    return is_own;
}

/* S3's older names join the Region to the service, as in s3-eu-west-1. */
static uint16_t find_region(struct bytes label)
{
    if (!text_take_prefix(&label, "s3-website-"))
        (void)text_take_prefix(&label, "s3-");
    return region_id_find(label);
}

static enum aws_name_kind kind_of(struct bytes prefix)
{
    (void)take_suffix(&prefix, "-fips");
    const uint8_t *dot = prefix.len > 0 ? memchr(prefix.at, '.', prefix.len) : NULL;
    const struct bytes rest =
        dot != NULL ? bytes_make(dot, prefix.len - (size_t)(dot - prefix.at)) : BYTES_NONE;
    for (const struct service *row = services; row < services + array_len(services); row++)
        if (*row->prefix == '*' ? http_equal_nocase(rest, row->prefix + 1)
                                : http_equal_nocase(prefix, row->prefix))
            return row->dynamodb ? AWS_NAME_DYNAMODB : AWS_NAME_SIMULATED;
    return AWS_NAME_OTHER;
}

/* Reads the labels from the right, up to that of S3: a bucket's name may have any. */
struct aws_name aws_names_find(struct bytes host)
{
    const char *domain = take_domain(&host);
    struct aws_name found = {AWS_NAME_OTHER, .service = host};
    if (domain == NULL)
        return (struct aws_name){0};
    struct bytes rest = host, label = take_label(&rest);
    if (http_name_is_listed(label, GLOBAL_LABELS) || http_equal_nocase(host, "queue"))
        return (struct aws_name){
            http_equal_nocase(host, "sts") ? AWS_NAME_SIMULATED : AWS_NAME_OTHER,
            strcmp(domain, ".amazonaws.com") == 0 || strcmp(domain, ".api.aws") == 0
                ? region_id_find(bytes_literal(GLOBAL_REGION))
                : REGION_ID_NONE,
            true, host};
    if (region_id_find(label) != REGION_ID_NONE)
        found = (struct aws_name){kind_of(rest), find_region(label), .service = rest};
    for (;; label = take_label(&rest)) {
        if (found.region == REGION_ID_NONE)
            found.region = find_region(label);
        if (rest.len == 0 || bytes_starts_with(label, bytes_literal("s3")))
            return found.region != REGION_ID_NONE && is_domain_of(found.region, domain)
                       ? found
                       : (struct aws_name){0};
        if (http_name_is_listed(label, SERVER_LABELS))
            return (struct aws_name){0};
        if (http_name_is_listed(label, APPLICATION_LABELS))
            found.kind = AWS_NAME_APPLICATION;
    }
}
