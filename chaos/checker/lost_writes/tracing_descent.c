/* SPDX-License-Identifier: Apache-2.0 */
/* Follows each item back from its last version. A response names the version that its write
 * replaced. In three cases no response does, and the parent is inferred:
 *
 *  - The version is unnamed. Its Region held the greatest version that had come there. So the
 *    parent is the greatest earlier one that was not lost, and did not lose in that Region. A row
 * of the version, if one was read, tells exactly what had come there.
 *  - The write found no row, though the item had versions. The parent is found in the same way, but
 *    only if a deletion without a tombstone can lie between the two.
 *  - The item has no row in the end, or was not read. The greatest version that arrived is the
 *    last, as the last writer wins.
 *
 * Where the evidence allows other parents too, these are `alternative`, and so are their ancestors.
 * Until each such branch has joined the kept line, the versions on both are doubtful. */

#include "chaos/checker/lost_writes/tracing.h"

#include "conflict/base/alloc.h"
#include "conflict/base/hex.h"
#include "conflict/hlc.h"

/* The search for other possible parents goes no further back. All before is then doubtful. */
enum { CANDIDATES_MAX = 1000 };
enum { SEEN_BYTES_MAX = 16 * (VV_MAX + 1) };

struct line { /* the versions of one item, ascending */
    struct tracing *tracing;
    struct versions_item *item;
    struct versions_entry **at;
    uint32_t count;
    uint32_t open;                     /* alternatives that the walk back has not come to yet */
    const struct versions_entry *read; /* the last kept version passed whose row was read */
    bool unnamed_loser; /* the walk has passed a loser of the ledger whose ancestors are inferred */
};

struct heir { /* whose parent is inferred */
    uint32_t place;
    struct version version;      /* NONE: the end of the run */
    uint64_t region;             /* its bit */
    const struct vv *seen;       /* what its writer had seen; NULL: not known */
    const struct vv *seen_later; /* what the same log had seen at a descendant; NULL: not known */
    bool expired; /* it may be a deletion by Time to Live, which agrees with any other */
    bool found_nothing;
    /* A write of a strong table. It follows the version before it, even if that one is in doubt.
     * Otherwise the history would have a fork, which proves that it is not linearizable. */
    bool strong;
    bool past_loser; /* the search has passed a loser of the ledger, which may descend from the next
                      */
    bool matters;    /* it is kept, or alternative */
};

static uint32_t number_of(const struct line *line, uint32_t place)
{
    return (uint32_t)(line->at[place] - line->tracing->versions->at);
}

static struct tracing_mark *mark_of(const struct line *line, uint32_t place)
{
    return &line->tracing->marks[number_of(line, place)];
}

/* With plain wall clocks a write can lose to the version that it found. Its Region does not store
 * it. */
static bool was_stored(const struct line *line, uint32_t place)
{
    const struct versions_entry *entry = line->at[place];
    return versions_order(&line->tracing->versions->at[entry->parent], entry) < 0;
}

static void mark_alternative(struct line *line, uint32_t number)
{
    struct tracing_mark *mark = &line->tracing->marks[number];
    line->open += number == 0 || !mark->alternative;
    mark->alternative = true;
}

static bool share_log(struct version a, struct version b)
{
    return a.origin == b.origin && version_epoch(a.seq) == version_epoch(b.seq);
}

enum holding { HELD, PROBABLY_HELD, PERHAPS_HELD, NOT_HELD };

/* Whether the ledger would have a row if the heir had not seen this version. Some Region must have
 * compared the two, and its row must have been read. Behind a cut, no row can exist yet. If both
 * writers have lost their rows, the survivors may have got only the winner, by snapshot. */
static bool ledger_would_show(const struct line *line, const struct heir *heir,
                              struct version version)
{
    const struct tracing *tracing = line->tracing;
    const struct final_state *final = versions_final_state(tracing->versions, line->item);
    uint64_t writers = heir->region | tracing_origin(tracing, version);
    return tracing->options->conflicts_whole &&
           !(tracing->options->conflicts_lost && (writers & ~tracing->died) == 0) &&
           final_is_everywhere(final, line->item->partition, version);
}

