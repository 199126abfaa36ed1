/* SPDX-License-Identifier: Apache-2.0 */
/* The Regions order versions, and a program orders its calls. The two orders differ when a request
 * is carried out after its client has given it up:
 *
 *   the program   paid (no response)   paid, again   shipped
 *   the item                         paid          shipped    paid
 *
 * The last version descends from `shipped`, and yet it has overwritten that write. The other way
 * round, a call that was carried out twice is not missing while one of its versions stands. */

#include "chaos/checker/lost_writes/tracing.h"

#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "conflict/base/search.h"

enum harm { HARMLESS, PERHAPS_HARMFUL, HARMFUL };

struct late {
    uint64_t end_ns; /* of its call */
    const struct versions_entry *entry;
    bool past_creation; /* an earlier put may have lacked what it changed */
};

static bool are_one_part(uint16_t a, uint16_t b)
{
    return a == b || a == 0 || b == 0;
}

static const struct versions_path *find_path(struct versions_paths paths, struct versions_path path)
{
    for (uint32_t i = 0; i < paths.count; i++)
        if (paths.at[i].name == path.name && are_one_part(paths.at[i].inner, path.inner))
            return &paths.at[i];
    return NULL;
}

static bool is_nested(struct versions_path path)
{
    return path.inner != 0 || path.partial;
}

/* What one action of an update does to an earlier write. The journal has no members of sets. */
static enum harm harm_of_action(const struct versions *versions, struct versions_path action,
                                const struct history_op *earlier)
{
    bool created = action.change == VERSIONS_CREATED;
    if (action.change == VERSIONS_UNCHANGED || (action.method == VERSIONS_BUILDS && !created))
        return HARMLESS;
    if (earlier->action == HISTORY_ACTION_UPDATES && earlier->paths == 0)
        return PERHAPS_HARMFUL;
    const struct versions_path *same =
        earlier->paths == 0 ? NULL : find_path(versions->paths[earlier->paths], action);
    /* As `SET address = :a` has set the whole map that a later `SET address.city = :c` changes. */
    bool set_its_parent =
        same != NULL && same->method == VERSIONS_REPLACES && !is_nested(*same) && is_nested(action);
    if (earlier->action == HISTORY_ACTION_REPLACES || set_its_parent) {
        if (created) /* the earlier write may have removed just that */
            return earlier->saw == HISTORY_SAW_ABSENT ? HARMLESS : PERHAPS_HARMFUL;
        if (action.method == VERSIONS_ADDS)
            return HARMLESS;
        return action.change == VERSIONS_CHANGED ? HARMFUL : PERHAPS_HARMFUL;
    }
    if (same == NULL || (same->method == action.method && action.method != VERSIONS_REPLACES))
        return HARMLESS;
    if (same->method == VERSIONS_BUILDS && same->change == VERSIONS_UNCHANGED)
        return PERHAPS_HARMFUL; /* if_not_exists has kept what it found */
    bool overlaps = !action.partial && !same->partial && action.inner == same->inner;
    return overlaps && (created || action.method == VERSIONS_REPLACES) ? HARMFUL : PERHAPS_HARMFUL;
}

/* What `over` does to the data of an earlier write that it descends from. */
static enum harm harm_of(const struct tracing *tracing, const struct versions_entry *over,
                         const struct versions_entry *under)
{
    const struct versions *versions = tracing->versions;
    if (over->maker == VERSIONS_NO_OP)
        return PERHAPS_HARMFUL;
    const struct history_op *later = &tracing->ops[over->maker],
                            *earlier = &tracing->ops[under->maker];
    if (later->digest == earlier->digest && later->digest != 0)
        return HARMLESS;
    if (later->action == HISTORY_ACTION_REPLACES)
        return over->deletion && under->deletion ? HARMLESS : HARMFUL;
    if (under->deletion)
        return &versions->at[over->parent] == under ? HARMFUL : HARMLESS;
    if (later->paths == 0)
        return PERHAPS_HARMFUL;
    enum harm worst = HARMLESS;
    const struct versions_paths paths = versions->paths[later->paths];
    for (uint32_t i = 0; i < paths.count; i++) {
        enum harm harm = harm_of_action(versions, paths.at[i], earlier);
        worst = harm > worst ? harm : worst;
    }
    return worst;
}

bool tracing_may_replace(const struct tracing *tracing, const struct versions_entry *over,
                         const struct versions_entry *under)
{
    return under->maker == VERSIONS_NO_OP ||
           tracing->ops[over->maker].digest == tracing->ops[under->maker].digest ||
           harm_of(tracing, over, under) != HARMLESS;
}

