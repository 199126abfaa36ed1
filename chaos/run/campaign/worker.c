/* SPDX-License-Identifier: Apache-2.0 */
/* The lock is fcntl's: it works over NFS, and a forked run that outlives a killed share does not
 * hold it. */

#include "chaos/run/campaign/worker.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <inttypes.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "chaos/base/os/option.h"
#include "chaos/base/os/paths.h"
#include "chaos/base/os/terminal.h"
#include "chaos/base/text/document.h"
#include "chaos/base/text/file.h"
#include "chaos/base/text/text.h"
#include "chaos/base/text/text_output.h"
#include "chaos/report/report.h"
#include "chaos/run/campaign/ndjson.h"
#include "chaos/run/campaign/present.h"
#include "conflict/base/alloc.h"
#include "conflict/base/plant.h"

enum { HASHED_BYTES_MAX = 64 << 20 }; /* of a file that a scenario names */

struct worker {
    const struct worker_job *job;
    char *path;
    int fd;
    struct share_reader reader;
    uint64_t line;
    off_t whole_len;    /* of the lines that stay */
    bool lacks_newline; /* the last of them */
    uint64_t results[OUTCOME_SLOW + 1], runs;
    struct buf error;
};

/* ---- Plans ---- */

struct share_place worker_take_place(const char *text, struct argp_state *state)
{
    struct share_place place = {0};
    if (!share_place_parse(text, &place))
        option_refuse(
            state, REFUSAL_BAD_VALUE,
            "--shard: expected I/N, as in 3/50, with N from 1 to %d and I from 0 to N, but got "
            "'%s'",
            SHARE_COUNT_MAX, text);
    return place;
}

bool worker_refuses_seeds(struct share_place place, bool given, const char *option)
{
    if (given || place.count == 1)
        return false;
    terminal_refuse(REFUSAL_CONFLICTING_OPTIONS,
                    "--shard I/%u needs %s N, the number of seeds of all shards together",
                    place.count, option);
    return true;
}

const char *worker_number(struct arena *arena, uint64_t number)
{
    char digits[DECIMAL_LEN_MAX];
    return bytes_copy_text(arena, bytes_make(digits, decimal_encode(digits, number)));
}

struct share_plan worker_plan(struct share_place place, uint64_t first, uint64_t seeds)
{
    return (struct share_plan){.release = TIDEMARK_VERSION,
                               .name = "",
                               .file = "",
                               .text = "",
                               .text_hash = "",
                               .users_hash = "",
                               .program_hash = "",
                               .options = "",
                               .first = first,
                               .seeds = seeds,
                               .place = place};
}

static const char *hash_text(struct arena *arena, struct bytes text)
{
    char *hash = arena_alloc(arena, SHARE_HASH_SIZE);
    share_hash(text, hash);
    return hash;
}

/* Empty if the path names no regular file. */
static const char *hash_file(struct arena *arena, const char *path)
{
    struct buf text cleanup(buf_deinit) = {0}, ignored cleanup(buf_deinit) = {0};
    struct stat status;
    if (path == NULL || stat(path, &status) != 0 || !S_ISREG(status.st_mode))
        return "";
    size_t len = status.st_size < HASHED_BYTES_MAX ? (size_t)status.st_size : HASHED_BYTES_MAX;
    return document_read_file(path, len + 1, &text, &ignored) ? hash_text(arena, buf_view(&text))
                                                              : "";
}

static bool is_script(const char *word)
{
    return fnmatch("*.@(py|js|mjs|cjs|ts|sh|rb|php|go|jar)", word, FNM_EXTMATCH) == 0;
}

/* The first script that the command names, else its program if that is a path. Other words may name
 * files that the program writes. */
static const char *program_of(const char *const *words, struct arena *arena)
{
    const char *first = NULL;
    if (words == NULL)
        return NULL;
    if (words[1] != NULL && words[2] != NULL && strcmp(words[1], "-c") == 0)
        words += 2; /* a shell's */
    for (; *words != NULL; words++)
        for (char *rest = bytes_copy_text(arena, bytes_text(*words)), *word;
             (word = strsep(&rest, " \t\n")) != NULL;) {
            if (is_script(word))
                return word;
            first = first != NULL ? first : word;
        }
    return first != NULL && strchr(first, '/') != NULL ? first : NULL;
}

