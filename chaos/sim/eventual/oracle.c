/* SPDX-License-Identifier: Apache-2.0 */
/* Keeps every record in an arena, by key, by version and by writer. Keys are few and versions per
 * key some hundreds, so the checks at the end compare all with all. */

#include "chaos/sim/eventual/oracle.h"

#include <uthash.h>

#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "conflict/ledger.h"

enum { HELD_FOR_GOOD = 31 };

struct oracle_key {
    struct bytes key;
    uint64_t number;
    struct oracle_record *records;
    const struct oracle_record *last;            /* the greatest that is not lost; NULL: none */
    struct oracle_record *stored[HELD_FOR_GOOD]; /* by holder; NULL: nothing */
    bool removed;                                /* some disk has let go of its row */
    bool expired;                                /* Time to Live has deleted it at some time */
    UT_hash_handle hh;
};

/* What finds a record; compared as bytes, so it has no gaps. */
struct oracle_name {
    uint64_t key, hlc, seq, origin;
};

struct oracle_version {
    struct oracle_name name;
    struct oracle_record *record;
    UT_hash_handle hh;
};

struct oracle_writer {
    uint64_t writer;
    struct oracle_record *record;
    UT_hash_handle hh;
};

struct oracle {
    struct arena arena;
    struct oracle_key *keys;
    uint64_t key_count; /* ever */
    bool disks_lost;
    const struct oracle_record *exposed;
    struct oracle_version *versions;
    struct oracle_writer *writers;
};

struct oracle *oracle_new(void)
{
    return xcalloc(1, sizeof(struct oracle));
}

struct oracle *oracle_free(struct oracle *oracle)
{
    if (!oracle)
        return NULL;
    HASH_CLEAR(hh, oracle->keys);
    HASH_CLEAR(hh, oracle->versions);
    HASH_CLEAR(hh, oracle->writers);
    arena_deinit(&oracle->arena);
    free(oracle);
    return NULL;
}

static struct oracle_key *key_find(const struct oracle *oracle, struct bytes key)
{
    struct oracle_key *found;
    HASH_FIND(hh, oracle->keys, key.at, key.len, found);
    return found;
}

static struct oracle_name name_of(const struct oracle_key *key, struct version version)
{
    return (struct oracle_name){key->number, version.hlc, version.seq, version.origin};
}

static struct oracle_record *version_find(const struct oracle *oracle, const struct oracle_key *key,
                                          struct version version)
{
    if (!key)
        return NULL;
    struct oracle_name name = name_of(key, version);
    struct oracle_version *found;
    HASH_FIND(hh, oracle->versions, &name, sizeof(name), found);
    return found ? found->record : NULL;
}

static void raise_last(struct oracle_key *key, const struct oracle_record *record)
{
    if (!key->last || version_compare(record->record.version, key->last->record.version) > 0)
        key->last = record;
}

struct oracle_record *oracle_add(struct oracle *oracle, const struct record *record,
                                 uint64_t writer)
{
    struct oracle_key *key = key_find(oracle, record->key);
    if (!key) {
        key = arena_new(&oracle->arena, struct oracle_key);
        key->key = bytes_copy(&oracle->arena, record->key);
        key->number = ++oracle->key_count;
        HASH_ADD_KEYPTR(hh, oracle->keys, key->key.at, key->key.len, key);
    }
    struct oracle_record *known = version_find(oracle, key, record->version);
    if (known)
        return known;
    known = arena_new(&oracle->arena, struct oracle_record);
    known->record = *record;
    known->record.key = key->key;
    known->record.item = bytes_copy(&oracle->arena, record->item);
    known->writer = writer;
    known->next_of_key = key->records;
    key->records = known;
    known->of_key = key;
    raise_last(key, known);
    struct oracle_version *by_version = arena_new(&oracle->arena, struct oracle_version);
    by_version->name = name_of(key, record->version);
    by_version->record = known;
    HASH_ADD(hh, oracle->versions, name, sizeof(by_version->name), by_version);
    struct oracle_writer *by_writer;
    HASH_FIND(hh, oracle->writers, &writer, sizeof(writer), by_writer);
    if (writer && !by_writer) {
        by_writer = arena_new(&oracle->arena, struct oracle_writer);
        by_writer->writer = writer;
        by_writer->record = known;
        HASH_ADD(hh, oracle->writers, writer, sizeof(writer), by_writer);
    }
    return known;
}

static void hold(struct oracle_record *record, uint32_t holder)
{
    record->holders |= UINT32_C(1) << holder;
    if (record->lost)
        raise_last(record->of_key, record);
    record->lost = false;
}

/* A deletion needs no row if it agrees with another, or if it was collected. */
static bool ends_line(const struct oracle_record *record)
{
    const struct oracle_key *key = record->of_key;
    return !record->continued &&
           !(record_is_tombstone(&record->record) && (key->expired || key->removed));
}

