/* SPDX-License-Identifier: Apache-2.0 */
/* `tidemark sim` runs the real cores in virtual time, by seeds or by a scenario. */

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "chaos/cli/command.h"
#include "chaos/cli/command_table.h"
#include "chaos/cluster/config/config_scenario.h"
#include "chaos/run/campaign/worker.h"
#include "chaos/scenario/random.h"
#include "chaos/scenario/realistic.h"
#include "chaos/scenario/shipped.h"
#include "chaos/sim/scenario/play.h"
#include "chaos/sim/search/batch.h"
#include "chaos/sim/search/seeds.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "conflict/base/plant.h"
#include "region/api/json/json.h"

#define NOT_GIVEN UINT64_MAX
#define SEEDS_MAX UINT64_C(1000000000000) /* with any first one they stay below 2^64 */

struct arguments {
    const char *mode, *scenario, *out, *plant;
    struct share_place shard;   /* count 0: not given */
    struct batch_options batch; /* its numbers: NOT_GIVEN */
    bool has_faults, json;
};

static const char doc[] =
    "Runs the Regions' code on simulated networks, disks and clocks, and checks the results. A "
    "seed decides every random choice.\v"
    "The same seed repeats a run exactly. A failure is printed "
    "with the fewest faults and operations that still show it.\n\n"
    "Exit code: 0 nothing found, 1 a violation, 2 not understood; with a scenario those of "
    "`tidemark chaos run`.";

/* "3,7" or "none". */
static void take_faults(void *arguments, char *text, struct argp_state *state)
{
    struct arguments *into = arguments;
    uint64_t number;
    into->has_faults = true;
    into->batch.faults = 0;
    if (strcmp(text, "none") == 0)
        return;
    for (char *rest = text, *one; (one = strsep(&rest, ",")) != NULL;) {
        if (!option_number(one, 0, 63, &number))
            option_refuse(
                state, REFUSAL_BAD_VALUE,
                "--faults: expected whole numbers from 0 to 63, as in 3,7, or none, but got "
                "'%s'",
                one);
        into->batch.faults |= UINT64_C(1) << (number & 63);
    }
}

static void take_mode(void *arguments, char *text, struct argp_state *state)
{
    ((struct arguments *)arguments)->mode = text;
    if (!sim_world_find(text))
        option_refuse(state, REFUSAL_BAD_VALUE,
                      "--mode: expected mrec, mrsc, consensus or copies, but got '%s'", text);
}

static void take_shard(void *arguments, char *text, struct argp_state *state)
{
    ((struct arguments *)arguments)->shard = worker_take_place(text, state);
}

#ifdef TIDEMARK_PLANTED
static void take_plant(void *arguments, char *name, struct argp_state *state)
{
    ((struct arguments *)arguments)->plant = name;
#define PLANT(enumerator, plant_name)                                                              \
    if (strcmp(name, plant_name) == 0)                                                             \
        plant_active = PLANT_##enumerator;
    PLANT_MAP(PLANT)
#undef PLANT
    if (plant_active == PLANT_NONE)
        option_refuse(state, REFUSAL_BAD_VALUE, "no bug named %s is planted in this build", name);
}
#endif

#define MEMBER(member) OPTION_MEMBER(struct arguments, member)
// clang-format off
static const struct option_row options[] = {
    {"mode", "mrec|mrsc|consensus|copies",
     "Eventual tables, strong tables, their consensus protocol, or a store's copies (default: all)",
     .group = 1, .take = take_mode, .letter = 'm'},
    {"scenario", "FILE|NAME", "Play a scenario of `tidemark chaos` in virtual time",
     MEMBER(scenario), .letter = 's'},
    {"realistic", NULL, REALISTIC_HELP "; with --scenario", MEMBER(batch.realistic)},
    {"seeds", "N", "The number of seeds (default: 100; 1 with a scenario)", MEMBER(batch.seeds),
     .low = 1, .high = SEEDS_MAX, .initial = NOT_GIVEN, .letter = 'n'},
    {"first", "N", "The first seed (default: 1, or the scenario's)", MEMBER(batch.first),
     .high = INT64_MAX, .initial = NOT_GIVEN, .letter = 'f'},
    {"shard", "I/N", WORKER_SHARD_HELP, .take = take_shard},
    {"out", "DIR", "With --shard: the directory of the campaign", MEMBER(out)},
    {"twice", NULL, "Run each seed twice, and require the same end", MEMBER(batch.twice)},
    {"diagram", "FILE.svg",
     "Draw the messages before the first violation; a single seed is always drawn",
     MEMBER(batch.diagram), .letter = 'd'},
    {"report", "FILE.html",
     "With a scenario: write the report of the seed that fails, else of the last",
     MEMBER(batch.report), .letter = 'r'},
    {"trace", NULL, "Print the Regions' trace on standard error", MEMBER(batch.trace),
     .letter = 't'},
    {"json", NULL, "Print JSON", MEMBER(json), .letter = 'j'},
    {.help = "To repeat a failure in its reduced form:", .group = 2},
    {"faults", "N,N,...", "Keep only these of the drawn faults, or none", .take = take_faults},
    {"luck", "N", "Vary the random choices that follow the drawing of faults", MEMBER(batch.luck),
     .high = INT64_MAX, .initial = NOT_GIVEN},
    {"operations", "N", "Clients send at most N operations", MEMBER(batch.operations_max),
     .high = INT64_MAX, .initial = NOT_GIVEN},
    {"repeat", "X", "--repeat is an option of `tidemark chaos run`; here it is --seeds N",
     .kind = OPTION_REFUSED},
#ifdef TIDEMARK_PLANTED
    {"plant", "BUG", "With a deliberate bug (conflict/base/plant.h)", .group = 3,
     .take = take_plant},
#endif
    {0},
};
// clang-format on

