/* SPDX-License-Identifier: Apache-2.0 */
#include "chaos/aws/triggers/change.h"

#include <uthash.h>

#include "chaos/base/text/json_get.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "conflict/base/hash.h"
#include "conflict/base/numbers.h"
#include "conflict/region_id.h"
#include "region/api/shape/stream_names.h"

struct change_entry {
    uint64_t id, expiry_id, at_ns;
    struct op_write write;
    uint32_t partition;
    uint32_t seen; /* the Regions whose present replica has a record of it */
    uint32_t handlers, discarders, broken_calls;
    uint64_t item, made_ns, arrived_ns; /* these seven are as in struct change_fate */
    uint64_t failed_ns, handled_ns;
    uint32_t takers, as_new;
    bool due, early, taken, repeated, removal;
    bool deleted;    /* with its whole table */
    bool forced_out; /* that table was, so the global table may have been owed the change */
    UT_hash_handle hh, by_expiry;
};

static int add_to_hash(const char *text, size_t len, void *context)
{
    uint64_t *hash = context;
    *hash = XXH3_64bits_withSeed(text, len, *hash);
    return 0;
}

static uint64_t number_at(const json_t *list, size_t index)
{
    return (uint64_t)json_integer_value(json_array_get(list, index));
}

struct change change_take(json_t *record)
{
    const json_t *data = json_object_get(record, "dynamodb");
    const json_t *write = json_object_get(record, STREAM_WRITE_MEMBER);
    struct version version = {number_at(write, 2), (uint16_t)number_at(write, 3),
                              number_at(write, 4)};
    struct change change = {
        .write = {number_at(write, 0), number_at(write, 1), version, number_at(write, 5)},
        .ms = number_at(write, 6),
        .inserts = json_has_text(record, "eventName", "INSERT"),
        .removes = json_has_text(record, "eventName", "REMOVE")};
    json_object_del(record, STREAM_WRITE_MEMBER);
    json_dump_callback(json_object_get(data, "Keys"), add_to_hash, &change.item,
                       JSON_COMPACT | JSON_SORT_KEYS | JSON_ENCODE_ANY);
    /* A record without a number keeps 0. */
    (void)sequence_number_read(bytes_text(json_get_text_or(data, "SequenceNumber", "")),
                               &change.number);
    return change;
}

/* Several Regions may delete the same expired item, which is one change. NULL: the tally is full.
 */
static struct change_entry *get_entry(struct change_tally *tally, const struct change *change)
{
    const struct op_write *write = &change->write;
    const uint64_t name[] = {write->strong_log, write->version.hlc, write->version.origin,
                             write->version.seq};
    uint64_t id = XXH3_64bits_withSeed(name, sizeof(name), change->item);
    uint64_t expiry_id = change->item ^ write->expired_hlc;
    struct change_entry *entry;
    HASH_FIND(hh, tally->entries, &id, sizeof(id), entry);
    if (entry == NULL && write->expired_hlc != 0)
        HASH_FIND(by_expiry, tally->expiries, &expiry_id, sizeof(expiry_id), entry);
    if (entry != NULL || HASH_COUNT(tally->entries) == CHANGES_MAX)
        return entry;
    entry = xmalloc(sizeof(*entry));
    *entry = (struct change_entry){.id = id,
                                   .expiry_id = expiry_id,
                                   .write = *write,
                                   .item = change->item,
                                   .removal = change->removes,
                                   .partition = (uint32_t)(change->number / STREAM_SEQUENCE_SPAN)};
    check(entry->partition < TABLE_PARTITIONS_MAX);
    HASH_ADD(hh, tally->entries, id, sizeof(id), entry);
    if (write->expired_hlc != 0)
        HASH_ADD(by_expiry, tally->expiries, expiry_id, sizeof(expiry_id), entry);
    return entry;
}

/* A later record tells nothing of the writes before it, which may have come in a copy. */
static void note_read(struct vv *read, struct version version)
{
    uint64_t epoch = version_epoch(version.seq);
    if (version.seq == version_epoch_base(epoch) + 1 ||
        version.seq == vv_in_epoch(read, version.origin, epoch) + 1)
        vv_raise(read, version.origin, version.seq);
}

