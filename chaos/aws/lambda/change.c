/* SPDX-License-Identifier: Apache-2.0 */
#include "chaos/aws/lambda/change.h"

#include <uthash.h>

#include "chaos/base/text/json_get.h"
#include "conflict/base/array.h"
#include "conflict/base/hash.h"
#include "region/api/shape/stream_names.h"

/* The records of one content in one Region. */
struct sighting {
    uint32_t region, wipes;
    uint32_t counts[CHANGE_EVENT_COUNT];
    uint32_t missed; /* as in struct change, of any record; likewise `prior` */
    bool prior, repeated;
    bool copied;          /* the Region had a table copy before the latest */
    uint64_t from;        /* of the first */
    uint64_t first, last; /* their places among the records that were read; 0: none was */
    uint64_t number;      /* of the latest */
    uint64_t handled_stream, handled_number; /* of the latest that was handled */
};

struct change_entry {
    uint64_t content, item, at_ns;
    struct sighting *sightings;
    uint32_t count;
    UT_hash_handle hh;
};

static int add_to_hash(const char *text, size_t len, void *context)
{
    uint64_t *hash = context;
    *hash = XXH3_64bits_withSeed(text, len, *hash);
    return 0;
}

static uint64_t hash_of(const json_t *object, const char *name, uint64_t hash)
{
    json_dump_callback(json_object_get(object, name), add_to_hash, &hash,
                       JSON_COMPACT | JSON_SORT_KEYS | JSON_ENCODE_ANY);
    return hash;
}

struct change change_of(const json_t *record)
{
    const json_t *data = json_object_get(record, "dynamodb");
    struct change change = {.item = hash_of(data, "Keys", 0),
                            .stream = hash_of(record, "eventSourceARN", 0)};
    change.content = hash_of(data, "NewImage", change.item);
    change.from = hash_of(data, "OldImage", hash_of(record, "eventName", 0));
    sequence_number_read(bytes_text(json_get_text_or(data, "SequenceNumber", "")), &change.number);
    return change;
}

static struct sighting *get_sighting(struct change_entry *entry, uint32_t region)
{
    for (uint32_t i = 0; i < entry->count; i++)
        if (entry->sightings[i].region == region)
            return &entry->sightings[i];
    entry->sightings = xrealloc(entry->sightings, (entry->count + 1) * sizeof(*entry->sightings));
    entry->sightings[entry->count] = (struct sighting){.region = region};
    return &entry->sightings[entry->count++];
}

void change_note(struct change_tally *tally, const struct change *change, uint32_t region,
                 enum change_event event, uint64_t now_ns)
{
    struct change_entry *entry;
    check(region < CHANGE_REGIONS_MAX);
    HASH_FIND(hh, tally->entries, &change->content, sizeof(change->content), entry);
    if (entry == NULL && HASH_COUNT(tally->entries) == CHANGES_MAX) {
        tally->full = true;
        return;
    }
    if (entry == NULL) {
        entry = xcalloc(1, sizeof(*entry));
        entry->content = change->content;
        entry->item = change->item;
        HASH_ADD(hh, tally->entries, content, sizeof(entry->content), entry);
    }
    struct sighting *sighting = get_sighting(entry, region);
    entry->at_ns = now_ns;
    if (event == CHANGE_HANDLED) {
        if (sighting->handled_stream == change->stream &&
            sighting->handled_number >= change->number) {
            sighting->repeated = true;
            return;
        }
        sighting->handled_stream = change->stream;
        sighting->handled_number = change->number;
    } else {
        sighting->last = ++tally->record_count;
        if (sighting->first == 0) {
            sighting->first = sighting->last;
            sighting->from = change->from;
        }
    }
    sighting->missed |= change->missed;
    sighting->prior |= change->prior;
    sighting->copied = tally->copied >> region & 1;
    sighting->wipes = tally->wipes[region];
    sighting->number = change->number;
    sighting->counts[event]++;
}

void change_tally_deinit(struct change_tally *tally)
{
    struct change_entry *entry = tally->entries;
    HASH_CLEAR(hh, tally->entries);
    for (struct change_entry *next; entry != NULL; entry = next) {
        next = entry->hh.next;
        free(entry->sightings);
        free(entry);
    }
}

/* ---- Counting ---- */

/* MAYBE: running Regions have records of the image, but these may be of earlier writes. */
enum survival { SURVIVES_NOT, SURVIVES_MAYBE, SURVIVES };

/* A sighting in a Region that is down, or has been wiped since. */
struct remnant {
    struct change_entry *entry;
    const struct sighting *sighting;
    uint64_t kept;          /* the running Regions that have its image */
    enum survival survives; /* a running Region has the change too */
    bool counts;            /* it stands for a handled change in the span that is asked for */
};

struct counting {
    struct change_counts counts;
    struct remnant *remnants;
    uint32_t remnant_count, remnant_cap;
};

static uint64_t larger(uint64_t a, uint64_t b)
{
    return a > b ? a : b;
}

