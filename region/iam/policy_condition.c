/* SPDX-License-Identifier: Apache-2.0 */
/* The operators of a Condition. An operator compares each of the request's values of one key with
 * the operands in the policy, of which any one may match.
 *
 *      the key is absent       true for IfExists, ForAllValues, and an operator with Not in it
 *      ForAllValues            every value passes
 *      ForAnyValue             one value passes
 *      neither of the two      AWS defines no result for several values. The request gets the
 *                              worse one: all values must pass to allow, and one suffices to deny
 */

#include <arpa/inet.h>

#include "conflict/base/calendar.h"
#include "conflict/base/check.h"
#include "region/iam/policy_internal.h"

enum operand_type { OPERAND_TEXT, OPERAND_NUMBER, OPERAND_DATE, OPERAND_NETWORK, OPERAND_TRUTH };
enum { BELOW = 1, EQUAL = 2, ABOVE = 4 };
enum { ADDRESS_BYTES = 16, ADDRESS_BITS = 128, IPV4_BITS = 32, SECONDS_DIGITS_MAX = 12 };

struct condition_operator {
    const char *name;
    enum operand_type type;
    unsigned flags; /* OPERAND_TEXT: of enum pattern_flag. Else the orders that match */
    bool negated;
    bool tests_absence;
};

struct ip_network {
    uint8_t address[ADDRESS_BYTES]; /* IPv4 as ::ffff:a.b.c.d */
    unsigned bits;
};

static const struct ip_network ipv4_start = {.address = {[10] = 0xff, [11] = 0xff}};

union condition_operand {
    struct policy_pattern pattern;
    struct number number;
    uint64_t date_ms;
    struct ip_network network;
    bool truth;
};

static const struct condition_operator operators[] = {
    {"StringEquals", OPERAND_TEXT, 0, false, false},
    {"StringNotEquals", OPERAND_TEXT, 0, true, false},
    {"StringEqualsIgnoreCase", OPERAND_TEXT, PATTERN_NOCASE, false, false},
    {"StringNotEqualsIgnoreCase", OPERAND_TEXT, PATTERN_NOCASE, true, false},
    {"StringLike", OPERAND_TEXT, PATTERN_WILDCARDS, false, false},
    {"StringNotLike", OPERAND_TEXT, PATTERN_WILDCARDS, true, false},
    {"BinaryEquals", OPERAND_TEXT, 0, false, false}, /* both sides are in base64 */
    {"ArnEquals", OPERAND_TEXT, PATTERN_WILDCARDS | PATTERN_ARN, false, false},
    {"ArnLike", OPERAND_TEXT, PATTERN_WILDCARDS | PATTERN_ARN, false, false},
    {"ArnNotEquals", OPERAND_TEXT, PATTERN_WILDCARDS | PATTERN_ARN, true, false},
    {"ArnNotLike", OPERAND_TEXT, PATTERN_WILDCARDS | PATTERN_ARN, true, false},
    {"NumericEquals", OPERAND_NUMBER, EQUAL, false, false},
    {"NumericNotEquals", OPERAND_NUMBER, EQUAL, true, false},
    {"NumericLessThan", OPERAND_NUMBER, BELOW, false, false},
    {"NumericLessThanEquals", OPERAND_NUMBER, BELOW | EQUAL, false, false},
    {"NumericGreaterThan", OPERAND_NUMBER, ABOVE, false, false},
    {"NumericGreaterThanEquals", OPERAND_NUMBER, ABOVE | EQUAL, false, false},
    {"DateEquals", OPERAND_DATE, EQUAL, false, false},
    {"DateNotEquals", OPERAND_DATE, EQUAL, true, false},
    {"DateLessThan", OPERAND_DATE, BELOW, false, false},
    {"DateLessThanEquals", OPERAND_DATE, BELOW | EQUAL, false, false},
    {"DateGreaterThan", OPERAND_DATE, ABOVE, false, false},
    {"DateGreaterThanEquals", OPERAND_DATE, ABOVE | EQUAL, false, false},
    {"IpAddress", OPERAND_NETWORK, EQUAL, false, false},
    {"NotIpAddress", OPERAND_NETWORK, EQUAL, true, false},
    {"Bool", OPERAND_TRUTH, EQUAL, false, false},
    {"Null", OPERAND_TRUTH, EQUAL, false, true},
};

/* Bool with a policy variable, whose value is known only in a request. */
static const struct condition_operator variable_bool = {"Bool", OPERAND_TEXT, PATTERN_NOCASE, false,
                                                        false};

