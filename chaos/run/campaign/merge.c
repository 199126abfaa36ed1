/* SPDX-License-Identifier: Apache-2.0 */

#include "chaos/run/campaign/merge.h"

#include <stdio.h>

#include "chaos/base/os/terminal.h"
#include "chaos/base/text/text.h"
#include "chaos/base/text/text_output.h"
#include "chaos/report/report.h"
#include "chaos/run/campaign/folder.h"
#include "chaos/run/campaign/present.h"
#include "chaos/run/campaign/worker.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"

/* ---- The simulator ---- */

static enum merge_play play_one(struct campaign *campaign, const struct merge_options *options,
                                struct campaign_failure *failure, struct buf *why)
{
    const struct share_plan *plan = &campaign->plan;
    struct buf text cleanup(buf_deinit) = {0};
    enum outcome_exit result;
    enum merge_play played = options->play(bytes_text(plan->text), failure->seed, &text, &result);
    if (played == MERGE_PROGRAM)
        return played;
    if (played != MERGE_PLAYED) {
        const uint8_t *newline = memchr(text.at, '\n', text.len);
        buf_reset(why);
        buf_append(why, text.at, newline != NULL ? (size_t)(newline - text.at) : text.len);
        return played;
    }
    const struct share_command again = {{"sim", "--scenario", plan->file, "--first",
                                         worker_number(&campaign->arena, failure->seed)},
                                        5};
    failure->simulator.result = result;
    failure->simulator.verdict = campaign_text(campaign, buf_view(&text));
    if (result != OUTCOME_PASS)
        failure->simulator.again = campaign_command(campaign, &again);
    return played;
}

/* A run that the harness failed says nothing of the seed, so it is not played. */
static void play_failures(struct campaign *campaign, const struct merge_options *options)
{
    struct buf why cleanup(buf_deinit) = {0}, note cleanup(buf_deinit) = {0};
    uint64_t tried = 0, left = 0;
    if (strcmp(campaign->plan.release, TIDEMARK_VERSION) != 0)
        buf_append_text(&why, "this is release " TIDEMARK_VERSION ", and the shards are not");
    else if (*campaign->plan.text == 0)
        buf_append_text(&why, "the scenario is not in UTF-8");
    bool possible = why.len == 0;
    for (uint32_t i = 0; i < campaign->failure_count; i++) {
        struct campaign_failure *failure = &campaign->failures[i];
        if (failure->result == OUTCOME_HARNESS)
            continue;
        if (possible && tried++ == options->simulate) {
            buf_reset(&why);
            buf_append_text(&why, "--simulate N plays more");
            possible = false;
        }
        enum merge_play played =
            possible ? play_one(campaign, options, failure, &why) : MERGE_SCENARIO_REFUSED;
        if (played == MERGE_PROGRAM)
            return;
        possible = played != MERGE_SCENARIO_REFUSED;
        left += failure->simulator.verdict == NULL;
    }
    if (left == 0)
        return;
    buf_printf(&note, "The simulator did not play %s: %s.", text_counted(left, "failed seed").text,
               buf_text(&why));
    campaign_note(campaign, buf_view(&note));
}

/* ---- The command ---- */

/* out NULL: the files could not be written. */
static void print_result(const struct campaign *campaign, const char *out, bool as_json)
{
    static const struct {
        const char *member, *label, *name;
    } files[] = {{"report", "report", REPORT_PAGE_NAME},
                 {"junit", "JUnit", FOLDER_JUNIT_NAME},
                 {"lost", "missing writes", REPORT_LOST_NAME}};
    struct buf text cleanup(buf_deinit) = {0};
    json_t *json = as_json ? present_json(campaign) : NULL;
    if (!as_json)
        present_summary(campaign, &text);
    for (size_t i = 0; i < array_len(files); i++) {
        bool written =
            out != NULL && (campaign->has_lost || strcmp(files[i].name, REPORT_LOST_NAME) != 0);
        char *path cleanup(text_release) = written ? text_new("%s/%s", out, files[i].name) : NULL;
        if (as_json) {
            json_object_set_new(json, files[i].member, text_json_new(path));
        } else if (written) {
            buf_printf(&text, "%s: ", files[i].label);
            share_text_print(path, &text);
            buf_append_u8(&text, '\n');
        }
    }
    if (as_json)
        text_document_take(json, &text);
    fwrite(text.at, 1, text.len, stdout);
}

static int run_merge(const struct merge_options *options, const char *directory, const char *out,
                     struct buf *error)
{
    struct campaign campaign cleanup(campaign_deinit) = {.title = options->publish.title};
    struct buf markdown cleanup(buf_deinit) = {0};
    if (!folder_read(&campaign, directory, error))
        return OUTCOME_HARNESS;
    /* Also before a refusal: CI would publish an earlier verdict as this one. */
    bool clear = folder_clear(out, error);
    if (!campaign_conclude(&campaign)) {
        buf_append_bytes(error, buf_view(&campaign.problems));
        return OUTCOME_HARNESS;
    }
    folder_find_runs(&campaign);
    if (!campaign.plan.simulated && options->simulate > 0)
        play_failures(&campaign, options);
    bool written = clear && folder_write(&campaign, out, error);
    print_result(&campaign, written ? out : NULL, options->json);
    present_markdown(&campaign, &markdown);
    written &= publish_markdown(&options->publish, buf_view(&markdown));
    return written ? (int)campaign_gravest(campaign.results) : OUTCOME_HARNESS;
}

static char *without_last_slashes(const char *path)
{
    size_t len = strlen(path);
    while (len > 1 && path[len - 1] == '/')
        len--;
    return xstrndup(path, len);
}

int merge_run(const char *folder, const struct merge_options *options)
{
    struct buf error cleanup(buf_deinit) = {0};
    char *directory cleanup(text_release) = without_last_slashes(folder);
    char *out cleanup(text_release) =
        without_last_slashes(options->out != NULL ? options->out : directory);
    int exit_code = run_merge(options, directory, out, &error);
    fflush(stdout);
    if (error.len > 0)
        terminal_refuse(REFUSAL_BAD_FILE, "%s", buf_text(&error));
    return exit_code;
}