void worker_plan_scenario(struct share_plan *plan, const struct scenario *scenario,
                          const char *file, struct bytes text, struct arena *arena)
{
    plan->name = bytes_copy_text(arena, bytes_text(scenario->name));
    plan->file = file;
    plan->text = bytes_copy_text(arena, text);
    plan->text_hash = hash_text(arena, text);
    if (plan->simulated)
        return; /* the simulator reads no other file */
    plan->users_hash = hash_file(arena, scenario->cluster.auth);
    plan->program_hash = hash_file(arena, program_of(scenario->workload.exec, arena));
    for (uint32_t i = 0; i < scenario->phase_count; i++) {
        const char *script = program_of(scenario->phases[i].run, arena);
        if (script == NULL)
            continue;
        struct buf both cleanup(buf_deinit) = {0};
        buf_printf(&both, "%s %s", plan->program_hash, hash_file(arena, script));
        plan->program_hash = hash_text(arena, buf_view(&both));
    }
}

/* ---- The file ---- */

static bool fail(struct worker *worker, const char *what, const char *reason)
{
    share_text_print(worker->path, &worker->error);
    return text_fail(&worker->error, " %s: %s", what, reason);
}

/* Shares of another count would run the same seeds into the same folders. */
static bool check_neighbours(struct worker *worker)
{
    char own[64];
    snprintf(own, sizeof(own), "share-*-of-%u.ndjson", worker->job->plan.place.count);
    DIR *directory = opendir(worker->job->directory);
    if (directory == NULL)
        return fail(worker, "can't be written", strerror(errno));
    for (const struct dirent *entry; worker->error.len == 0 && (entry = readdir(directory));) {
        if (fnmatch("share-*-of-*.ndjson", entry->d_name, 0) != 0 ||
            fnmatch(own, entry->d_name, 0) == 0)
            continue;
        share_text_print(worker->job->directory, &worker->error);
        buf_append_text(&worker->error, " holds a campaign with another number of shards (");
        share_text_print(entry->d_name, &worker->error);
        buf_append_text(&worker->error, "): choose another --out DIR");
    }
    closedir(directory);
    return worker->error.len == 0;
}

static bool open_file(struct worker *worker)
{
    struct flock lock = {.l_type = F_WRLCK, .l_whence = SEEK_SET};
    if (!paths_make(worker->job->directory, 0777))
        return fail(worker, "can't be written", strerror(errno));
    if (!check_neighbours(worker))
        return false;
    worker->fd = ndjson_open(worker->path, O_RDWR | O_CREAT | O_APPEND);
    if (worker->fd < 0)
        return fail(worker, "can't be written", strerror(errno));
    if (fcntl(worker->fd, F_SETLK, &lock) == 0)
        return true;
    if (errno == EAGAIN || errno == EACCES)
        return fail(worker, "is in use", "another process runs this shard");
    /* Some file systems of computing clusters have no locks. `merge` refuses a doubled line. */
    fprintf(stderr, "tidemark: the shard's file can't be locked (%s); start the shard only once\n",
            strerror(errno));
    return true;
}

static bool plan_fits(const struct worker *worker, struct buf *why)
{
    const struct share_plan *found = &worker->reader.plan, *wanted = &worker->job->plan;
    if (share_plan_differs(found, wanted, why))
        return false;
    if (found->place.index != wanted->place.index)
        buf_printf(why, "the file holds shard %u", found->place.index);
    else if (strcmp(found->program_hash, wanted->program_hash) != 0)
        buf_append_text(why, "the workload's program has changed");
    return why->len == 0;
}

static bool take_line(void *context, struct bytes line, bool ended)
{
    struct worker *worker = context;
    struct buf why cleanup(buf_deinit) = {0};
    enum share_line kind = share_read_line(&worker->reader, line, ended, &why);
    worker->line++;
    if (kind == SHARE_LINE_TORN)
        return false;
    if (kind == SHARE_LINE_BAD || (kind == SHARE_LINE_PLAN && !plan_fits(worker, &why))) {
        share_text_print(worker->path, &worker->error);
        return text_fail(
            &worker->error,
            ":%" PRIu64
            ": the shard can't go on: %s\nfor a new campaign, choose another --out DIR; "
            "to begin only this shard anew, remove this file",
            worker->line, buf_text(&why));
    }
    if (kind == SHARE_LINE_RUN) {
        worker->results[worker->reader.run.result]++;
        worker->runs++;
    }
    worker->whole_len += (off_t)line.len + ended;
    worker->lacks_newline = !ended;
    return true;
}

static bool append(struct worker *worker, struct bytes text, bool sync)
{
    bool good =
        file_write_all(worker->fd, text.at, text.len) && (!sync || fdatasync(worker->fd) == 0);
    return good || fail(worker, "can't be written", strerror(errno));
}

static bool resume(struct worker *worker)
{
    struct buf text cleanup(buf_deinit) = {0};
    const char *reason = ndjson_read(worker->fd, take_line, worker);
    if (reason != NULL)
        return fail(worker, "can't be read", reason);
    if (worker->error.len > 0)
        return false;
    if (ftruncate(worker->fd, worker->whole_len) != 0)
        return fail(worker, "can't be written", strerror(errno));
    if (worker->lacks_newline)
        buf_append_u8(&text, '\n');
    if (worker->reader.plan_json == NULL)
        share_plan_encode(&worker->job->plan, &text);
    return append(worker, buf_view(&text), true);
}

