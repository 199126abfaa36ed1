/* SPDX-License-Identifier: Apache-2.0 */
/* The condition keys that Tidemark knows, and where the value of each comes from. As in IAM, the
 * names of keys and of tags are compared without regard to case. */

#include "conflict/base/alloc.h"
#include "conflict/base/calendar.h"
#include "conflict/base/check.h"
#include "conflict/base/spelling.h"
#include "conflict/region_id.h"
#include "region/iam/policy_internal.h"

#define OF_REQUEST(key, set)                                                                       \
    {                                                                                              \
        .source = KEY_OF_REQUEST, .index = POLICY_KEY_##key, .is_set = (set)                       \
    }
#define FROM(from, bounds)                                                                         \
    {                                                                                              \
        .source = KEY_##from, .bounds_access = (bounds)                                            \
    }

/* A name that ends with a slash is followed by the key of a tag. */
static const struct {
    const char *name;
    struct condition_key key;
} keys[] = {
    {"dynamodb:LeadingKeys", OF_REQUEST(PARTITION_VALUES, true)},
    {"dynamodb:FirstPartitionKeyValues", OF_REQUEST(PARTITION_VALUES, true)},
    {"dynamodb:SecondPartitionKeyValues", OF_REQUEST(PARTITION_VALUES + 1, true)},
    {"dynamodb:ThirdPartitionKeyValues", OF_REQUEST(PARTITION_VALUES + 2, true)},
    {"dynamodb:FourthPartitionKeyValues", OF_REQUEST(PARTITION_VALUES + 3, true)},
    {"dynamodb:Attributes", OF_REQUEST(ATTRIBUTES, true)},
    {"dynamodb:Select", OF_REQUEST(SELECT, false)},
    {"dynamodb:ReturnValues", OF_REQUEST(RETURN_VALUES, false)},
    {"dynamodb:ReturnConsumedCapacity", OF_REQUEST(RETURN_CAPACITY, false)},
    {"dynamodb:EnclosingOperation", OF_REQUEST(ENCLOSING_OPERATION, false)},
    {"dynamodb:FullTableScan", OF_REQUEST(FULL_TABLE_SCAN, false)},
    {"aws:TagKeys", OF_REQUEST(TAG_KEYS, true)},
    {"aws:SourceIp", OF_REQUEST(SOURCE_IP, false)},
    {"aws:SecureTransport", OF_REQUEST(SECURE_TRANSPORT, false)},
    {"aws:UserAgent", OF_REQUEST(USER_AGENT, false)},
    {"application-autoscaling:service-namespace", OF_REQUEST(SCALING_NAMESPACE, false)},
    {"application-autoscaling:scalable-dimension", OF_REQUEST(SCALING_DIMENSION, false)},
    {"cloudwatch:namespace", OF_REQUEST(METRIC_NAMESPACE, false)},
    {"aws:ResourceTag/", FROM(RESOURCE_TAG, false)},
    {"aws:RequestTag/", FROM(REQUEST_TAG, false)},
    {"aws:PrincipalTag/", FROM(PRINCIPAL_TAG, false)},
    {"aws:PrincipalArn", FROM(PRINCIPAL_ARN, true)},
    {"aws:PrincipalAccount", FROM(PRINCIPAL_ACCOUNT, true)},
    {"aws:PrincipalType", FROM(PRINCIPAL_TYPE, false)},
    {"aws:username", FROM(USER_NAME, false)},
    {"aws:userid", FROM(USER_ID, true)},
    {"aws:ResourceAccount", FROM(RESOURCE_ACCOUNT, false)},
    {"aws:RequestedRegion", FROM(REGION, false)},
    {"aws:CurrentTime", FROM(CURRENT_TIME, false)},
    {"aws:EpochTime", FROM(EPOCH_TIME, false)},
    {"aws:PrincipalIsAWSService", FROM(IS_SERVICE, true)},
    {"aws:ViaAWSService", FROM(FALSE, false)},
    {"aws:PrincipalOrgID", FROM(CLAIM, true)},
    {"aws:PrincipalOrgPaths", FROM(CLAIM, true)},
    {"aws:PrincipalServiceName", FROM(CLAIM, true)},
    {"aws:PrincipalServiceNamesList", FROM(CLAIM, true)},
    {"aws:SourceAccount", FROM(CLAIM, true)},
    {"aws:SourceArn", FROM(CLAIM, true)},
    {"aws:SourceOrgID", FROM(CLAIM, true)},
    {"aws:SourceOrgPaths", FROM(CLAIM, true)},
    {"aws:SourceVpc", FROM(CLAIM, true)},
    {"aws:SourceVpce", FROM(CLAIM, true)},
    {"aws:SourceVpcArn", FROM(CLAIM, true)},
    {"aws:VpceAccount", FROM(CLAIM, true)},
    {"aws:VpceOrgID", FROM(CLAIM, true)},
    {"aws:VpceOrgPaths", FROM(CLAIM, true)},
    {"aws:Ec2InstanceSourceVpc", FROM(CLAIM, true)},
    {"aws:Ec2InstanceSourcePrivateIPv4", FROM(CLAIM, false)},
    {"aws:ResourceOrgPaths", FROM(CLAIM, false)},
    {"aws:AssumedRoot", FROM(CLAIM, false)},
    {"aws:ChatbotSourceArn", FROM(CLAIM, false)},
    {"aws:SignInSessionArn", FROM(CLAIM, false)},
    {"aws:referer", FROM(CLAIM, false)},
    {"aws:CalledViaAWSMCP", FROM(CLAIM, false)},
    {"aws:IsMcpServiceAction", FROM(CLAIM, false)},
    {"aws:ViaAWSMCPService", FROM(CLAIM, false)},
    {"aws:ViaCustomerDomain", FROM(CLAIM, false)},
    {"aws:VpcSourceIp", FROM(CLAIM, false)},
    {"aws:ResourceOrgID", FROM(CLAIM, false)},
    {"aws:SourceIdentity", FROM(CLAIM, false)},
    {"aws:FederatedProvider", FROM(CLAIM, false)},
    {"aws:MultiFactorAuthPresent", FROM(CLAIM, false)},
    {"aws:MultiFactorAuthAge", FROM(CLAIM, false)},
    {"aws:TokenIssueTime", FROM(CLAIM, false)},
    {"aws:CalledVia", FROM(CLAIM, false)},
    {"aws:CalledViaFirst", FROM(CLAIM, false)},
    {"aws:CalledViaLast", FROM(CLAIM, false)},
    {"lambda:SourceFunctionArn", FROM(CLAIM, false)},
};

