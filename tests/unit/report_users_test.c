/* SPDX-License-Identifier: Apache-2.0 */
/* What a report says of a service's users. A case draws two Regions over time, with a character
 * for each half second: one line for the switch's log, and one for the requests to DynamoDB. */

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "chaos/judge/measure.h"
#include "chaos/report/report.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"

#define STEP_NS UINT64_C(500000000)
#define ZERO_NS (100 * STEP_NS)

/* By enum user_kind. Beside these, ! begins a fault that lasts. */
static const char letters[USER_KIND_COUNT + 1] = "g4^5x#lwpfHU+-RDudc";

static const struct drawing {
    const char *told; /* or, after a !, not told */
    const char *users[2];
    const char *table[2]; /* w: a write; W: one of 3 s; v: one to another table; e: an error */
} drawings[] = {
    {"for 3.0 s: 2.0 s until the health check of us-east-1 failed, and 1.0 s until the last user "
     "had moved. 6 of their 10",
     {"g!xxxxUxxD", "       gg g"},
     {0}},
    {"1.0 s until us-east-1 was switched off, and 500 ms after that",
     {"g55-5ggggD", "          g"},
     {0}},
    {"2.0 s until the health check of us-east-1 failed", {"x-+xUxD", "       g"}, {0}},
    {"!unhealthy already", {"-x+xUxD", "       g"}, {0}},
    {"in 2 periods", {"5-5D   R5g", "    ggg"}, {0}}, /* a failback that comes too early */
    {"These errors were in us-east-1 and eu-west-1", {"xxUxD", "    55ggg"}, {0}},
    {"took us-east-1 for healthy", {"g5555555g"}, {0}},
    {"in us-east-1. Health checks can miss errors that last less than 3.0 s. 2 of", {"g55gg"}, {0}},
    {"us-east-1 was off or unhealthy already", {"-xxD", "    g"}, {0}},
    {"!for healthy", {"U55g"}, {0}},
    {"in 2 periods within 3.5 s. The longest lasted 1.0 s", {"55ggg555gggggggg"}, {0}},
    {"errors for 4.0 s", {"xU      xD", "  gggggg  g"}, {0}}, /* a straggler */
    {"not seen to end", {"g!xxUx", "      g"}, {0}},
    {"not seen to end", {"g!5g5g"}, {0}},
    {"not seen to end", {"g!xUD", "    5g5g"}, {0}}, /* the standby fails some users */
    {"not seen to end", {"5ggg5ggg5ggg"}, {0}},
    {"!not seen to end", {"5ggg5gggggggg"}, {0}},
    {"!not seen to end", {"gdxxug"}, {0}},
    {"not known: no user sent a request when the fault process.kill struck us-east-1",
     {"gg!"},
     {0}},
    {"Failover at least 500 ms", {"g!xx  U D", "          g"}, {0}},
    {"for over a second after errors in us-east-1", {"g55   g"}, {0}},
    {"for over a second", {"g!5g   gggg"}, {0}},
    {"!for over a second", {"g5   5g   g"}, {0}},
    {"!for over a second", {"g!xUxD", "          g"}, {0}},
    {"Failover unknown", {"Rg! UD", "      g"}, {0}},
    {"Users had no errors", {"Rg    g", "  !"}, {0}}, /* a standby */
    {"still waiting", {"ggw"}, {0}},
    {"Failover 1.0 s.", {"55ggg555gggggggg"}, {"wwwwwwwww"}},
    {"Failover at least 1.5 s.", {"g!xxxx"}, {"w"}},
    {"no Region was both healthy and switched on", {"xUxx", "-"}, {0}},
    {"!no Region was", {"xUxx", "-+"}, {0}},
    {"Users had no errors", {"ggl"}, {0}},
    {"1 of their 4", {"gglg"}, {0}},
    {"Failover none (slowest request 0 ms).", {"Rggg", "D"}, {0}},
    {"Failover 0 ms.", {"Rg-gD", "D Rggg"}, {0}},
    {"`manual`, users stay in us-east-1 until it is switched off", {"g!xxUx"}, {0}},

    {"eu-west-1 was switched off. It had no users, so nobody moved", {"Rggg", "D+-"}, {0}},
    {"!switched off", {"Rggg", "-D"}, {0}}, /* it began so */
    {"switched off. No other Region was both healthy and switched on", {"Rg-gg", "U"}, {0}},
    {"switched off. Not all its users were seen to leave", {"Rg-+g"}, {0}},
    {"Its users moved, and came back", {"Rg-gDRg"}, {0}},
    {"Not all its users were seen to leave", {"Rg-gg", "- +"}, {0}}, /* one call swaps both */
    {"It had no users, so nobody moved", {"R - D", "Rggggg"}, {0}},
    {"Failover none", {"R - D", "Rggggg"}, {0}},
    {"!periods", {"g!5gg5gg5ggg"}, {0}}, /* orders fail, and browsing works */
    {"took writes for 2.0 s", {"Rg   g", "    -"}, {" w   w", "wwwwwww"}}, /* its user never left */
    {"took writes for 3.0 s", {"R 5  5  5"}, {" w  w  w", "wwwwwwwww"}},
    {"1 health check of us-east-1 failed. That did not change", {"Rgfpg"}, {0}},
    {"3 health checks of us-east-1 failed. Its users moved", {"RgfffUgD", "        g"}, {0}},
    {"failed. Under the policy `manual`", {"RgfffUg"}, {0}},

    {"Both us-east-1 and eu-west-1 took writes for 1.0 s.", {"g"}, {"wwww", " w www"}},
    {"No table took writes", {"g"}, {"wwww", " vvv"}},
    {"No table took writes", {"g"}, {"w     W", "  www"}},
    {"No table took writes", {"RgD  Rg"}, {" w    w", "   ww"}},
    {"No table took writes", {"R 5"}, {" w    w", "   ww"}},
    {"cost of moving is not known", {"gg-gD"}, {"ww w"}},
    {"!No table took writes", {"gg-gD"}, {"ww w"}},
    {"no user sent a request during a move", {"Rg- D", "D  R g"}, {" w", "     w"}},
    {"!No table took writes", {"Rg- D", "D  R g"}, {" w", "     w"}},
    {"!No table took writes", {"R- D", "D R g"}, {"", "    w"}},
    {"No table took writes", {"R-D +Rg g", "DR g   D"}, {"      w", "   w"}}, /* a preparation */
    {"took writes for 500 ms", {"R"}, {" w    w", "   ww"}},
    /* Only the model has stragglers; then a real one reads. */
    {"No table took writes", {"Rg-   +g", "   ggg"}, {" w     w", "   www"}},
    {"No table took writes", {"Rg     g", "  +ggg-"}, {" w     w", "   www"}},
    {"took writes for 1.0 s", {"Rg-ggg+g", "   ggg"}, {" w     w", "   www"}},

    {"stayed green for 1.5 s while 100 %", {"pppppp"}, {"weeeew"}},
    {"stayed green for 2.0 s while 60 %", {"pppppp"}, {"ewewe"}},
    {"!green", {"pppfpp"}, {"weeeew"}},
    {"!green", {"pppppp"}, {"wewwww"}},
};

