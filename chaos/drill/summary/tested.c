/* SPDX-License-Identifier: Apache-2.0 */
/* Lists what a drill has tested and assumed, so that its summary can be read without its command.
 * Of headers and variables it gives only the names, and of requests only the method and the path.
 */

#include "chaos/drill/summary/comparison.h"

#include <unistd.h>

#include "chaos/base/text/json_get.h"
#include "chaos/base/text/mask.h"
#include "chaos/base/text/text.h"
#include "chaos/cluster/config/config.h"
#include "chaos/run/run.h"
#include "chaos/scenario/hosted_zone.h"
#include "conflict/base/alloc.h"

enum { COMMAND_BYTES_SHOWN = 200, NAME_BYTES_SHOWN = 60, NAMES_SHOWN_MAX = 8 };

static void add_line(struct comparison *comparison, const char *label, struct buf *text)
{
    if (text->len > 0)
        overview_add(&comparison->tested, "plain", label, buf_text(text));
    buf_reset(text);
}

/* Appends a command's program, and those of its other words that name a file. Any other word may
 * be a secret, so "…" stands for it. `words` may be NULL. */
static void append_command(const char *const *words, struct buf *to)
{
    struct buf whole cleanup(buf_deinit) = {0}, shown cleanup(buf_deinit) = {0};
    bool left_out = false, any_left_out = false;
    if (words == NULL)
        return;
    const bool of_shell = strcmp(words[0], "/bin/sh") == 0 && words[1] != NULL &&
                          strcmp(words[1], "-c") == 0 && words[2] != NULL;
    for (words += of_shell ? 2 : 0; *words != NULL; words++)
        buf_printf(&whole, "%s ", *words);
    for (char *rest = (char *)buf_text(&whole), *word; (word = strsep(&rest, " \t\n")) != NULL;) {
        word += strspn(word, "'\"");
        word[strcspn(word, "'\"")] = 0;
        if (*word == 0)
            continue;
        const bool shows = (shown.len == 0 && strchr(word, '=') == NULL) || access(word, F_OK) == 0;
        if (shows || !left_out)
            buf_printf(&shown, "%s%s", shown.len > 0 ? " " : "", shows ? word : "…");
        left_out = !shows;
        any_left_out |= left_out;
    }
    text_line(buf_view(&shown), COMMAND_BYTES_SHOWN, to);
    if (any_left_out)
        buf_append_text(to, " (the dots stand for arguments that may be secret)");
}

/* Lists the start of each text: up to one of the characters of `ends`, perhaps in its second word.
 */
static void append_starts(const struct mask *mask, struct scenario_texts texts, bool two_words,
                          const char *ends, struct buf *to)
{
    for (uint32_t i = 0; i < texts.count && i < NAMES_SHOWN_MAX; i++) {
        struct buf masked cleanup(buf_deinit) = {0};
        mask_append(mask, bytes_text(texts.at[i]), &masked);
        const char *text = buf_text(&masked);
        size_t len = two_words ? strcspn(text, " \t") : 0;
        len += strspn(text + len, " \t");
        buf_append_text(to, i > 0 ? ", " : "");
        text_line(bytes_make(text, len + strcspn(text + len, ends)), NAME_BYTES_SHOWN, to);
    }
    if (texts.count > NAMES_SHOWN_MAX)
        buf_printf(to, " and %u more", texts.count - NAMES_SHOWN_MAX);
}

static void append_service(const struct scenario *scenario, struct buf *to)
{
    if (scenario->service.of_template)
        buf_append_text(to, "The Lambda functions behind your template's HTTP routes");
    else
        append_command(scenario->service.exec, to);
    for (uint8_t i = 0; i < SERVICE_REGIONS_MAX; i++)
        if (scenario->service.addresses[i] != NULL)
            buf_printf(to, "%s%s at %s", to->len > 0 ? "; " : "", scenario->cluster.region[i].name,
                       scenario->service.addresses[i]);
}

static void append_requests(const struct scenario *scenario, struct buf *to)
{
    const struct scenario_workload *workload = &scenario->workload;
    if (!scenario_has_sender(workload))
        return;
    buf_printf(to, "%g %s%s a second: ", workload->rate,
               workload->journeys.count > 0 ? "journey" : "request",
               workload->rate == 1 ? "" : "s");
    struct mask *mask = run_mask_new(scenario); /* a path may repeat a value */
    append_starts(mask, workload->requests, true, " \t\r\n?", to);
    mask_free(mask);
    for (uint32_t i = 0; i < workload->journeys.count; i++)
        buf_printf(to, "%s%s (%s)", i + workload->requests.count > 0 ? ", " : "",
                   workload->journeys.at[i].name,
                   text_counted(workload->journeys.at[i].step_count, "step").text);
    if (workload->headers.count > 0)
        buf_append_text(to, ". Headers: ");
    append_starts(NULL, workload->headers, false, ":", to);
}