/* ---- Running ---- */

void worker_take_outcome(struct share_run *run, const struct outcome *outcome, struct arena *arena)
{
    const struct evidence *evidence = outcome->evidence;
    run->result = outcome->exit;
    run->warned = outcome->warned;
    run->verdict = bytes_copy_text(arena, bytes_text(outcome->verdict));
    run->overview = spread_overview_new(outcome);
    share_figures_measure(outcome, run->figures, run->reasons);
    if (evidence->began_ns != 0)
        run->took_ms = (evidence->ended_ns - evidence->began_ns) / 1000000;
    if (report_has_lost(outcome))
        run->lost = outcome->missing.count;
    run->again = (struct share_command){
        {"chaos", "run", evidence->scenario_file, "--seed", worker_number(arena, run->seed)}, 5};
#ifdef TIDEMARK_PLANTED
    if (plant_name() != NULL) {
        share_command_add(&run->again, "--plant");
        share_command_add(&run->again, plant_name());
    }
#endif
}

/* False: the share ends here. */
static bool run_next(struct worker *worker, uint64_t count)
{
    const struct worker_job *job = worker->job;
    struct arena arena cleanup(arena_deinit) = {0};
    struct buf line cleanup(buf_deinit) = {0};
    struct worker_turn turn = {.run = share_run_at(&job->plan, worker->runs),
                               .arena = &arena,
                               .failed = worker->runs - worker->results[OUTCOME_PASS]};
    if (!job->run(job->context, &turn))
        return false;
    share_run_encode(&turn.run, &line);
    json_decref(turn.run.overview);
    /* A simulated run costs less than a sync, and gives the same line again. */
    if (!append(worker, buf_view(&line), !job->plan.simulated || worker->runs + 1 == count))
        return false;
    worker->results[turn.run.result]++;
    worker->runs++;
    return !turn.stop;
}

static void print_end(const struct worker *worker, uint64_t earlier)
{
    const struct share_place *place = &worker->job->plan.place;
    struct buf text cleanup(buf_deinit) = {0};
    if (worker->job->json) {
        text_document_take(json_pack("{si,si,so,so,sI,sI}", "share", (int)place->index, "shares",
                                     (int)place->count, "file", text_json_new(worker->path),
                                     "results", present_results_json(worker->results), "runs",
                                     (json_int_t)worker->runs, "earlier_runs", (json_int_t)earlier),
                           &text);
    } else {
        buf_printf(&text, "shard %u of %u: ", place->index, place->count);
        present_results(worker->results, &text);
        if (earlier > 0)
            buf_printf(&text, "; %" PRIu64 " had been run before", earlier);
        buf_append_text(&text, "\nthe verdict, once all shards have ended: ");
        share_command_print(&(struct share_command){{"merge", worker->job->directory}, 2}, &text);
        buf_append_u8(&text, '\n');
    }
    fwrite(text.at, 1, text.len, stdout);
}

static bool work(struct worker *worker)
{
    const struct share_plan *plan = &worker->job->plan;
    if (worker->job->directory == NULL || *worker->job->directory == 0)
        return text_fail(&worker->error, "--shard needs --out DIR, the directory of the campaign");
    worker->path = text_new("%s/" SHARE_NAME_FORM, worker->job->directory, plan->place.index,
                            plan->place.count);
    if (!share_plan_check(plan, &worker->error) || !open_file(worker) || !resume(worker))
        return false;
    uint64_t earlier = worker->runs, count = share_run_count(plan);
    for (bool more = true; more && worker->runs < count;)
        more = run_next(worker, count);
    if (worker->runs == count) {
        print_end(worker, earlier);
        return true;
    }
    buf_printf(&worker->error,
               "%sshard %u of %u has ended after %" PRIu64 " of %" PRIu64
               " runs; the same command goes on from there",
               worker->error.len > 0 ? "\n" : "", plan->place.index, plan->place.count,
               worker->runs, count);
    return false;
}

int worker_run(const struct worker_job *job)
{
    struct worker worker = {.job = job, .fd = -1};
    setvbuf(stdout, NULL, _IOLBF, 0);
    bool finished = work(&worker);
    if (worker.error.len > 0)
        terminal_refuse(REFUSAL_FAILED, "%s", buf_text(&worker.error));
    file_close(&worker.fd);
    share_reader_deinit(&worker.reader);
    buf_deinit(&worker.error);
    free(worker.path);
    return finished ? EXIT_DONE : EXIT_USAGE;
}