/* Whether the heir's Region had this version when it wrote. */
static enum holding holding_of(const struct line *line, const struct heir *heir, uint32_t place)
{
    const struct tracing_mark *mark = mark_of(line, place);
    const struct version version = line->at[place]->version;
    bool replicated = line->item->modes & VERSIONS_EVENTUAL && heir->region != 0;
    bool same_log = share_log(version, heir->version);
    if (!was_stored(line, place) || (same_log && version.seq >= heir->version.seq))
        return NOT_HELD;
    if (heir->seen != NULL && replicated && !(heir->expired && line->at[place]->deletion)) {
        enum vv_answer seen = same_log ? VV_YES : vv_ask(heir->seen, version.origin, version.seq);
        if (seen != VV_FORGOTTEN)
            return seen == VV_YES ? HELD : NOT_HELD;
    }
    if (heir->seen_later != NULL && replicated && !same_log &&
        !(heir->expired && line->at[place]->deletion) &&
        !vv_knows(heir->seen_later, version.origin, version.seq))
        return NOT_HELD;
    if (mark->arrival != TRACING_ARRIVED && same_log && !heir->matters)
        return HELD; /* both were lost */
    if (mark->arrival == TRACING_UNSURE || (mark->arrival == TRACING_NEVER && heir->strong))
        return PERHAPS_HELD;
    if (mark->arrival == TRACING_NEVER) /* another lost Region may have had it, and built on it */
        return replicated && line->tracing->died & ~tracing_origin(line->tracing, version)
                   ? PERHAPS_HELD
                   : NOT_HELD;
    if (same_log || !replicated)
        return HELD;
    if (mark->lost_in & heir->region) /* a Region that began anew may have got it again */
        return line->tracing->died & heir->region ? PERHAPS_HELD : NOT_HELD;
    /* Had the heir not seen it, the ledger would have it or one of its descendants. */
    bool may_have_lost = mark->in_ledger || heir->past_loser || line->unnamed_loser;
    return may_have_lost || !ledger_would_show(line, heir, version) ? PROBABLY_HELD : HELD;
}

/* Whether the heir can descend from this version. If it found no row, a deletion must lie between
 * the two, and its tombstone must have been dropped. */
static bool fits(const struct line *line, const struct heir *heir, uint32_t place)
{
    const struct versions *versions = line->tracing->versions;
    bool is_end = version_is_none(heir->version);
    if (!heir->found_nothing)
        return true;
    if (!is_end && line->item->modes == VERSIONS_EVENTUAL &&
        !final_lost_replica(versions_final_state(versions, line->item)) &&
        hlc_ms(heir->version.hlc) < hlc_ms(line->at[place]->version.hlc) + versions->tombstone_ms)
        return false;
    return line->at[place]->deletion || versions_may_vanish(versions, line->item) ||
           (heir->strong && versions_may_predate(versions, line->tracing->ops, line->at[place]));
}

/* Whether a version that nobody saw may have beaten the one that the heir's Region had got. A
 * version vector proves only that a write arrived, so only the ledger can rule that out. */
static bool may_have_unseen_winner(const struct line *line, const struct heir *heir)
{
    const struct missing_options *options = line->tracing->options;
    return heir->region != 0 && line->item->modes & VERSIONS_EVENTUAL &&
           (line->item->may_hide || line->tracing->versions->keys_unknown) &&
           (!(options->conflicts_whole || options->conflicts_read) || options->conflicts_lost);
}

static uint32_t infer(struct line *line, struct heir *heir)
{
    uint32_t parent = 0, place = heir->place;
    enum holding holding = NOT_HELD;
    if (heir->found_nothing && versions_keeps_tombstones(line->tracing->versions, line->item))
        return 0;
    while (holding != HELD && !(heir->strong && parent != 0) && place-- > 0) {
        if (heir->place - place > CANDIDATES_MAX && (parent != 0 || !heir->matters))
            break;
        holding = holding_of(line, heir, place);
        if (holding == HELD && may_have_unseen_winner(line, heir))
            holding = PROBABLY_HELD;
        heir->past_loser |= mark_of(line, place)->in_ledger;
        if (holding == NOT_HELD || !fits(line, heir, place))
            continue;
        if (parent == 0 && (holding != PERHAPS_HELD || heir->strong))
            parent = number_of(line, place);
        else if (heir->matters)
            mark_alternative(line, number_of(line, place));
    }
    if (parent != 0 && holding != HELD && heir->matters)
        mark_alternative(line, 0);
    const struct versions_entry *entry = &line->tracing->versions->at[parent];
    line->item->vanished |=
        heir->found_nothing && parent != 0 && !(entry->named && entry->deletion);
    return parent;
}