bool iam_equal_nocase(struct bytes a, struct bytes b)
{
    if (a.len != b.len)
        return false;
    for (size_t i = 0; i < a.len; i++) {
        bool letter = (uint8_t)((a.at[i] | 0x20) - 'a') < 26;
        if (a.at[i] != b.at[i] && !(letter && (a.at[i] ^ b.at[i]) == 0x20))
            return false;
    }
    return true;
}

/* A key of an identity provider or of another service, as in "saml:sub" or "iam:PassedToService".
 * A misspelt key of a service here is none: its absence would let ForAllValues pass.
 * CloudWatch has keys that the table lacks, so these count as foreign. */
static bool is_foreign(struct bytes name)
{
    const uint8_t *colon = name.len > 0 ? memchr(name.at, ':', name.len) : NULL;
    if (!colon)
        return false;
    struct bytes service = bytes_make(name.at, (size_t)(colon - name.at));
    struct bytes rest = bytes_make(colon, name.len - service.len);
    if (memchr(service.at, '.', service.len))
        return true;
    for (size_t i = 0; i < array_len(keys); i++) {
        const char *known_rest = strchr(keys[i].name, ':');
        struct bytes known_service = bytes_make(keys[i].name, (size_t)(known_rest - keys[i].name));
        if (keys[i].key.source == KEY_OF_REQUEST &&
            keys[i].key.index != POLICY_KEY_METRIC_NAMESPACE &&
            (iam_equal_nocase(service, known_service) ||
             iam_equal_nocase(rest, bytes_text(known_rest))))
            return false;
    }
    return true;
}

bool condition_key_find(struct bytes name, struct condition_key *ret)
{
    for (size_t i = 0; i < array_len(keys); i++) {
        struct bytes known = bytes_text(keys[i].name), rest = name, head;
        bool is_prefix = known.at[known.len - 1] == '/';
        if (!bytes_take(&rest, known.len, &head) || !iam_equal_nocase(head, known) ||
            is_prefix != (rest.len > 0))
            continue;
        *ret = keys[i].key;
        ret->name = is_prefix ? rest : name;
        return true;
    }
    if (!is_foreign(name))
        return false;
    *ret = (struct condition_key){.source = KEY_CLAIM, .name = name};
    return true;
}

const char *condition_key_nearest(const char *name)
{
    const char *nearest = NULL;
    uint32_t least = 4;
    for (size_t i = 0; i < array_len(keys); i++) {
        uint32_t distance = spelling_distance(name, keys[i].name);
        if (distance < least) {
            least = distance;
            nearest = keys[i].name;
        }
    }
    return nearest;
}