void change_note(struct change_tally *tally, const struct change *change, uint32_t region,
                 enum change_event event, uint64_t now_ns)
{
    check(region < CHANGE_REGIONS_MAX);
    if (change->write.version.seq == 0) {
        tally->unnamed |= event != CHANGE_IGNORED && event != CHANGE_EARLY;
        return;
    }
    struct change_entry *entry = get_entry(tally, change);
    if (entry == NULL) {
        tally->full = true;
        return;
    }
    if (change->write.strong_log == 0 && region_id_valid(change->write.version.origin))
        note_read(&tally->read[entry->partition], change->write.version);
    entry->at_ns = now_ns;
    entry->due |= event == CHANGE_DUE;
    entry->taken |= event == CHANGE_AWAITED;
    entry->early |= event == CHANGE_EARLY;
    if (event == CHANGE_FAILED) {
        entry->failed_ns = entry->failed_ns != 0 ? entry->failed_ns : now_ns;
    } else if (event == CHANGE_HANDLED) {
        entry->handled_ns = entry->handlers != 0 ? entry->handled_ns : now_ns;
        entry->repeated |= entry->handlers >> region & 1;
        entry->handlers |= 1U << region;
        entry->as_new |= (uint32_t)change->inserts << region;
    } else if (event == CHANGE_BROKEN_OFF) {
        entry->broken_calls++;
    } else if (event == CHANGE_TAKEN) {
        entry->taken = true;
        entry->takers |= 1U << region;
        entry->discarders &= ~(1U << region);
    } else if (event == CHANGE_DISCARDED) {
        entry->discarders |= 1U << region;
    } else {
        entry->seen |= 1U << region;
    }
}

void change_date(struct change_tally *tally, const struct change *change, bool own, uint64_t at_ns)
{
    struct change_entry *entry = change->write.version.seq != 0 ? get_entry(tally, change) : NULL;
    if (entry == NULL)
        return;
    if (entry->made_ns == 0 || at_ns < entry->made_ns)
        entry->made_ns = at_ns;
    if (!own)
        numbers_raise(&entry->arrived_ns, at_ns);
}

void change_tally_deinit(struct change_tally *tally)
{
    struct change_entry *entry = tally->entries;
    HASH_CLEAR(by_expiry, tally->expiries);
    HASH_CLEAR(hh, tally->entries);
    for (struct change_entry *next; entry != NULL; entry = next) {
        next = entry->hh.next;
        free(entry);
    }
    for (uint32_t i = 0; i < CHANGE_REGIONS_MAX; i++)
        free(tally->holdings[i]);
}

/* ---- What the replicas have ---- */

struct change_holding *change_holding_new(const json_t *answer, uint64_t asked_ns)
{
    const json_t *names = json_object_get(answer, "names");
    struct change_holding *holding = xcalloc(1, sizeof(*holding));
    holding->asked_ns = asked_ns;
    holding->replica = number_at(names, 0);
    holding->family = number_at(names, 1);
    holding->strong_log = number_at(names, 2);
    holding->group = number_at(names, 3);
    holding->forced_splits = json_get_whole(answer, "forced_splits");
    holding->keyless = json_get_flag(answer, "keyless");
    for (uint32_t i = 0; i < TABLE_PARTITIONS_MAX; i++) {
        const json_t *from = json_array_get(json_object_get(answer, "partitions"), i);
        struct change_partition *to = &holding->partitions[i];
        to->applied = json_get_whole(from, "applied");
        to->unsure = json_get_flag(from, "unsure");
        to->own = (struct version){0, (uint16_t)number_at(json_object_get(from, "own"), 0),
                                   number_at(json_object_get(from, "own"), 1)};
        json_each(pair, json_object_get(from, "vector"))
            vv_raise(&to->vector, (uint16_t)number_at(pair, 0), number_at(pair, 1));
    }
    return holding;
}

static uint32_t replicas_of(const struct change_tally *tally, uint64_t family)
{
    uint32_t set = 0;
    for (uint32_t i = 0; i < CHANGE_REGIONS_MAX; i++)
        set |= (uint32_t)(tally->holdings[i] != NULL && tally->holdings[i]->family == family) << i;
    return set;
}