static bool read_seen(const char *hex, struct vv *ret)
{
    uint8_t encoded[SEEN_BYTES_MAX] = {0};
    struct bytes rest = bytes_make(encoded, hex == NULL ? 0 : strlen(hex) / 2);
    return rest.len > 0 && rest.len <= sizeof(encoded) && hex_decode(bytes_text(hex), encoded) &&
           vv_decode(&rest, ret);
}

static uint32_t infer_parent(struct line *line, uint32_t place)
{
    const struct versions_entry *entry = line->at[place];
    struct vv seen, later;
    bool has_later = entry->kept && line->read != NULL &&
                     share_log(line->read->version, entry->version) &&
                     read_seen(tracing_mark_of(line->tracing, line->read)->seen, &later);
    bool has_seen = read_seen(mark_of(line, place)->seen, &seen);
    struct heir heir = {.place = place,
                        .version = entry->version,
                        .region = tracing_origin(line->tracing, entry->version),
                        .seen = has_seen ? &seen : NULL,
                        .seen_later = has_later ? &later : NULL,
                        .expired =
                            entry->deletion &&
                            versions_final_state(line->tracing->versions, line->item)->expiring,
                        .found_nothing = entry->named,
                        .strong = line->item->modes == VERSIONS_STRONG,
                        .matters = entry->kept || mark_of(line, place)->alternative};
    return infer(line, &heir);
}

static void step_back(struct line *line, uint32_t place)
{
    struct versions_entry *entry = line->at[place];
    struct tracing_mark *mark = mark_of(line, place);
    line->open -= mark->alternative;
    bool may_be_missing = line->item->modes & VERSIONS_EVENTUAL ||
                          (line->item->modes == VERSIONS_STRONG && mark->arrival == TRACING_UNSURE);
    mark->doubtful = entry->kept ? line->open > 0 && may_be_missing : mark->alternative;
    line->item->has_unnamed |= !entry->named;
    line->item->has_rpo |= !entry->kept && mark->arrival != TRACING_ARRIVED;
    if (entry->parent == 0 && place > 0)
        entry->parent = infer_parent(line, place);
    if (entry->kept && mark->seen != NULL)
        line->read = entry;
    line->unnamed_loser |= !entry->named && !entry->kept && mark->in_ledger;
    if (!was_stored(line, place))
        return;
    line->tracing->versions->at[entry->parent].kept |= entry->kept;
    line->tracing->marks[entry->parent].in_ledger |= mark->in_ledger;
    line->tracing->marks[entry->parent].shown_in |= mark->shown_in;
    if (mark->alternative && !entry->kept)
        mark_alternative(line, entry->parent);
}

/* Doubts the versions of an item whose rows could not be read, if its last version may be one that
 * the journal lacks. That one may have overwritten them, or be built on one that seems lost. */
static void doubt_unread(const struct line *line)
{
    const struct tracing *tracing = line->tracing;
    const struct final_state *final = versions_final_state(tracing->versions, line->item);
    if (line->item->read || final->deleted || final->lost ||
        !(line->item->modes & VERSIONS_EVENTUAL))
        return;
    for (uint32_t place = 0; place < line->count; place++) {
        struct tracing_mark *mark = mark_of(line, place);
        bool left_its_region = mark->arrival != TRACING_NEVER ||
                               tracing->died & ~tracing_origin(tracing, line->at[place]->version);
        mark->doubtful |= line->item->may_hide || (!line->at[place]->kept && left_its_region &&
                                                   tracing->versions->keys_unknown);
    }
}

static void trace(struct line *line)
{
    struct versions *versions = line->tracing->versions;
    struct versions_item *item = line->item;
    if (item->last == 0) {
        item->absent = item->read;
        item->last = infer(
            line,
            &(struct heir){.place = line->count, .found_nothing = item->absent, .matters = true});
    }
    versions->at[item->last].kept = true;
    for (uint32_t place = line->count; place-- > 0;)
        step_back(line, place);
    doubt_unread(line);
    /* A Region that lacked the version which such a write found has stored it, and built on it. */
    for (uint32_t place = 0; place < line->count; place++)
        if (line->at[place]->kept && !was_stored(line, place))
            for (uint32_t i = line->at[place]->parent; i != 0 && !versions->at[i].kept;
                 i = versions->at[i].parent)
                versions->at[i].kept = true;
}

void tracing_mark_descent(struct tracing *tracing)
{
    struct versions *versions = tracing->versions;
    for (struct tracing_line line = {0}; tracing_next_line(tracing, &line);)
        trace(&(struct line){.tracing = tracing,
                             .item = &versions->items[line.at[0]->item],
                             .at = line.at,
                             .count = line.count});
}
