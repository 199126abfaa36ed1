/* SPDX-License-Identifier: Apache-2.0 */
#ifndef RUN_CAMPAIGN_CAMPAIGN_H
#define RUN_CAMPAIGN_CAMPAIGN_H

/* The shares of a campaign, added up line by line. The campaign has a verdict only if every share
 * is there once, is finished, and has the same plan. The result does not depend on the number of
 * shares or on their order. Pure. */

#include "chaos/run/campaign/distribution.h"
#include "chaos/run/campaign/share.h"
#include "chaos/run/campaign/spread.h"
#include "conflict/base/arena.h"

enum { CAMPAIGN_PROBLEMS_SHOWN_MAX = 20, CAMPAIGN_NOTES_MAX = 8 };

struct campaign_share {
    const char *path; /* NULL: it is missing */
    uint64_t results[OUTCOME_SLOW + 1];
    uint64_t runs, took_ms;
};

/* Its texts are on one line and without control characters, except for the paths. */
struct campaign_failure {
    uint64_t seed;
    uint32_t mode; /* of the plan's modes; 0 with a scenario */
    uint32_t share;
    enum outcome_exit result;
    const char *verdict, *again;
    const char *smaller; /* NULL: it was not made smaller */
    uint64_t took_ms, lost;
    const char *figures_hash, *lost_hash;
    const char *folder; /* NULL: it has none, or it was not found */
    const char *link;   /* the path from the page to the folder; NULL: there is none */
    struct {
        const char *verdict; /* NULL: it was not played */
        const char *again;   /* NULL: it passed there */
        enum outcome_exit result;
    } simulator;
};

/* Zeroed at first. */
struct campaign {
    struct arena arena;
    struct share_plan plan; /* of the first file */
    json_t *plan_json;      /* NULL: no plan has been read */
    const char *plan_path;
    const char *title; /* NULL: the plan's name */
    struct spread spread;
    struct campaign_share *shares; /* plan.place.count */
    uint64_t results[OUTCOME_SLOW + 1], runs, took_ms;
    uint64_t warned, warned_seed; /* the runs that passed with a warning, and their lowest seed */
    struct distribution figures[SHARE_FIGURE_COUNT];
    uint64_t reasons[SHARE_FIGURE_COUNT][SHARE_REASON_COUNT]; /* runs with an unknown figure */
    struct campaign_failure *failures;                        /* by seed and mode, once concluded */
    uint32_t failure_count, failure_cap;
    bool has_lost; /* some run had a list of missing writes */
    bool programs_differ;
    const char *notes[CAMPAIGN_NOTES_MAX]; /* sentences on what the result lacks */
    uint32_t note_count;
    struct buf problems; /* lines: why there is no verdict */
    uint64_t problem_count;

    struct { /* the file that is being read */
        const char *path;
        struct share_reader reader;
        struct campaign_share *share; /* NULL: its plan has not been taken */
        uint64_t line;
        bool refused;
    } file;
};

void campaign_deinit(struct campaign *campaign);

void campaign_begin_file(struct campaign *campaign, const char *path);
/* `ended`: a newline followed the line. False: the file is refused; read no more of it. */
bool campaign_add_line(struct campaign *campaign, struct bytes line, bool ended);
/* Refuses the file for a reason outside its lines. */
void campaign_refuse_file(struct campaign *campaign, const char *reason);
void campaign_end_file(struct campaign *campaign);
/* After the last file, of which there is at least one. False: `problems` says why. */
bool campaign_conclude(struct campaign *campaign);

/* A copy in the arena, on one line and without control characters. */
const char *campaign_text(struct campaign *campaign, struct bytes text);
const char *campaign_command(struct campaign *campaign, const struct share_command *command);
void campaign_note(struct campaign *campaign, struct bytes sentence);
/* Why the figure is unknown in most of the runs in which it is. */
enum share_reason campaign_commonest_reason(const struct campaign *campaign,
                                            enum share_figure figure);
/* The gravest of the results that are counted, as the exit code. */
enum outcome_exit campaign_gravest(const uint64_t results[OUTCOME_SLOW + 1]);

#endif