/* Whether the update `between` has created an attribute that `late` then wrote. */
static bool has_created(const struct tracing *tracing, const struct versions_entry *between,
                        const struct versions_entry *late)
{
    const struct versions_paths *all = tracing->versions->paths;
    uint32_t own = tracing->ops[between->maker].paths, other = tracing->ops[late->maker].paths;
    for (uint32_t i = 0; own != 0 && other != 0 && i < all[own].count; i++)
        if (all[own].at[i].change == VERSIONS_CREATED && find_path(all[other], all[own].at[i]))
            return true;
    return false;
}

/* ---- Calls that were carried out twice ---- */

static uint32_t place_of(struct tracing_line line, const struct versions_entry *entry)
{
    check(line.count > 0);
    return partition_point(i, line.count - 1, versions_order(line.at[i], entry) < 0);
}

/* What the loss of a version does, if its twin stands. A try that only its body joins to the call
 * may be another write, such as a second payment of one amount. That does not matter for a put or
 * delete, as long as no other write has come between the two. */
static enum harm harm_of_loss(const struct tracing *tracing, struct tracing_line line,
                              const struct versions_entry *twin, const struct versions_entry *lost)
{
    check(!lost->kept && lost->acked != VERSIONS_NO_OP && twin->maker != VERSIONS_NO_OP);
    const struct history_op *acked = &tracing->ops[lost->acked];
    bool one_call = calls_share_id(&tracing->ops[twin->maker], acked);
    enum harm harm =
        one_call || acked->action == HISTORY_ACTION_REPLACES ? HARMLESS : PERHAPS_HARMFUL;
    if (!twin->kept || twin->acked != VERSIONS_NO_OP)
        return HARMFUL;
    for (uint32_t place = place_of(line, twin) + 1; place < line.count; place++) {
        const struct versions_entry *over = line.at[place];
        if (!over->kept)
            continue;
        if (over->maker != VERSIONS_NO_OP && tracing->ops[over->maker].invoke_ns > acked->return_ns)
            break;
        if (harm_of(tracing, over, lost) == HARMLESS)
            continue;
        if (over->acked != VERSIONS_NO_OP && tracing->ops[over->acked].return_ns < acked->invoke_ns)
            return HARMFUL;
        harm = one_call ? harm : PERHAPS_HARMFUL;
    }
    return harm;
}

static void prefer_twin(struct tracing *tracing, struct tracing_line line,
                        struct versions_entry *lost)
{
    struct versions_entry *entries = tracing->versions->at;
    for (uint32_t i = calls_of(&tracing->calls, lost->acked).version; i != 0; i = entries[i].twin) {
        enum harm harm = harm_of_loss(tracing, line, &entries[i], lost);
        tracing_mark_of(tracing, lost)->doubtful |= harm == PERHAPS_HARMFUL;
        if (harm != HARMLESS)
            continue;
        entries[i].acked = lost->acked;
        lost->acked = VERSIONS_NO_OP;
        tracing->replaced_by_twins++;
        return;
    }
}

/* ---- Late requests ---- */

/* A version that no response named may as well come from Time to Live. */
static bool may_be_late(const struct tracing *tracing, const struct versions_entry *entry)
{
    const struct versions_item *item = &tracing->versions->items[entry->item];
    return entry->maker != VERSIONS_NO_OP && tracing->ops[entry->maker].outcome == HISTORY_INFO &&
           (entry->named || !entry->deletion ||
            !versions_final_state(tracing->versions, item)->expiring);
}

/* Whether a further try of the overwritten call may have come later still. */
static bool may_be_restored(const struct tracing *tracing, const struct versions_entry *late,
                            const struct versions_entry *entry)
{
    const struct versions *versions = tracing->versions;
    const struct call call = calls_of(&tracing->calls, entry->acked);
    return version_compare(versions->at[call.version].version, late->version) > 0 ||
           (call.unanswered > 0 && versions->items[entry->item].has_unnamed);
}

/* Whether the client may have left before that time, although the door heard of it later. */
static bool may_have_left(const struct tracing *tracing, struct late late, uint64_t at_ns)
{
    const struct history_op *last =
        &tracing->ops[calls_of(&tracing->calls, late.entry->maker).last];
    return last->abandoned && last->invoke_ns + CALLS_OVERLAP_NS < at_ns &&
           late.end_ns < at_ns + CALLS_OVERLAP_NS;
}