static const struct option_command sim = {"tidemark sim", options, .help = doc};

/* ---- Worlds ---- */

static int run_worlds(const struct arguments *arguments, json_t *to)
{
    int exit_code = EXIT_DONE;
    for (uint32_t i = 0; i < sim_world_count; i++) {
        struct subject subject = {
            .world = &sim_worlds[i],
            .lanes = {"node 0", "node 1", "node 2", "node 3", "node 4", "node 5", "node 6",
                      "node 7"},
        };
        if (arguments->mode && strcmp(arguments->mode, sim_worlds[i].name) != 0)
            continue;
        struct batch_options batch = arguments->batch;
        batch.first = batch.first == NOT_GIVEN ? 1 : batch.first;
        batch.seeds = batch.seeds == NOT_GIVEN ? BATCH_SEEDS_DEFAULT : batch.seeds;
        int found = batch_run(&subject, &batch, to);
        exit_code = found > exit_code ? found : exit_code;
    }
    return exit_code;
}

/* ---- A scenario ---- */

/* Anew for each seed, which draws the scenario's random faults, too. */
static int run_seed(const struct arguments *arguments, uint64_t nth, json_t *to)
{
    struct scenario scenario cleanup(scenario_deinit);
    struct buf error cleanup(buf_deinit) = {0}, text cleanup(buf_deinit) = {0};
    int exit_code = EXIT_USAGE;
    scenario_init(&scenario);
    if (shipped_read(arguments->scenario, &text, &error) &&
        config_expand_scenario(arguments->scenario, nth == 0, &text, &error) &&
        scenario_read(&scenario, arguments->scenario, buf_view(&text), &error)) {
        struct batch_options batch = arguments->batch;
        batch.first = (batch.first != NOT_GIVEN ? batch.first : scenario.seed) + nth;
        batch.seeds = 1;
        if (batch.realistic)
            realistic_apply(&scenario.cluster);
        random_expand(&scenario, batch.first);
        struct subject subject = {.scenario = &scenario, .scenario_file = arguments->scenario};
        for (uint32_t i = 0; i < scenario.cluster.region_count; i++)
            subject.lanes[i] = scenario.cluster.region[i].name;
        if (play_accepts(&scenario, &error))
            exit_code = batch_run(&subject, &batch, to);
    }
    return error.len > 0 ? terminal_refuse(REFUSAL_BAD_FILE, "%s", buf_text(&error)) : exit_code;
}

static int run_scenario(const struct arguments *arguments, json_t *to)
{
    uint64_t seeds = arguments->batch.seeds != NOT_GIVEN ? arguments->batch.seeds : 1;
    int exit_code = EXIT_DONE;
    for (uint64_t i = 0; i < seeds && exit_code == EXIT_DONE; i++)
        exit_code = run_seed(arguments, i, to);
    return exit_code;
}

/* ---- A share ---- */

static int run_share(const struct arguments *arguments)
{
    if (arguments->shard.count == 0)
        return terminal_refuse(
            REFUSAL_CONFLICTING_OPTIONS,
            "--out is for a campaign; add --shard I/N, or --shard 1/1 for all seeds");
    if (arguments->batch.diagram || arguments->batch.report)
        return terminal_refuse(
            REFUSAL_CONFLICTING_OPTIONS,
            "--diagram and --report are not for --shard; add them to a command that "
            "`tidemark merge` prints");
    if (worker_refuses_seeds(arguments->shard, arguments->batch.seeds != NOT_GIVEN, "--seeds"))
        return EXIT_USAGE;
    return seeds_run_share(&(struct seeds_options){.mode = arguments->mode,
                                                   .scenario = arguments->scenario,
                                                   .plant = arguments->plant,
                                                   .directory = arguments->out,
                                                   .place = arguments->shard,
                                                   .batch = arguments->batch});
}

int sim_command(int argc, char **argv)
{
    struct arguments arguments = {.batch.faults = UINT64_MAX};
    struct option_words words;
    option_parse(&sim, argc, argv, &arguments, &words);
    struct batch_options *batch = &arguments.batch;
    batch->whole =
        !arguments.has_faults && batch->luck == NOT_GIVEN && batch->operations_max == NOT_GIVEN;
    batch->luck = batch->luck == NOT_GIVEN ? 0 : batch->luck;
    batch->quiet = arguments.json;
    if (arguments.mode && arguments.scenario)
        return terminal_refuse(REFUSAL_CONFLICTING_OPTIONS,
                               "--scenario has its own mode; leave out --mode");
    if (batch->realistic && !arguments.scenario)
        return terminal_refuse(
            REFUSAL_CONFLICTING_OPTIONS,
            "--realistic needs --scenario; without one, each seed draws its own lag");
    if (arguments.shard.count > 0 || arguments.out)
        return run_share(&arguments);
    if (batch->report && !arguments.scenario)
        return terminal_refuse(REFUSAL_CONFLICTING_OPTIONS,
                               "--report is of a scenario; add --scenario FILE|NAME");
    setvbuf(stdout, NULL, _IOLBF, 0);
    json_t *found cleanup(json_release) = json_array();
    int exit_code =
        arguments.scenario ? run_scenario(&arguments, found) : run_worlds(&arguments, found);
    if (arguments.json && json_array_size(found) > 0)
        command_print_json(found, JSON_INDENT(2) | JSON_REAL_PRECISION(6));
    return exit_code;
}