/* `kept`: the running Regions that have it. */
static void count_entry(const struct change_entry *entry, const struct change_question *question,
                        uint64_t kept, struct change_counts *counts)
{
    uint64_t records = 0, early = 0, most = 0, handled = 0, handlers = 0;
    bool repeated = false;
    for (const struct sighting *at = entry->sightings; at < entry->sightings + entry->count; at++) {
        records = larger(records, at->counts[CHANGE_DUE] + at->counts[CHANGE_EARLY]);
        early = larger(early, at->counts[CHANGE_EARLY]);
        most = larger(most, at->counts[CHANGE_HANDLED]);
        handled += at->counts[CHANGE_HANDLED];
        handlers |= (uint64_t)(at->counts[CHANGE_HANDLED] > 0) << at->region;
        repeated |= at->repeated;
    }
    uint64_t changes = larger(records - early, most);
    uint64_t done = handled < changes ? handled : changes, surplus = handled - done;
    counts->handled += done;
    counts->twice += larger(surplus < done ? surplus : done, repeated);
    counts->twice_regions |= surplus > 0 ? handlers : 0;
    counts->repeated += repeated;
    if ((question->mapped & ~kept) == 0 && entry->at_ns < question->caught_up_ns)
        counts->never += kept != 0 ? changes - done : 0;
    else if (kept != 0 || (question->mapped & question->down) != 0)
        counts->waiting += changes - done;
}

static uint64_t records_of(const struct sighting *sighting)
{
    const uint32_t *counts = sighting->counts;
    return larger(counts[CHANGE_HANDLED],
                  counts[CHANGE_IGNORED] + counts[CHANGE_EARLY] + counts[CHANGE_DUE]);
}

/* Then `gone` lacks that record, and its own may be of a later write. */
static bool may_predate_copy(const struct sighting *kept, const struct sighting *gone)
{
    return (gone->copied && kept->missed >> gone->region & 1) ||
           (kept->prior && !(gone->prior && gone->from == kept->from));
}

/* Takes an item's remnants oldest first. `reached` is the place at which each running Region had
 * got the earlier ones. Its record from before that place is of another write. */
static enum survival survival_of(const struct remnant *remnant, uint64_t *reached)
{
    const struct change_entry *entry = remnant->entry;
    const struct sighting *gone = remnant->sighting;
    bool sure = false;
    for (const struct sighting *at = entry->sightings; at < entry->sightings + entry->count; at++) {
        if (!(remnant->kept >> at->region & 1))
            continue;
        sure |= records_of(at) >= records_of(gone) && at->last >= reached[at->region] &&
                !may_predate_copy(at, gone);
        reached[at->region] = larger(reached[at->region], at->first);
    }
    return sure ? SURVIVES : remnant->kept != 0 ? SURVIVES_MAYBE : SURVIVES_NOT;
}

/* The history of one item in one life of a Region comes together, newest first. */
static int compare_histories(const struct remnant *a, const struct remnant *b)
{
    const uint64_t left[] = {a->entry->item, a->sighting->region, a->sighting->wipes};
    const uint64_t right[] = {b->entry->item, b->sighting->region, b->sighting->wipes};
    return memcmp(left, right, sizeof(left));
}

static int compare_remnants(const void *left, const void *right)
{
    const struct remnant *a = left, *b = right;
    int order = compare_histories(a, b);
    uint64_t first = a->sighting->number, second = b->sighting->number;
    return order != 0 ? order : (first < second) - (first > second);
}

/* A replica that catches up may skip to an item's last change. The skipped ones are not lost. */
static void count_lost(struct counting *counting)
{
    enum survival survives = SURVIVES_NOT;
    if (counting->remnant_count > 0)
        qsort(counting->remnants, counting->remnant_count, sizeof(struct remnant),
              compare_remnants);
    uint64_t reached[CHANGE_REGIONS_MAX] = {0};
    for (uint32_t i = counting->remnant_count; i-- > 0;) {
        struct remnant *at = &counting->remnants[i];
        at->survives = survival_of(at, reached);
        if (i > 0 && compare_histories(at - 1, at) != 0)
            memset(reached, 0, sizeof(reached));
    }
    for (uint32_t i = 0; i < counting->remnant_count; i++) {
        const struct remnant *at = &counting->remnants[i];
        if (at->survives >= survives || compare_histories(at - 1, at) != 0)
            survives = at->survives;
        counting->counts.ambiguous |= survives == SURVIVES_MAYBE && at->counts;
        if (survives != SURVIVES_NOT || !at->counts)
            continue;
        counting->counts.lost += at->sighting->counts[CHANGE_HANDLED];
        counting->counts.lost_prior |= at->sighting->prior;
        counting->counts.lost_regions |= UINT64_C(1) << at->sighting->region;
    }
}

struct change_counts change_count(const struct change_tally *tally, struct change_question question)
{
    struct counting counting = {0};
    for (struct change_entry *entry = tally->entries; entry != NULL; entry = entry->hh.next) {
        const struct sighting *end = entry->sightings + entry->count;
        bool asked = entry->at_ns >= question.since_ns;
        uint64_t kept = 0;
        for (const struct sighting *at = entry->sightings; at < end; at++)
            kept |=
                (uint64_t)(at->wipes == tally->wipes[at->region]) << at->region & ~question.down;
        if (asked)
            count_entry(entry, &question, kept, &counting.counts);
        for (const struct sighting *at = entry->sightings; at < end; at++) {
            if (kept >> at->region & 1)
                continue;
            bool counts = asked && at->counts[CHANGE_HANDLED] > 0;
            *array_add(counting.remnants, counting.remnant_count, counting.remnant_cap) =
                (struct remnant){entry, at, kept, .counts = counts};
            asked &= !counts;
        }
    }
    count_lost(&counting);
    free(counting.remnants);
    return counting.counts;
}
