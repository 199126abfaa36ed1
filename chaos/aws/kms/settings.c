/* SPDX-License-Identifier: Apache-2.0 */
#include "chaos/aws/kms/settings.h"

#include <strings.h>

#define WRONG_TAG "TagException"

enum { DESCRIPTION_BYTES_MAX = 8192, POLICY_BYTES_MAX = 32768 };

bool settings_take_texts(struct aws_call *call, json_t *key)
{
    const char *text = json_get_text_or(call->body, "Policy", "{}");
    json_t *policy cleanup(json_release) =
        strlen(text) <= POLICY_BYTES_MAX ? json_loads(text, 0, NULL) : NULL;
    if (strlen(json_get_text_or(call->body, "Description", "")) > DESCRIPTION_BYTES_MAX)
        return aws_refuse(call, NULL, "Description has more than %d bytes.", DESCRIPTION_BYTES_MAX);
    if (!json_is_object(policy))
        return aws_refuse(call, "MalformedPolicyDocumentException",
                          "A policy is a JSON object of at most %d bytes.", POLICY_BYTES_MAX);
    if (!aws_check_word(call, call->body, "PolicyName", "default"))
        return false;
    json_object_set(key, "Description", json_object_get(call->body, "Description"));
    json_object_set(key, "Policy", json_object_get(call->body, "Policy"));
    aws_touch(call->region);
    return true;
}

bool settings_take_tags(struct aws_call *call, const char *arn)
{
    bool of_template = call->logical_id != NULL;
    const char *member = of_template ? "Key" : "TagKey";
    const json_t *tags = json_object_get(call->body, "Tags");
    json_t *all cleanup(json_release) = aws_tags(call->region, arn, NULL, NULL);
    json_each(tag, tags) {
        const char *name = json_get_text_or(tag, member, "");
        if (strncasecmp(name, "aws:", 4) == 0)
            return aws_refuse(call, WRONG_TAG, "Tags beginning with aws: are reserved");
        if (json_is_true(json_object_get(all, name)))
            return aws_refuse(call, WRONG_TAG, "Duplicate tag keys");
        json_object_set_new(all, name, json_true());
    }
    if (json_object_size(all) > AWS_TAGS_MAX)
        return aws_refuse(call, WRONG_TAG, "Too many tags");
    return aws_tag(call, arn, tags, member, of_template ? "Value" : "TagValue");
}

#define SPECS                                                                                      \
    "SYMMETRIC_DEFAULT RSA_2048 RSA_3072 RSA_4096 ECC_NIST_P256 ECC_NIST_P384 ECC_NIST_P521 "      \
    "ECC_SECG_P256K1 HMAC_224 HMAC_256 HMAC_384 HMAC_512 SM2"

bool settings_check_type(struct aws_call *call)
{
    static const struct {
        const char *member, *served, *of_aws;
    } choices[] = {{"KeySpec", "SYMMETRIC_DEFAULT",
                    SPECS " ML_DSA_44 ML_DSA_65 ML_DSA_87 ECC_NIST_EDWARDS25519"},
                   {"CustomerMasterKeySpec", "SYMMETRIC_DEFAULT", SPECS},
                   {"KeyUsage", "ENCRYPT_DECRYPT",
                    "ENCRYPT_DECRYPT SIGN_VERIFY GENERATE_VERIFY_MAC KEY_AGREEMENT"},
                   {"Origin", "AWS_KMS", "AWS_KMS EXTERNAL AWS_CLOUDHSM EXTERNAL_KEY_STORE"}};
    for (size_t i = 0; i < array_len(choices); i++) {
        const char *member = choices[i].member, *served = choices[i].served;
        if (!aws_check_word(call, call->body, member, choices[i].of_aws))
            return false;
        if (strcmp(json_get_text_or(call->body, member, served), served) != 0)
            return aws_refuse(call, "UnsupportedOperationException",
                              "Tidemark's KMS lacks keys with the %s %s. Use %s for a table's key, "
                              "and make other keys in another KMS.",
                              member, json_get_text_or(call->body, member, ""), served);
    }
    return true;
}