void change_wipe(struct change_tally *tally, uint32_t region)
{
    free(steal(&tally->holdings[region]));
    for (struct change_entry *entry = tally->entries; entry != NULL; entry = entry->hh.next)
        entry->seen &= ~(1U << region);
}

static bool covers(const struct change_holding *holding, const struct change_entry *entry)
{
    const struct change_partition *has = &holding->partitions[entry->partition];
    const struct version version = entry->write.version;
    if (entry->write.strong_log != 0)
        return entry->write.strong_log == holding->strong_log && has->applied >= version.seq;
    return vv_in_epoch(&has->vector, version.origin, version_epoch(version.seq)) >= version.seq;
}

/* Out of a table that another replica still has. */
static bool is_forced_out(const struct change_tally *tally, const struct change_holding *holding)
{
    for (uint32_t i = 0; i < CHANGE_REGIONS_MAX && holding->forced_splits > 0; i++) {
        const struct change_holding *other = tally->holdings[i];
        if (other != NULL && other->family == holding->family &&
            other->forced_splits < holding->forced_splits)
            return true;
    }
    return false;
}

/* The last replica of a table counts as keeping for good what it alone had: deleting a whole table
 * is no loss. A replica that has left its global table is a table of its own. */
static void remove_replica(struct change_tally *tally, uint32_t region,
                           const struct change_holding *had)
{
    uint32_t others = replicas_of(tally, had->family);
    bool forced_out = is_forced_out(tally, had);
    for (struct change_entry *entry = tally->entries; entry != NULL; entry = entry->hh.next) {
        if (entry->deleted)
            continue;
        bool seen = entry->write.family == had->family && entry->seen >> region & 1;
        bool is_last = (entry->seen & others) == 0;
        for (uint32_t i = 0; i < CHANGE_REGIONS_MAX && is_last; i++)
            is_last = !(others >> i & 1) || (tally->holdings[i]->group != had->group &&
                                             !covers(tally->holdings[i], entry));
        if (is_last && (seen || covers(had, entry))) {
            entry->seen |= others | 1U << region;
            entry->deleted = true;
            entry->forced_out = forced_out;
        } else if (seen) {
            entry->seen &= ~(1U << region);
        }
    }
}

static bool is_own(const struct change_partition *has, uint16_t origin, uint64_t seq)
{
    return has->own.origin == origin && version_epoch(has->own.seq) == version_epoch(seq);
}

void change_hold(struct change_tally *tally, uint32_t region, struct change_holding *holding)
{
    for (uint32_t i = 0; i < TABLE_PARTITIONS_MAX; i++) {
        const struct change_partition *has = &holding->partitions[i];
        for (uint32_t j = 0; j < has->vector.count; j++) {
            uint16_t origin = has->vector.at[j].origin;
            uint64_t seq = has->vector.at[j].seq;
            if (is_own(has, origin, seq) ||
                (region_id_valid(origin) && holding->settled_origins >> origin & 1))
                vv_raise(&tally->read[i], origin, seq);
        }
    }
    struct change_holding *old = steal(&tally->holdings[region]);
    if (old != NULL && old->family != 0 && old->replica != holding->replica) {
        remove_replica(tally, region, old);
        tally->removed_ns = holding->asked_ns;
    }
    free(old);
    tally->holdings[region] = holding;
}

/* ---- Counting ---- */

struct whereabouts { /* of a change, as sets of running Regions */
    bool kept;       /* by one of them, or until its table was deleted */
    bool served;     /* likewise, and not only by replicas that are keyless or forced out */
    uint64_t maybe;
    uint64_t passed;  /* their streams will get no further record of it; these may be down */
    uint64_t skipped; /* they have got it without a record; these may be down */
};