/* ---- Values that are not text ---- */

/* Seconds since 1970, or ISO 8601. */
static bool read_date(struct bytes text, uint64_t *ret_ms)
{
    uint64_t seconds;
    if (!decimal_decode(text, SECONDS_DIGITS_MAX, &seconds))
        return calendar_read(text, ret_ms);
    *ret_ms = seconds * 1000;
    return true;
}

static bool read_network(struct bytes text, struct ip_network *ret)
{
    char address[INET6_ADDRSTRLEN] = "";
    const uint8_t *slash = text.len > 0 ? memchr(text.at, '/', text.len) : NULL;
    size_t len = slash ? (size_t)(slash - text.at) : text.len;
    if (len == 0 || len >= sizeof(address) || memchr(text.at, 0, len))
        return false;
    memcpy(address, text.at, len);
    struct ip_network network = ipv4_start;
    bool is_ipv4 = inet_pton(AF_INET, address, network.address + 12) == 1;
    if (!is_ipv4 && inet_pton(AF_INET6, address, network.address) != 1)
        return false;
    uint64_t bits_max = is_ipv4 ? IPV4_BITS : ADDRESS_BITS, bits = bits_max;
    if (slash &&
        (!decimal_decode(bytes_make(slash + 1, text.len - len - 1), 3, &bits) || bits > bits_max))
        return false;
    network.bits = (unsigned)(ADDRESS_BITS - bits_max + bits);
    *ret = network;
    return true;
}

static bool is_of_ipv4(const struct ip_network *network)
{
    return network->bits >= ADDRESS_BITS - IPV4_BITS &&
           memcmp(network->address, ipv4_start.address, (ADDRESS_BITS - IPV4_BITS) / 8) == 0;
}

/* No block of IPv6 holds an address of IPv4, not even ::/0. */
static bool network_contains(const struct ip_network *network, const struct ip_network *host)
{
    unsigned whole = network->bits / 8, rest = network->bits % 8;
    return is_of_ipv4(network) == is_of_ipv4(host) &&
           memcmp(network->address, host->address, whole) == 0 &&
           (rest == 0 || (network->address[whole] ^ host->address[whole]) >> (8 - rest) == 0);
}

/* NULL, or what was expected. */
static const char *read_typed(enum operand_type type, struct bytes text,
                              union condition_operand *ret)
{
    switch (type) {
    case OPERAND_NUMBER:
        return number_parse(text, &ret->number) == NUMBER_OK ? NULL : "Expected a number";
    case OPERAND_DATE:
        return read_date(text, &ret->date_ms)
                   ? NULL
                   : "Expected a time such as 2026-01-31T12:00:00Z, or seconds since 1970";
    case OPERAND_NETWORK:
        return read_network(text, &ret->network) ? NULL : "Expected an IP address or a CIDR block";
    case OPERAND_TRUTH:
        ret->truth = iam_equal_nocase(text, bytes_literal("true"));
        return ret->truth || iam_equal_nocase(text, bytes_literal("false"))
                   ? NULL
                   : "Expected true or false";
    case OPERAND_TEXT:
        break;
    }
    check_unreachable();
}

/* BELOW, EQUAL or ABOVE; 0 for unequal values that have no order. */
static unsigned order_of(enum operand_type type, const union condition_operand *value,
                         const union condition_operand *operand)
{
    switch (type) {
    case OPERAND_NUMBER: {
        int order = number_compare(&value->number, &operand->number);
        return order < 0 ? BELOW : order == 0 ? EQUAL : ABOVE;
    }
    case OPERAND_DATE:
        return value->date_ms < operand->date_ms    ? BELOW
               : value->date_ms == operand->date_ms ? EQUAL
                                                    : ABOVE;
    case OPERAND_NETWORK:
        return network_contains(&operand->network, &value->network) ? EQUAL : 0;
    case OPERAND_TRUTH:
        return value->truth == operand->truth ? EQUAL : 0;
    case OPERAND_TEXT:
        break;
    }
    check_unreachable();
}

/* ---- Reading ---- */

static bool take_prefix(struct bytes *from, const char *prefix)
{
    struct bytes taken;
    return bytes_starts_with(*from, bytes_text(prefix)) && bytes_take(from, strlen(prefix), &taken);
}