static void store(struct oracle *oracle, struct oracle_record *record, uint32_t holder)
{
    struct oracle_record *before = record->of_key->stored[holder];
    record->of_key->expired |= record->record.kind == RECORD_TTL_DELETE;
    if (before && version_compare(record->record.version, before->record.version) <= 0)
        return;
    record->of_key->stored[holder] = record;
    if (!before)
        return;
    if (record->holders == 0 && !record->lost) {
        record->parent = before;
        before->continued = true;
    } else if (!oracle->exposed && ends_line(before) &&
               resolve_seen(&before->record, &record->record) &&
               (before->row_holders & (before->row_holders - 1)) == 0 /* one disk at most */) {
        oracle->exposed = before;
    }
}

const struct oracle_record *oracle_exposed(const struct oracle *oracle)
{
    return oracle->exposed;
}

void oracle_hold_row(struct oracle *oracle, struct bytes key, struct version loser, uint32_t holder)
{
    struct oracle_record *record = version_find(oracle, key_find(oracle, key), loser);
    if (record)
        record->row_holders |= UINT32_C(1) << holder;
}

const struct oracle_record *oracle_hold(struct oracle *oracle, const struct record *record,
                                        uint64_t writer, uint32_t holder)
{
    check(holder < HELD_FOR_GOOD);
    struct oracle_record *known = oracle_add(oracle, record, writer);
    store(oracle, known, holder);
    hold(known, holder);
    return known;
}

void oracle_settle(struct oracle *oracle, struct bytes key, uint32_t holder)
{
    struct oracle_key *found = key_find(oracle, key);
    struct oracle_record *last = NULL;
    if (!found)
        return;
    found->removed = true;
    found->stored[holder] = NULL;
    for (struct oracle_record *at = found->records; at; at = at->next_of_key)
        if (at->holders >> holder & 1 &&
            (!last || version_compare(at->record.version, last->record.version) > 0))
            last = at;
    if (last && record_is_tombstone(&last->record))
        hold(last, HELD_FOR_GOOD);
}

uint32_t oracle_lose(struct oracle *oracle, uint32_t holder)
{
    uint32_t bit = UINT32_C(1) << holder, lost = 0;
    oracle->disks_lost = true;
    for (struct oracle_key *key = oracle->keys; key; key = key->hh.next) {
        key->last = key->stored[holder] = NULL;
        for (struct oracle_record *at = key->records; at; at = at->next_of_key) {
            bool last = at->holders == bit;
            at->holders &= ~bit;
            at->lost |= last;
            lost += last;
            if (!at->lost)
                raise_last(key, at);
        }
    }
    return lost;
}

uint32_t oracle_lost_count(const struct oracle *oracle)
{
    uint32_t count = 0;
    for (const struct oracle_version *at = oracle->versions; at; at = at->hh.next)
        count += at->record->lost;
    return count;
}

void oracle_forget(struct oracle *oracle, struct bytes key)
{
    struct oracle_key *found = key_find(oracle, key);
    if (found)
        HASH_DEL(oracle->keys, found); /* its memory is the arena's */
}

const struct oracle_record *oracle_find_writer(const struct oracle *oracle, uint64_t writer)
{
    struct oracle_writer *found;
    HASH_FIND(hh, oracle->writers, &writer, sizeof(writer), found);
    return found ? found->record : NULL;
}

bool oracle_has(const struct oracle *oracle, struct bytes key, struct version version)
{
    return version_find(oracle, key_find(oracle, key), version) != NULL;
}

const struct oracle_record *oracle_last(const struct oracle *oracle, struct bytes key)
{
    const struct oracle_key *found = key_find(oracle, key);
    return found ? found->last : NULL;
}

uint32_t oracle_live_count(const struct oracle *oracle)
{
    uint32_t count = 0;
    for (const struct oracle_key *key = oracle->keys; key; key = key->hh.next)
        count += key->last && !record_is_tombstone(&key->last->record);
    return count;
}

static bool concurrent(const struct record *a, const struct record *b)
{
    return !resolve_seen(a, b) && !resolve_seen(b, a);
}

static bool same_content(const struct record *a, const struct record *b)
{
    return a->kind == b->kind && bytes_equal(a->item, b->item);
}

const char *oracle_ledger(struct oracle *oracle, struct bytes key, const struct record *winner,
                          const struct record *loser)
{
    const struct oracle_key *found = key_find(oracle, key);
    struct oracle_record *known_winner = version_find(oracle, found, winner->version);
    struct oracle_record *known_loser = version_find(oracle, found, loser->version);
    if (!known_winner || !known_loser)
        return "a version that nobody wrote";
    if (!same_content(&known_winner->record, winner) || !same_content(&known_loser->record, loser))
        return "an image that is not the version's";
    if (version_compare(winner->version, loser->version) <= 0)
        return "the overwritten write is the later version";
    if (resolve_seen(&known_loser->record, &known_winner->record))
        return "the winner's writer had seen the other write: there was no conflict";
    known_loser->ledgered = known_loser->named = known_winner->named = true;
    return NULL;
}