static char letter_at(const char *line, size_t step)
{
    return line != NULL && step < strlen(line) ? line[step] : ' ';
}

static void draw(struct outcome *outcome, const struct drawing *drawing, uint8_t region,
                 size_t step)
{
    uint64_t at_ns = ZERO_NS + step * STEP_NS;
    char user = letter_at(drawing->users[region], step),
         call = letter_at(drawing->table[region], step);
    uint64_t began_ns = at_ns - (call == 'W' ? 6 * STEP_NS : 0);
    const struct history_op op = {began_ns,
                                  began_ns,
                                  at_ns,
                                  .table = call == 'v',
                                  .region = region,
                                  .action = HISTORY_ACTION_REPLACES,
                                  .outcome = call == 'e' ? HISTORY_INFO : HISTORY_OK};
    if (user == '!')
        *outcome_fault(outcome) = (struct outcome_fault){
            .verb = VERB_PROCESS_KILL, .regions = 1u << region, .from_ns = at_ns};
    else if (user != ' ')
        user_log_add(&outcome->user_log, (enum user_kind)(strchr(letters, user) - letters), region,
                     at_ns, at_ns);
    if (call != ' ')
        history_append(&outcome->history, &op, NULL);
}

static void each_drawing_is_told_as_it_was(void **state)
{
    (void)state;
    struct scenario scenario cleanup(scenario_deinit);
    struct buf text cleanup(buf_deinit) = {0};
    scenario_init(&scenario);
    assert_true(scenario_read(
        &scenario, "",
        bytes_literal("{name: a, cluster: {regions: [us-east-1, eu-west-1]}, "
                      "workload: {exec: a}, service: {exec: a}, phases: [{for: 1s}]}"),
        &text));
    for (const struct drawing *at = drawings; at < drawings + array_len(drawings); at++) {
        struct outcome outcome cleanup(outcome_deinit);
        scenario.service.policy = strstr(at->told, "`manual`") ? SERVICE_MANUAL : SERVICE_FAILOVER;
        outcome_init(&outcome, &scenario);
        for (size_t i = 0; i < 64; i++)
            draw(&outcome, at, i % 2, i / 2);
        measure_service(&outcome);
        measure_users(&outcome);
        buf_reset(&text);
        report_headline(&outcome, &text);
        report_users(&outcome, &text);
        if ((strstr(buf_text(&text), at->told + (*at->told == '!')) == NULL) != (*at->told == '!'))
            fail_msg("%s: expected '%s', came: %s", at->users[0], at->told, buf_text(&text));
    }
}

static void a_full_log_forgets_requests_but_not_states(void **state)
{
    (void)state;
    struct user_log log cleanup(user_log_deinit) = {0}, recent cleanup(user_log_deinit) = {0};
    user_log_add(&log, USER_UNHEALTHY, 1, 0, 0);
    for (uint64_t i = 0; i < UINT64_C(2) * USER_ROWS_MAX; i++)
        user_log_add(&log, USER_GOOD, 0, i * USER_BIN_NS / 2, i * USER_BIN_NS / 2);
    assert_in_range(log.count, USER_ROWS_MAX / 2, USER_ROWS_MAX / 2 + 2);
    assert_true(log.forgotten_ns > 0);
    user_log_copy(&log, (USER_ROWS_MAX - 1) * USER_BIN_NS, &recent);
    assert_int_equal(recent.forgotten_ns, 0);
    assert_int_equal(recent.count, 2);
    assert_int_equal(recent.rows[0].kind, USER_UNHEALTHY);
    assert_int_equal(recent.rows[1].count, 2);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_drawing_is_told_as_it_was),
        cmocka_unit_test(a_full_log_forgets_requests_but_not_states),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