bool condition_read_operator(struct bytes name, struct policy_condition *to)
{
    to->quantifier = take_prefix(&name, "ForAllValues:")  ? QUANTIFIER_ALL
                     : take_prefix(&name, "ForAnyValue:") ? QUANTIFIER_ANY
                                                          : QUANTIFIER_NONE;
    for (size_t i = 0; i < array_len(operators); i++) {
        struct bytes rest = name;
        if (!take_prefix(&rest, operators[i].name) || (rest.len > 0 && !bytes_is(rest, "IfExists")))
            continue;
        to->test = &operators[i];
        to->if_exists = rest.len > 0;
        return !to->test->tests_absence || (!to->if_exists && to->quantifier == QUANTIFIER_NONE);
    }
    return false;
}

const char *condition_read_operands(struct policy_values texts, bool has_variables,
                                    struct arena *arena, struct policy_condition *to)
{
    for (uint32_t i = 0; has_variables && i < texts.count; i++) {
        if (strcmp(to->test->name, variable_bool.name) == 0 &&
            bytes_starts_with(texts.at[i], bytes_literal("${")))
            to->test = &variable_bool;
    }
    const struct condition_operator *test = to->test;
    unsigned flags = test->flags | (has_variables ? PATTERN_VARIABLES : 0);
    to->operands = arena_array(arena, union condition_operand, texts.count);
    for (to->operand_count = 0; to->operand_count < texts.count; to->operand_count++) {
        union condition_operand *operand = &to->operands[to->operand_count];
        struct bytes text = texts.at[to->operand_count];
        const char *problem = test->type == OPERAND_TEXT
                                  ? pattern_read(text, flags, arena, &operand->pattern)
                                  : read_typed(test->type, text, operand);
        if (problem)
            return problem;
    }
    return NULL;
}

bool condition_bounds_access(const struct policy_condition *condition)
{
    const struct condition_operator *test = condition->test;
    if (!condition->key.bounds_access || test->negated || test->tests_absence ||
        condition->if_exists || condition->quantifier == QUANTIFIER_ALL)
        return false;
    for (uint32_t i = 0; i < condition->operand_count; i++) {
        const union condition_operand *operand = &condition->operands[i];
        if (test->type == OPERAND_TRUTH && operand->truth)
            continue;
        if (test->type != OPERAND_TEXT || operand->pattern.variable_count > 0)
            return false;
        /* A wildcard may stand only behind the account of an ARN, or behind an id and a colon. */
        size_t colons = 0, colons_min = condition->key.source == KEY_USER_ID ? 1 : 5;
        for (size_t j = 0; j < operand->pattern.len; j++) {
            colons += operand->pattern.tokens[j] == ':';
            if (operand->pattern.tokens[j] >= TOKEN_ANY_RUN && colons < colons_min)
                return false;
        }
    }
    return true;
}

/* ---- Evaluating ---- */

static bool value_passes(const struct policy_condition *condition, struct bytes text, bool denies,
                         struct evaluation *evaluation)
{
    const struct condition_operator *test = condition->test;
    union condition_operand value;
    bool matches = false;
    evaluation->steps += 1 + condition->operand_count + (test->type != OPERAND_TEXT ? text.len : 0);
    /* A value that is not of the operator's type gets the worse result. */
    if (test->type != OPERAND_TEXT && read_typed(test->type, text, &value) != NULL)
        return denies;
    for (uint32_t i = 0; i < condition->operand_count && !matches; i++) {
        const union condition_operand *operand = &condition->operands[i];
        matches = test->type == OPERAND_TEXT
                      ? pattern_matches(&operand->pattern, test->flags, text, evaluation)
                      : (order_of(test->type, &value, operand) & test->flags) != 0;
    }
    return matches != test->negated;
}

bool condition_holds(const struct policy_condition *condition, bool denies,
                     struct evaluation *evaluation)
{
    struct policy_values values = condition_key_values(&condition->key, evaluation);
    if (condition->test->tests_absence)
        return value_passes(condition, bytes_text(values.count == 0 ? "true" : "false"), denies,
                            evaluation);
    bool plain = condition->quantifier == QUANTIFIER_NONE;
    if (values.count == 0)
        return condition->if_exists ||
               (plain ? condition->test->negated : condition->quantifier == QUANTIFIER_ALL);
    bool one_suffices = plain ? denies : condition->quantifier == QUANTIFIER_ANY;
    for (uint32_t i = 0; i < values.count && !evaluation_is_exhausted(evaluation); i++) {
        if (value_passes(condition, values.at[i], denies, evaluation) == one_suffices)
            return one_suffices;
    }
    return !one_suffices;
}
