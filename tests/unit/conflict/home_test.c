/* SPDX-License-Identifier: Apache-2.0 */
/* Home rules: their forms, their limits, and random sets of them beside a twin that tries each rule
 * in turn. */

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#include "conflict/base/check.h"
#include "conflict/base/rng.h"
#include "conflict/home.h"

enum { US = 1, EU = 9, AP = 17, CLUSTER = 1 << US | 1 << EU };

/* An item is the values of its attributes "a" and "b=". */
static bool attribute(void *item, struct bytes name, struct bytes *ret)
{
    const char **values = item;
    const char *value = bytes_is(name, "a") ? values[0] : bytes_is(name, "b=") ? values[1] : NULL;
    *ret = value ? bytes_text(value) : BYTES_NONE;
    return value != NULL;
}

static void each_form_gives_its_home(void **state)
{
    (void)state;
    static const struct {
        const char *rule, *value;
        uint16_t home;
    } cases[] = {
        {"eu-west-1", NULL, EU},
        {"a=*:eu-west-1", NULL, 0},
        {"a=:eu-west-1", "", EU},
        {"a=CUST#eu-*:eu-west-1", "CUST#eu-", EU},
        {"a=x:us-east-1:eu-west-1", "x:us-east-1", EU},
        {"a=U:{region}:*", "U:us-east-1:7", US},
        {"a={region}", "ap-northeast-1", 0},
        {"a={region}", "us-east-1a", 0},
        {"a=*#{region}#*", "1#eu-west-1#us-east-1#", EU},
        {"a=\\{region}\\*:eu-west-1", "{region}*", EU},
        {"a=xy*yz:eu-west-1", "xyz", 0},
    };
    for (size_t i = 0; i < array_len(cases); i++) {
        struct home_rules *rules = home_rules_new(CLUSTER);
        const char *item[2] = {cases[i].value};
        assert_null(home_rules_add(rules, bytes_text(cases[i].rule)));
        assert_int_equal(home_rules_find(rules, attribute, item).home, cases[i].home);
        home_rules_free(rules);
    }
}

static void malformed_rules_are_refused(void **state)
{
    (void)state;
    static const char *const bad[] = {"",
                                      "europe",
                                      "=x:eu-west-1",
                                      "a=x",
                                      "a=x:europe",
                                      "a\\",
                                      "a={region}\\",
                                      "a={Region}",
                                      "a={region}{region}",
                                      "a={region}:eu-west-1",
                                      "a=x\\:eu-west-1"};
    struct home_rules *rules = home_rules_new(CLUSTER);
    for (size_t i = 0; i < array_len(bad); i++)
        assert_non_null(home_rules_add(rules, bytes_text(bad[i])));
    assert_null(home_rules_add(rules, bytes_text("us-east-1")));
    assert_non_null(home_rules_add(rules, bytes_text("a={region}")));
    assert_int_equal(home_rules_count(rules), 1);
    home_rules_free(rules);
}

static uint32_t how_many_fit(const char *before, int digits, const char *after)
{
    struct home_rules *rules = home_rules_new(CLUSTER);
    char text[2 * HOME_RULE_BYTES_MAX];
    do
        snprintf(text, sizeof(text), "%s%0*u%s", before, digits, home_rules_count(rules), after);
    while (!home_rules_add(rules, bytes_text(text)));
    uint32_t count = home_rules_count(rules);
    home_rules_free(rules);
    return count;
}

static void limits_hold(void **state)
{
    (void)state;
    assert_int_equal(how_many_fit("a=", 1, "{region}*"), HOME_RULES_MAX);
    assert_int_equal(how_many_fit("a=*", 1, "{region}"), HOME_GLOBS_MAX);
    assert_int_equal(how_many_fit("a", 1, "={region}"), HOME_ATTRIBUTES_MAX);
    assert_int_equal(how_many_fit("a=", HOME_RULE_BYTES_MAX - 10, "{region}"),
                     HOME_RULES_BYTES_MAX / HOME_RULE_BYTES_MAX);
    assert_int_equal(how_many_fit("a=", HOME_RULE_BYTES_MAX - 9, "{region}"), 0);
}