/* Whether that version was acknowledged before the client of the late request gave it up. */
static bool precedes(const struct tracing *tracing, const struct versions_entry *entry,
                     struct late late)
{
    const struct history_op *acked = &tracing->ops[entry->acked];
    return entry->acked == entry->maker && acked->return_ns <= late.end_ns &&
           !may_have_left(tracing, late, acked->invoke_ns);
}

static void strike(struct tracing *tracing, struct late late, const struct versions_entry *entry)
{
    check(entry->kept && entry->acked != VERSIONS_NO_OP && late.entry->maker != VERSIONS_NO_OP);
    struct tracing_mark *mark = tracing_mark_of(tracing, entry);
    uint64_t began_ns = calls_surely_began_ns(&tracing->calls, entry->acked);
    if (late.end_ns >= began_ns && !may_have_left(tracing, late, began_ns))
        return;
    enum harm harm = harm_of(tracing, late.entry, entry);
    if (harm == HARMFUL && late.end_ns >= began_ns)
        harm = PERHAPS_HARMFUL;
    if (late.entry->guessed && tracing->ops[late.entry->maker].action == HISTORY_ACTION_UPDATES)
        harm = PERHAPS_HARMFUL;
    if (harm == HARMFUL && may_be_restored(tracing, late.entry, entry))
        harm = PERHAPS_HARMFUL;
    if (harm == HARMFUL && late.past_creation && !entry->deletion &&
        tracing->ops[entry->maker].action == HISTORY_ACTION_REPLACES)
        harm = PERHAPS_HARMFUL;
    bool certain = harm == HARMFUL && !tracing_mark_of(tracing, late.entry)->doubtful &&
                   (late.entry->named || !tracing->versions->keys_unknown);
    mark->undone |= certain;
    if (certain)
        mark->shown_in &= ~tracing_mark_of(tracing, late.entry)->shown_in;
    mark->late |= harm != HARMLESS;
}

/* A version from a clock that is ahead also wins over writes that began after it was made. */
static bool has_overtaken(const struct tracing *tracing, struct late late,
                          const struct versions_entry *loser)
{
    uint64_t began_ns = calls_surely_began_ns(&tracing->calls, loser->acked);
    return late.end_ns < began_ns && (!late.entry->named || late.entry->made_ns > began_ns);
}

/* Walks the kept versions back. A late request has no effect beyond a version that was acknowledged
 * before its client gave up, so few are open at a time. */
static void mark_late(struct tracing *tracing, struct tracing_line line, struct buf *open)
{
    struct late nearest = {.end_ns = UINT64_MAX};
    buf_reset(open);
    for (uint32_t place = line.count; place-- > 0;) {
        const struct versions_entry *entry = line.at[place];
        struct tracing_mark *mark = tracing_mark_of(tracing, entry);
        struct late *lates = (struct late *)(void *)open->at;
        size_t count = open->len / sizeof(*lates);
        if (!entry->kept) {
            mark->late = entry->acked != VERSIONS_NO_OP && has_overtaken(tracing, nearest, entry);
            continue;
        }
        for (size_t i = count; i-- > 0 && entry->acked != VERSIONS_NO_OP && !mark->undone;) {
            strike(tracing, lates[i], entry);
            if (precedes(tracing, entry, lates[i]))
                lates[i] = lates[--count];
        }
        for (size_t i = 0; i < count && entry->maker != VERSIONS_NO_OP; i++)
            lates[i].past_creation |= has_created(tracing, entry, lates[i].entry);
        open->len = count * sizeof(*lates);
        mark->doubtful |= mark->late && !mark->undone;
        nearest = (struct late){.end_ns = UINT64_MAX, .entry = entry};
        if (may_be_late(tracing, entry)) {
            nearest.end_ns = entry->named ? calls_of(&tracing->calls, entry->maker).end_ns
                                          : tracing->calls.ends_ns[entry - tracing->versions->at];
            buf_append(open, &nearest, sizeof(nearest));
        }
    }
}

void tracing_mark_order(struct tracing *tracing)
{
    struct buf open cleanup(buf_deinit) = {0};
    for (struct tracing_line line = {0};
         tracing->calls.count > 0 && tracing_next_line(tracing, &line);) {
        for (uint32_t place = 0; place < line.count; place++)
            if (!line.at[place]->kept && line.at[place]->acked != VERSIONS_NO_OP)
                prefer_twin(tracing, line, line.at[place]);
        mark_late(tracing, line, &open);
    }
}