/* A Region that has heard first of a deletion that agrees with this one names no other winner. */
static bool lost_to_greater(const struct oracle_key *key, const struct oracle_record *record)
{
    bool lost = false;
    for (const struct oracle_record *at = key->records; at; at = at->next_of_key) {
        if (version_compare(at->record.version, record->record.version) <= 0 ||
            !concurrent(&at->record, &record->record))
            continue;
        if (resolve_agree(&at->record, &record->record))
            return false;
        lost = true;
    }
    return lost;
}

/* Whether a deletion that agrees with this one took its place, and is itself accounted for. Two
 * deletions by clients do not agree, but one by TTL may stand between them. */
static bool accounted_by_agreement(const struct oracle_key *key, const struct oracle_record *record)
{
    for (const struct oracle_record *at = key->records; at; at = at->next_of_key) {
        if (at != record && resolve_agree(&at->record, &record->record) &&
            (at->ledgered || at == key->last || resolve_seen(&at->record, &key->last->record) ||
             (version_compare(at->record.version, record->record.version) > 0 &&
              accounted_by_agreement(key, at))))
            return true;
    }
    return false;
}

static bool accounted_by_successor(const struct oracle_key *key, const struct oracle_record *record)
{
    for (const struct oracle_record *at = key->records; at; at = at->next_of_key) {
        if ((at == record || resolve_seen(&record->record, &at->record)) &&
            (at->ledgered || accounted_by_agreement(key, at)))
            return true;
    }
    return false;
}

const struct oracle_record *oracle_unaccounted(const struct oracle *oracle, bool exact)
{
    for (const struct oracle_key *key = oracle->keys; key; key = key->hh.next) {
        const struct oracle_record *last = key->last;
        for (const struct oracle_record *at = key->records; at; at = at->next_of_key) {
            /* A deletion that was everywhere is no lost write for who writes after it; with the
             * last disk that remembered it the writers forget that they had seen it. */
            bool settled = at->holders >> HELD_FOR_GOOD & 1;
            if (at->lost || (settled && oracle->disks_lost))
                continue;
            if (exact ? lost_to_greater(key, at) && !at->ledgered
                      : at != last && !resolve_seen(&at->record, &last->record) &&
                            !accounted_by_successor(key, at))
                return at;
        }
    }
    return NULL;
}

const struct oracle_record *oracle_line_unnamed(const struct oracle *oracle)
{
    for (const struct oracle_key *key = oracle->keys; key; key = key->hh.next)
        for (const struct oracle_record *at = key->records; at; at = at->next_of_key)
            if (!at->lost && !at->ledgered && at != key->last && ends_line(at))
                return at;
    return NULL;
}

/* The writes are sorted, the greatest first. The true line is not known behind a write on a row
 * that was removed, nor behind a deletion that may have agreed with another. */
static const struct oracle_record *first_misjudged(const struct oracle_key *key,
                                                   const struct ledger_named *writes, size_t count)
{
    const struct oracle_record *step = key->last;
    for (size_t i = 0; i < count; i++) {
        const struct oracle_record *write = (const struct oracle_record *)writes[i].record;
        for (; step && version_compare(step->record.version, write->record.version) > 0;
             step = step->parent)
            if ((key->removed && !step->parent) ||
                (key->expired && record_is_tombstone(&step->record)))
                return NULL;
        if ((write->ledgered || write->overtaken) && *writes[i].ret_missing != (step != write))
            return write;
    }
    return NULL;
}

bool oracle_overtaken(struct oracle *oracle, struct bytes key, struct version by,
                      struct version write)
{
    const struct oracle_key *found = key_find(oracle, key);
    struct oracle_record *later = version_find(oracle, found, by),
                         *earlier = version_find(oracle, found, write);
    if (!later || !earlier || !resolve_seen(&earlier->record, &later->record))
        return false;
    earlier->overtaken = earlier->named = later->named = true;
    return true;
}

const struct oracle_record *oracle_misjudged(const struct oracle *oracle)
{
    size_t cap = HASH_COUNT(oracle->versions);
    struct ledger_named *writes = xcalloc(cap, sizeof(*writes));
    bool *missing = xcalloc(cap, sizeof(*missing));
    const struct oracle_record *wrong = NULL;
    for (const struct oracle_key *key = oracle->keys; key && !wrong; key = key->hh.next) {
        size_t count = 0;
        if (!key->last)
            continue;
        for (const struct oracle_record *at = key->records; at; at = at->next_of_key) {
            writes[count] = (struct ledger_named){&at->record, &missing[count]};
            count += at->named;
        }
        ledger_find_missing(writes, count, &key->last->record);
        wrong = first_misjudged(key, writes, count);
    }
    free(writes);
    free(missing);
    return wrong;
}