/* The trie relies on it. */
static void no_name_of_a_region_begins_with_another(void **state)
{
    (void)state;
    for (unsigned a = 1; a <= REGION_ID_MAX; a++)
        for (unsigned b = 1; b <= REGION_ID_MAX; b++)
            assert_int_equal(a == b, bytes_starts_with(bytes_text(region_id_name((uint16_t)a)),
                                                       bytes_text(region_id_name((uint16_t)b))));
}

/* ---- The twin. In its patterns S is any text and R a Region. ---- */

struct twin_rule {
    uint64_t attribute;
    char pattern[8];
};

static uint16_t twin_match(const char *pattern, const char *text, uint16_t home)
{
    if (*pattern == 0)
        return *text == 0 ? home : 0;
    if (*pattern == 'S') {
        uint16_t found = twin_match(pattern + 1, text, home);
        return found || *text == 0 ? found : twin_match(pattern, text + 1, home);
    }
    if (*pattern == 'R' && (!strncmp(text, "us-east-1", 9) || !strncmp(text, "eu-west-1", 9)))
        return twin_match(pattern + 1, text + 9, *text == 'u' ? US : EU);
    return *pattern == *text ? twin_match(pattern + 1, text + 1, home) : 0;
}

static struct twin_rule draw_rule(struct rng *rng, struct home_rules *rules)
{
    struct twin_rule rule = {.attribute = rng_below(rng, 2)};
    struct buf text = {0};
    buf_append_text(&text, rule.attribute ? "b\\==" : "a=");
    for (uint64_t i = 0, len = rng_below(rng, 6); i < len; i++) {
        char symbol = "xx1*:\xffSSSRR"[rng_below(rng, strchr(rule.pattern, 'R') ? 9 : 11)];
        rule.pattern[i] = symbol;
        if (symbol == 'S' || symbol == 'R')
            buf_append_text(&text, symbol == 'S' ? "*" : "{region}");
        else
            home_escape(bytes_make(&symbol, 1), &text);
    }
    buf_append_text(&text, strchr(rule.pattern, 'R') ? "" : ":ap-northeast-1");
    assert_null(home_rules_add(rules, buf_view(&text)));
    buf_deinit(&text);
    return rule;
}

static const char *draw_value(struct rng *rng, char to[80])
{
    static const char *const parts[] = {"x",    "x",         "1",         "*",        ":",
                                        "\xff", "us-east-1", "eu-west-1", "us-east-2"};
    to[0] = 0;
    for (uint64_t left = rng_below(rng, 6); left > 0; left--)
        snprintf(to + strlen(to), 10, "%s", parts[rng_below(rng, array_len(parts))]);
    return to;
}

static void random_rules_agree_with_the_twin(void **state)
{
    (void)state;
    struct rng rng;
    rng_init(&rng, 1);
    for (int round = 0; round < 2000; round++) {
        struct home_rules *rules = home_rules_new(CLUSTER);
        struct twin_rule twins[16];
        uint64_t count = 1 + rng_below(&rng, array_len(twins));
        for (uint64_t i = 0; i < count; i++)
            twins[i] = draw_rule(&rng, rules);
        for (int tries = 0; tries < 50; tries++) {
            char a[80], b[80];
            const char *item[] = {draw_value(&rng, a), draw_value(&rng, b)};
            struct home_fit found = home_rules_find(rules, attribute, item), wanted = {0};
            for (uint32_t i = 0; i < count && !wanted.home; i++)
                wanted = (struct home_fit){
                    twin_match(twins[i].pattern, item[twins[i].attribute], AP), .rule = i};
            assert_int_equal(found.home, wanted.home);
            assert_true(!wanted.home || found.rule == wanted.rule);
        }
        home_rules_free(rules);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_form_gives_its_home),
        cmocka_unit_test(malformed_rules_are_refused),
        cmocka_unit_test(limits_hold),
        cmocka_unit_test(no_name_of_a_region_begins_with_another),
        cmocka_unit_test(random_rules_agree_with_the_twin),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