static void append_records(const struct scenario *scenario, struct buf *to)
{
    const struct hosted_zone *zone = scenario->service.zone;
    hosted_zone_each_record(record, zone) {
        buf_printf(to, "%sThe record %s leads to %s.", record > zone->records ? " " : "",
                   record->id,
                   record->region != ROUTE_NONE ? scenario->cluster.region[record->region].name
                                                : zone->records[record->alias].id);
        if (record->checks == 0 && !record->evaluates)
            buf_append_text(to, " It has no health check.");
        hosted_zone_each_check(each, zone) {
            if ((record->checks & route_check_bit(zone, each)) == 0)
                continue;
            buf_printf(to, " It has the health check %s", each->id);
            if (route_check_asks(each))
                buf_printf(to, ", which tries %.200s every %g s and turns unhealthy after %s",
                           each->type == ROUTE_HTTP ? each->path : "a TCP connection",
                           (double)each->interval_ns / 1e9,
                           text_counted(each->threshold, "failure").text);
            buf_append_u8(to, '.');
        }
    }
}

static void append_routing(const struct scenario *scenario, struct buf *to)
{
    const struct service_settings *service = &scenario->service;
    if (service->regions == 0)
        return;
    buf_printf(to, "The routing policy is \"%s\", and the DNS TTL is %g s. ",
               service_policy_name(service->policy), (double)service->ttl_ns / 1e9);
    if (service->stragglers > 0)
        buf_printf(to, "%g %% of the users move %g s later. ", service->stragglers * 100,
                   (double)service->straggle_ns / 1e9);
    if (service->zone != NULL) {
        append_records(scenario, to);
        return;
    }
    if (service->policy == SERVICE_MANUAL) {
        buf_append_text(to, "Only your runbook moves users, whatever the health checks report.");
        return;
    }
    buf_printf(to, "Tidemark plays Route 53's part with %s. %s %s ",
               text_counted(service->checkers, "health checker").text,
               service->checkers > 1 ? "Each" : "It", service->health != NULL ? "calls" : "opens");
    text_line(bytes_text(service->health != NULL ? service->health : "a TCP connection"),
              NAME_BYTES_SHOWN, to);
    buf_printf(to, " every %g s, and reports a Region as unhealthy after %s%s.",
               (double)service->interval_ns / 1e9, text_counted(service->threshold, "failure").text,
               service->threshold > 1 ? " in a row" : "");
}

static void append_assumed(const struct comparison *comparison, uint32_t repeat, struct buf *to)
{
    const struct row *links = NULL;
    const char *by_chance = NULL;
    rows_each(row, comparison->rows) {
        links = links == NULL && row->assumed != NULL ? row : links;
        by_chance = row->outage->by_chance && row->began ? row->name : by_chance;
    }
    buf_printf(to, "Each outage of %s lasts %s.", json_get_text(comparison->settings, "lose"),
               json_get_text(comparison->settings, "for"));
    if (json_get_text(comparison->settings, "for_at_most") != NULL)
        buf_printf(
            to,
            " If users have not recovered by then, Tidemark extends the outage to at most %s, "
            "which is a little longer than your RTO.",
            json_get_text(comparison->settings, "for_at_most"));
    if (repeat > 1)
        buf_printf(
            to,
            " Each outage runs %u times. Its row shows the worst run, ranked by result, then by "
            "lost and overwritten writes, then by failover time.",
            repeat);
    if (links != NULL)
        buf_printf(to, " %s", links->assumed);
    if (links != NULL && links->has_median_lag && comparison->rows.count > 1)
        buf_printf(to, " That median is from \"%s\".", links->name);
    if (repeat == 1 && by_chance != NULL)
        buf_printf(
            to,
            " The outage \"%s\" fails DynamoDB calls at random, so its result varies. To see "
            "by how much, add --repeat 4.",
            by_chance);
}

static void append_scope(const struct comparison *comparison, const struct scenario *scenario,
                         struct buf *to)
{
    json_t *services cleanup(json_release) = json_object();
    const char *emulator = NULL;
    rows_each(row, comparison->rows) {
        json_object_update(services, row->emulated);
        emulator = row->emulator != NULL ? row->emulator : emulator;
    }
    buf_append_text(to, "A local rehearsal, not run on AWS. DynamoDB ran in real Regions of "
                        "Tidemark, with real replication.");
    if (!scenario->cluster.sandbox)
        buf_append_text(to, " It ran without the sandbox, so no other service failed.");
    if (emulator == NULL || json_object_size(services) == 0)
        return;
    buf_printf(to, " These services were emulated by %s: ", emulator);
    config_list_names(services, to);
    buf_append_text(to, ". Calls to them fail with their Region, but their data is never lost or "
                        "delayed.");
}

static void add_allowed_ports(struct comparison *comparison, const struct scenario *scenario)
{
    const struct scenario_texts ports = scenario->cluster.allowed_ports;
    struct buf text cleanup(buf_deinit) = {0};
    if (ports.count == 0)
        return;
    buf_append_text(&text, "No outage reached the servers in `allow_port`: ");
    append_starts(NULL, ports, false, "", &text);
    buf_append_text(&text, ". If one of them runs in the failed Region on AWS, your service loses "
                           "it there. AWS's own services need no allowed port.");
    overview_add(&comparison->untested, "plain", "Not tested", buf_text(&text));
}

