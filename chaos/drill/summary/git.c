/* SPDX-License-Identifier: Apache-2.0 */

#include "chaos/drill/summary/git.h"

#include <fcntl.h>
#include <signal.h>

#include "chaos/base/os/process.h"
#include "chaos/base/text/file.h"
#include "chaos/base/text/text.h"
#include "chaos/base/text/text_output.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"

enum { COMMIT_DIGITS = 12 };

struct git {
    struct loop loop;
    uv_timer_t timer;
    struct process *process;
    struct phrase commit;
    bool changed, succeeded;
};

/* Each line that is no header names a changed file. Without a commit, the id is "(initial)". */
static void on_line(void *context, struct bytes line)
{
    struct git *git = context;
    git->changed |= !bytes_starts_with(line, bytes_literal("#"));
    if (text_take_prefix(&line, "# branch.oid ") && line.len >= COMMIT_DIGITS)
        git->commit = text_phrase("%.*s", COMMIT_DIGITS, (const char *)line.at);
}

static void on_exited(void *context, int code, int signal)
{
    struct git *git = context;
    git->succeeded = code == 0 && signal == 0;
    loop_stop(&git->loop);
}

static void on_timeout(uv_timer_t *timer)
{
    process_signal(container_of(timer, struct git, timer)->process, SIGKILL);
}

/* Untracked files do not count, because a drill's own reports are such files. */
char *git_describe_new(void)
{
    struct text_list words cleanup(text_list_deinit) = {0};
    struct git git = {0};
    int errors cleanup(file_close) = open("/dev/null", O_WRONLY | O_CLOEXEC);
    text_list_extend(&words, "/usr/bin/env", "git", "--no-optional-locks", "status",
                     "--porcelain=v2", "--branch", "--untracked-files=no", NULL);
    loop_init(&git.loop);
    check(uv_timer_init(&git.loop.uv, &git.timer) == 0);
    uv_timer_start(&git.timer, on_timeout, GIT_TIMEOUT_MS, 0);
    if (errors >= 0)
        git.process = process_start(
            &git.loop, words.at, NULL,
            &(struct process_events){
                .exited = on_exited, .context = &git, .errors = errors, .line = on_line});
    if (git.process != NULL)
        loop_run(&git.loop);
    uv_close((uv_handle_t *)&git.timer, NULL);
    loop_deinit(&git.loop);
    if (!git.succeeded || git.commit.text[0] == 0)
        return NULL;
    return text_new("Git commit %s, with %s.", git.commit.text,
                    git.changed ? "uncommitted changes" : "no changes to tracked files");
}