static struct whereabouts locate(const struct change_tally *tally, const struct change_entry *entry,
                                 uint64_t down)
{
    const struct op_write *write = &entry->write;
    const struct version version = write->version;
    uint32_t replicas = replicas_of(tally, write->family);
    struct whereabouts found = {.kept = entry->deleted,
                                .served = entry->deleted && !entry->forced_out};
    for (uint32_t i = 0; i < CHANGE_REGIONS_MAX; i++) {
        const struct change_holding *holding = tally->holdings[i];
        if (holding == NULL)
            continue;
        const struct change_partition *has = &holding->partitions[entry->partition];
        bool is_replica = replicas >> i & 1, seen = entry->seen >> i & 1;
        bool covered = covers(holding, entry);
        found.skipped |= (uint64_t)(covered && !has->unsure && !seen) << i;
        found.passed |= (uint64_t)seen << i;
        if (down >> i & 1)
            continue;
        /* A trigger may be ahead of both the holding and the records that were noted. */
        bool fresh = entry->handlers >> i & 1 && entry->at_ns > holding->asked_ns;
        /* A strong replica may yet apply it, and a vector drops its oldest epochs. */
        bool open = has->unsure || write->strong_log != 0 || holding->strong_log != 0 ||
                    vv_knows(&has->vector, version.origin, version.seq);
        bool keeps =
            covered || (!entry->deleted && (seen || fresh) && (is_replica || replicas == 0));
        found.kept |= keeps;
        found.served |= keeps && !holding->keyless && !is_forced_out(tally, holding);
        found.maybe |= (uint64_t)(is_replica && open) << i;
        found.passed |= (uint64_t)(holding->family == 0) << i;
    }
    return found;
}

/* Whether the writer's own stream may still be read. */
static bool has_writer(const struct change_tally *tally, uint32_t partition, uint16_t origin,
                       uint64_t seq, uint64_t down)
{
    for (uint32_t i = 0; i < CHANGE_REGIONS_MAX; i++)
        if (tally->holdings[i] != NULL && !(down >> i & 1) &&
            is_own(&tally->holdings[i]->partitions[partition], origin, seq))
            return true;
    return false;
}

static bool has_unread(const struct change_tally *tally, const struct change_holding *holding,
                       uint64_t down)
{
    for (uint32_t i = 0; i < TABLE_PARTITIONS_MAX; i++) {
        const struct vv *vector = &holding->partitions[i].vector;
        for (uint32_t j = 0; j < vector->count; j++)
            if (!vv_knows(&tally->read[i], vector->at[j].origin, vector->at[j].seq) &&
                !has_writer(tally, i, vector->at[j].origin, vector->at[j].seq, down))
                return true;
    }
    return false;
}

static void count_handled(const struct change_entry *entry, struct whereabouts found,
                          struct change_counts *counts)
{
    bool several = __builtin_popcount(entry->handlers) > 1;
    counts->handled++;
    counts->twice += several || entry->repeated;
    counts->twice_expired += several && entry->write.expired_hlc != 0;
    counts->twice_regions |= several && entry->write.expired_hlc == 0 ? entry->handlers : 0;
    counts->repeated += entry->repeated;
    counts->lost += !found.kept;
    counts->lost_regions |= !found.kept ? entry->handlers : 0;
}

static void count_broken(const struct change_entry *entry, struct whereabouts found,
                         struct change_counts *counts)
{
    uint32_t surely = (uint32_t)__builtin_popcount(entry->handlers) + entry->repeated;
    counts->perhaps_twice += surely < 2 && surely + entry->broken_calls >= 2;
    counts->perhaps_handled += surely == 0 && found.kept;
    counts->perhaps_lost += surely == 0 && !found.kept;
}

static bool is_due(const struct change_entry *entry)
{
    return entry->taken || (entry->due && !entry->early);
}

/* Returns the Regions whose triggers may yet deliver the change. */
static uint64_t readers_of(const struct change_entry *entry, struct whereabouts found,
                           struct change_question question)
{
    return question.mapped & ~found.skipped & ~(entry->discarders & question.discarding);
}