bool policy_key_is_claim(struct bytes name)
{
    struct condition_key key;
    return condition_key_find(name, &key) && key.source == KEY_CLAIM;
}

/* ---- Values ---- */

/* A table may have tags whose keys differ only in case. */
static struct policy_values find_tags(struct evaluation *evaluation, const struct tag *tags,
                                      uint32_t tag_count, struct bytes name)
{
    struct bytes *values = NULL;
    uint32_t count = 0;
    evaluation->steps += (uint64_t)tag_count * name.len;
    for (uint32_t i = 0; i < tag_count; i++) {
        if (!iam_equal_nocase(tags[i].key, name))
            continue;
        if (!values)
            values = arena_array(&evaluation->scratch, struct bytes, tag_count - i);
        values[count++] = tags[i].value;
    }
    return (struct policy_values){values, count};
}

static struct policy_values only(struct evaluation *evaluation, struct bytes value)
{
    return (struct policy_values){arena_copy(&evaluation->scratch, &value, sizeof(value)), 1};
}

static struct arn_scope scope_of(const struct policy_request *request)
{
    return (struct arn_scope){request->region, request->account};
}

static struct policy_values only_account(struct evaluation *evaluation, uint64_t account)
{
    return only(evaluation,
                bytes_copy(&evaluation->scratch, bytes_text(account_text(account).text)));
}

uint64_t evaluation_principal_account(const struct evaluation *evaluation)
{
    return principal_scope(evaluation->request->principal, scope_of(evaluation->request)).account;
}

struct bytes evaluation_principal_arn(struct evaluation *evaluation)
{
    struct buf arn cleanup(buf_deinit) = {0};
    principal_arn_write(&arn, evaluation->request->principal, scope_of(evaluation->request));
    return bytes_copy(&evaluation->scratch, buf_view(&arn));
}

static struct bytes time_text(struct evaluation *evaluation, bool as_seconds)
{
    struct buf text cleanup(buf_deinit) = {0};
    if (as_seconds) {
        buf_printf(&text, "%llu", (unsigned long long)(evaluation->request->wall_ms / 1000));
    } else {
        calendar_write(&text, evaluation->request->wall_ms);
        buf_append_u8(&text, 'Z');
    }
    return bytes_copy(&evaluation->scratch, buf_view(&text));
}

struct policy_values condition_key_values(const struct condition_key *key,
                                          struct evaluation *evaluation)
{
    const struct policy_request *request = evaluation->request;
    const struct principal *principal = request->principal;
    switch (key->source) {
    case KEY_OF_REQUEST:
        return request->values[key->index];
    case KEY_RESOURCE_TAG:
        return find_tags(evaluation, request->resource_tags, request->resource_tag_count,
                         key->name);
    case KEY_REQUEST_TAG:
        return find_tags(evaluation, request->request_tags, request->request_tag_count, key->name);
    case KEY_PRINCIPAL_TAG:
        return find_tags(evaluation, principal->tags, principal->tag_count, key->name);
    case KEY_CLAIM:
        return find_tags(evaluation, principal->claims, principal->claim_count, key->name);
    case KEY_PRINCIPAL_ARN:
        return principal->is_service ? (struct policy_values){0}
                                     : only(evaluation, evaluation_principal_arn(evaluation));
    case KEY_PRINCIPAL_TYPE:
        return only(evaluation, bytes_text(principal->is_root   ? "Account"
                                           : principal->is_role ? "AssumedRole"
                                                                : "User"));
    case KEY_USER_NAME:
        return principal->is_role ? (struct policy_values){0} : only(evaluation, principal->name);
    case KEY_USER_ID:
        return only(evaluation, principal->name);
    case KEY_PRINCIPAL_ACCOUNT:
        return principal->is_service
                   ? (struct policy_values){0}
                   : only_account(evaluation, evaluation_principal_account(evaluation));
    case KEY_RESOURCE_ACCOUNT:
        return only_account(evaluation, request->account);
    case KEY_IS_SERVICE:
        return only(evaluation, bytes_text(principal->is_service ? "true" : "false"));
    case KEY_REGION:
        return only(evaluation, bytes_text(region_id_name(request->region)));
    case KEY_CURRENT_TIME:
    case KEY_EPOCH_TIME:
        return only(evaluation, time_text(evaluation, key->source == KEY_EPOCH_TIME));
    case KEY_FALSE:
        return only(evaluation, bytes_literal("false"));
    }
    check_unreachable();
}