/* Each Region has records and checks of its own, so one Region's outage says nothing of theirs. */
static void add_other_regions(struct comparison *comparison, const struct scenario *scenario)
{
    const struct hosted_zone *zone = scenario->service.zone;
    const uint8_t on = scenario->service.regions & (uint8_t)~scenario->service.off;
    for (uint8_t i = 0; zone != NULL && i < scenario->cluster.data_count; i++) {
        const char *name = scenario->cluster.region[i].name;
        char *text cleanup(text_release) =
            text_new("%s has users too, and did not fail. Drill it with --lose %s.", name, name);
        if (!json_has_text(comparison->settings, "lose", name) &&
            hosted_zone_share(zone, hosted_zone_answer(zone, UINT32_MAX, on), i) > 0)
            overview_add(&comparison->untested, "plain", "Not tested", text);
    }
}

/* A template's functions name their stage's cache themselves. */
static void add_cache(struct comparison *comparison, const struct service_settings *service)
{
    bool is_cached = false;
    for (uint8_t i = 0; service->zone != NULL && i < service->zone->check_count; i++)
        is_cached |= service->zone->checks[i].cached;
    if (is_cached && !service->of_template)
        overview_add(&comparison->untested, "plain", "Not tested", ROUTE_CACHE_UNTESTED);
}

/* Names each Region's functions, because a template without a Region is assumed to be in all. */
static void add_functions(struct comparison *comparison, json_t *stacks)
{
    struct buf text cleanup(buf_deinit) = {0};
    json_t *files cleanup(json_release) = json_object(),
                  *untested cleanup(json_release) = json_object();
    json_each_member(region, stack, stacks) {
        if (json_object_size(json_object_get(stack, "functions")) == 0)
            continue;
        buf_printf(&text, "In %s: ", region);
        config_list_names(json_object_get(stack, "functions"), &text);
        buf_append_text(&text, ". ");
        json_object_update(files, json_object_get(stack, "files"));
        json_object_update(untested, json_object_get(stack, "untested"));
    }
    if (text.len > 0) {
        buf_append_text(&text, "They are from ");
        config_list_names(files, &text);
        buf_append_u8(&text, '.');
        overview_add(&comparison->untested, "plain", "Not tested",
                     "The drill did not check your functions' IAM permissions or deployment "
                     "packages. Here, a function can import any library that is installed on this "
                     "machine. On AWS, that import fails if your package lacks the library.");
    }
    add_line(comparison, "Functions", &text);
    json_each_member(sentence, value, untested)
        overview_add(&comparison->untested, "plain", "Not tested", sentence);
}

void comparison_add_tested(struct comparison *comparison, const struct comparison_plan *plan)
{
    const struct scenario *scenario = plan->scenario;
    struct buf text cleanup(buf_deinit) = {0};
    append_scope(comparison, scenario, &text);
    add_line(comparison, "Scope", &text);
    add_allowed_ports(comparison, scenario);
    add_other_regions(comparison, scenario);
    add_cache(comparison, &scenario->service);
    if (scenario->service.regions != 0 && scenario->service.zone == NULL)
        overview_add(
            &comparison->untested, "plain", "Not tested",
            "Your own Route 53 records were not used, so a mistake in them goes unnoticed. To test "
            "them, add the template that defines them to `tables` in tidemark.yaml, and run with "
            "`--routing template`.");
    append_service(scenario, &text);
    add_line(comparison, "Service", &text);
    add_functions(comparison, plan->stacks);
    append_command(scenario->workload.exec, &text);
    append_requests(scenario, &text);
    add_line(comparison, scenario->service.regions != 0 ? "Load" : "Program", &text);
    append_routing(scenario, &text);
    add_line(comparison, "Routing", &text);
    buf_append_text(&text, json_get_text_or(comparison->settings, "tables", ""));
    add_line(comparison, "Tables", &text);
    append_assumed(comparison, plan->repeat, &text);
    add_line(comparison, "Assumed", &text);
    buf_append_text(&text, plan->thresholds);
    add_line(comparison, "Thresholds", &text);
    append_command(scenario->setup, &text);
    add_line(comparison, "Seeded by", &text);
    append_command(scenario->user_check, &text);
    add_line(comparison, "Checked by", &text);
    append_starts(NULL, scenario->variables, false, "=", &text);
    buf_append_text(&text, text.len > 0 ? " (from `env`; the values are not shown)" : "");
    add_line(comparison, "Variables", &text);
    buf_printf(&text, "%s%sTidemark " TIDEMARK_VERSION ".",
               plan->commit != NULL ? plan->commit : "", plan->commit != NULL ? " " : "");
    add_line(comparison, "Versions", &text);
}