struct change_counts change_count(const struct change_tally *tally, struct change_question question)
{
    struct change_counts counts = {0};
    uint64_t family = 0;
    for (uint32_t i = 0; i < CHANGE_REGIONS_MAX; i++) {
        const struct change_holding *holding = tally->holdings[i];
        if (holding == NULL || holding->family == 0 || question.down >> i & 1)
            continue;
        counts.unread |= has_unread(tally, holding, question.down);
        counts.mixed |= family != 0 && family != holding->family;
        family = holding->family;
    }
    for (const struct change_entry *entry = tally->entries; entry != NULL; entry = entry->hh.next) {
        bool recent = entry->at_ns >= question.since_ns;
        counts.has_earlier |= !recent;
        if (entry->handlers != 0 ? !recent : !is_due(entry))
            continue;
        const struct whereabouts found = locate(tally, entry, question.down);
        uint64_t readers = readers_of(entry, found, question);
        counts.unsure |= recent && !found.kept && found.maybe != 0;
        counts.has_past |= recent && entry->early;
        counts.stranded += recent && found.kept && !found.served &&
                           (entry->handlers != 0 || entry->broken_calls > 0);
        if (recent && entry->broken_calls > 0)
            count_broken(entry, found, &counts);
        if (entry->handlers != 0)
            count_handled(entry, found, &counts);
        else if (readers == 0 ||
                 ((readers & ~found.passed) == 0 && entry->at_ns < question.caught_up_ns))
            counts.never += recent && found.kept;
        else
            counts.waiting += found.kept || (readers & question.down) != 0;
    }
    return counts;
}

/* ---- Listing ---- */

static int log_order(const void *a, const void *b)
{
    const struct change_fate *x = a, *y = b;
    if (x->partition != y->partition)
        return numbers_order(x->partition, y->partition);
    if (x->write.version.origin != y->write.version.origin)
        return numbers_order(x->write.version.origin, y->write.version.origin);
    return numbers_order(x->write.version.seq, y->write.version.seq);
}

/* A strong table's versions have the order of its log. */
static int item_order(const void *a, const void *b)
{
    const struct change_fate *x = a, *y = b;
    if (x->item != y->item)
        return numbers_order(x->item, y->item);
    if (x->write.strong_log != y->write.strong_log)
        return numbers_order(x->write.strong_log, y->write.strong_log);
    return x->write.strong_log != 0 ? numbers_order(x->write.version.seq, y->write.version.seq)
                                    : version_compare(x->write.version, y->write.version);
}

/* Dates each change that no other stream has by the next one of its log. A write that loses a
 * conflict makes no record where it arrives, but a log arrives in order. */
static void date_losers(struct change_fate *fates, uint32_t count)
{
    qsort(fates, count, sizeof(*fates), log_order);
    for (uint32_t i = count; i-- > 1;) {
        struct change_fate *fate = &fates[i - 1];
        const struct version own = fate->write.version, next = fates[i].write.version;
        if (fate->arrived_ns == 0 && fate->partition == fates[i].partition &&
            own.origin == next.origin && version_epoch(own.seq) == version_epoch(next.seq))
            fate->arrived_ns = fates[i].arrived_ns;
    }
}

struct change_fate *change_list_new(const struct change_tally *tally,
                                    struct change_question question, uint32_t *ret_count)
{
    struct change_fate *fates = xcalloc(HASH_COUNT(tally->entries) + 1, sizeof(*fates));
    uint32_t count = 0;
    for (const struct change_entry *entry = tally->entries; entry != NULL; entry = entry->hh.next) {
        if (entry->early && !entry->taken)
            continue;
        const struct whereabouts found = locate(tally, entry, question.down);
        const bool kept = found.kept || (readers_of(entry, found, question) & question.down) != 0;
        fates[count++] =
            (struct change_fate){.item = entry->item,
                                 .made_ns = entry->made_ns != 0 ? entry->made_ns : entry->at_ns,
                                 .arrived_ns = entry->arrived_ns,
                                 .failed_ns = entry->failed_ns,
                                 .handled_ns = entry->failed_ns != 0 ? entry->handled_ns : 0,
                                 .write = entry->write,
                                 .partition = entry->partition,
                                 .takers = entry->takers,
                                 .handlers = entry->handlers,
                                 .as_new = entry->as_new,
                                 .removal = entry->removal,
                                 .discarded = entry->discarders != 0,
                                 .never = entry->handlers == 0 && is_due(entry) && kept};
    }
    date_losers(fates, count);
    qsort(fates, count, sizeof(*fates), item_order);
    *ret_count = count;
    return fates;
}
