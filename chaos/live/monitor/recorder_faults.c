/* SPDX-License-Identifier: Apache-2.0 */
#include "chaos/live/monitor/recorder_faults.h"

#include <inttypes.h>

#include "chaos/aws/kms/kms.h"
#include "chaos/base/text/text.h"
#include "chaos/base/text/text_output.h"
#include "chaos/live/stack/stacks.h"
#include "conflict/base/alloc.h"
#include "conflict/base/hash.h"

enum { EVIDENCE_MAX = 1000 };

_Static_assert(SCENARIO_VERB_COUNT <= 64, "a set of verbs is one word");

static uint64_t verb_if(bool holds, enum scenario_verb verb)
{
    return (uint64_t)holds << verb;
}

static void free_texts(struct outcome_fault *fault)
{
    free((char *)fault->id);
    free((char *)fault->scope);
    free((char *)fault->evidence);
}

/* Far fewer faults than SCENARIO_FAULTS_MAX can hold at once, so one has always ended. */
static void make_room(struct recorder_faults *faults)
{
    struct outcome *record = faults->record;
    struct outcome_fault *first = NULL, *end = record->faults + record->fault_count;
    for (struct outcome_fault *fault = record->faults; fault < end; fault++)
        if (fault->to_ns != 0 && (first == NULL || fault->to_ns < first->to_ns))
            first = fault;
    check(first != NULL);
    faults->forgotten_ns = first->to_ns;
    free_texts(first);
    memmove(first, first + 1, (size_t)(end - first - 1) * sizeof(*first));
    record->fault_count--;
}

static const char *cause_of(const struct cluster_event *event)
{
    return event->command != NULL ? event->command : event->text;
}

/* Takes the id. */
static void add(struct recorder_faults *faults, struct outcome_fault fault)
{
    struct outcome *record = faults->record;
    if (record->fault_count == SCENARIO_FAULTS_MAX)
        make_room(faults);
    fault.scope = fault.scope == NULL ? NULL : xstrdup(fault.scope);
    fault.evidence = xstrdup(fault.evidence);
    fault.effective = true;
    record->faults[record->fault_count++] = fault;
}

static void begin(struct recorder_faults *faults, const struct cluster_event *event,
                  struct outcome_fault fault)
{
    fault.id = text_new("f%" PRIu64, ++faults->begun_count);
    fault.evidence = cause_of(event);
    add(faults, fault);
}

/* A fault that is set anew stays one fault, and its evidence tells the changes. */
static void amend(struct outcome_fault *fault, const struct cluster_event *event, uint64_t setting)
{
    static const char more[] = "; more changes followed";
    char *old = (char *)fault->evidence;
    fault->amended |= setting != fault->setting;
    if (setting == fault->setting || strstr(old, more) != NULL)
        return;
    fault->setting = setting;
    fault->evidence =
        strlen(old) + strlen(cause_of(event)) > EVIDENCE_MAX
            ? text_new("%s%s", old, more)
            : text_new("%s; after %s: %s", old, text_duration(event->at_ns - fault->from_ns).text,
                       cause_of(event));
    free(old);
}

/* Of a link's fault, if `link` is not NULL. */
static uint64_t setting_of(const struct region_process *region, const struct cluster_link *link,
                           enum scenario_verb verb)
{
    enum setting setting = setting_of_verb(verb);
    if (link != NULL)
        return verb == VERB_LINK_DELAY ? link_delay_ms(link) : 0;
    if (setting < SETTING_COUNT)
        return (uint64_t)region->settings[setting].ms << 32 |
               (uint64_t)(region->settings[setting].percent * 1e6);
    return verb == VERB_CLOCK_OFFSET ? (uint64_t)region->clock.offset_ms
           : verb == VERB_CLOCK_RATE ? (uint64_t)region->clock.rate_ppm
                                     : 0;
}

/* Other targets are borrowed, so this one lies in the block of the id. */
void recorder_faults_begin(struct recorder_faults *faults, struct outcome_fault fault)
{
    size_t id_len = strlen(fault.id);
    char *block = text_new("%s %s", fault.id, fault.target);
    block[id_len] = 0;
    fault.id = block;
    fault.target = block + id_len + 1;
    add(faults, fault);
}

char *recorder_faults_copy_evidence(const struct cluster *cluster,
                                    const struct outcome_fault *fault)
{
    if (fault->to_ns != 0 || !scenario_verb_has(fault->verb, VERB_STOPS_PART))
        return fault->evidence == NULL ? NULL : xstrdup(fault->evidence);
    struct buf effects cleanup(buf_deinit) = {0};
    for (uint32_t part = 0; part < ZONE_PART_COUNT; part++)
        if (strcmp(fault->scope, zone_part_name(part)) == 0)
            cluster_print_stop_effects(cluster, fault->regions, part, &effects);
    return xstrdup(buf_text(&effects));
}

static void end_fault(const struct recorder_faults *faults, struct outcome_fault *fault,
                      uint64_t at_ns)
{
    char *evidence = recorder_faults_copy_evidence(faults->cluster, fault);
    free((char *)fault->evidence);
    fault->evidence = evidence;
    fault->to_ns = at_ns;
}

void recorder_faults_end(struct recorder_faults *faults, const char *id, bool refused, bool missed)
{
    for (uint32_t i = 0; i < faults->record->fault_count; i++) {
        struct outcome_fault *fault = &faults->record->faults[i];
        if (strcmp(fault->id, id) == 0) {
            end_fault(faults, fault, faults->cluster->loop->mono_ns);
            fault->refused = refused;
            fault->effective =
                !missed || !(scenario_verb_info(fault->verb)->required & PARAM_BIT(TABLE));
        }
    }
}

/* Makes `verbs` the faults without a scope that hold at like.target. Targets are compared by their
 * addresses. */
static void keep_to(struct recorder_faults *faults, const struct cluster_event *event,
                    struct outcome_fault like, uint64_t verbs, const struct cluster_link *link)
{
    const struct region_process *region = &faults->cluster->regions[__builtin_ctzll(like.regions)];
    struct outcome *record = faults->record;
    for (uint32_t i = 0; i < record->fault_count; i++) {
        struct outcome_fault *fault = &record->faults[i];
        if (fault->to_ns != 0 || fault->target != like.target || fault->scope != NULL ||
            fault->verb == VERB_KMS_DISABLE)
            continue;
        if (fault->verb == VERB_PROCESS_KILL && verbs >> VERB_DISK_WIPE & 1 &&
            strcmp(fault->evidence, cause_of(event)) == 0)
            fault->verb = VERB_DISK_WIPE; /* the kill was the first step of the wipe */
        if (!(verbs >> fault->verb & 1))
            fault->to_ns = event->at_ns;
        else if (event->command != NULL)
            amend(fault, event, setting_of(region, link, fault->verb));
        verbs &= ~verb_if(true, fault->verb);
    }
    for (; verbs != 0; verbs &= verbs - 1) {
        like.verb = (uint8_t)__builtin_ctzll(verbs);
        like.setting = setting_of(region, link, like.verb);
        begin(faults, event, like);
    }
}

static bool is_like(const struct outcome_fault *fault, const struct outcome_fault *like)
{
    return fault->to_ns == 0 && fault->target == like->target && fault->verb == like->verb &&
           strcmp(fault->scope, like->scope) == 0;
}

/* The same for the Region's API faults and stopped parts. They always have a scope, which may be
 * empty. */
static void keep_to_scoped(struct recorder_faults *faults, const struct cluster_event *event,
                           struct outcome_fault like, const struct region_process *region)
{
    const struct api_fault_list *list = &region->api.faults;
    struct outcome *record = faults->record;
    struct outcome_fault held[FAULTS_STANDING_MAX + ZONE_PART_COUNT];
    uint32_t count = 0;
    struct arena arena cleanup(arena_deinit) = {0};
    for (uint32_t i = 0; i < list->count; i++) {
        struct buf scope cleanup(buf_deinit) = {0};
        api_fault_print_scope(list->at[i].table, &list->at[i].aim, list->at[i].operations, &scope);
        like.verb = api_error_throttles(list->at[i].error) ? VERB_API_THROTTLE : VERB_API_ERROR;
        like.scope = bytes_copy_text(&arena, buf_view(&scope));
        uint32_t at = 0;
        while (at < count && !is_like(&held[at], &like))
            at++;
        if (at == count)
            held[count++] = like;
        held[at].setting +=
            (uint64_t)list->at[i].error << 32 | (uint64_t)(list->at[i].percent * 1e6);
    }
    for (uint32_t part = 0; part < ZONE_PART_COUNT; part++) {
        like.verb = part < ZONE_COUNT ? VERB_ZONE_STOP : VERB_METADATA_STOP;
        like.scope = zone_part_name(part);
        if (region->stopped >> part & 1 &&
            !inject_holder(faults->inject, INJECT_ZONES, region, NULL))
            held[count++] = like;
    }
    for (uint32_t i = 0; i < count; i++) {
        uint32_t at = 0;
        while (at < record->fault_count && !is_like(&record->faults[at], &held[i]))
            at++;
        if (at == record->fault_count)
            begin(faults, event, held[i]);
        else if (event->command != NULL)
            amend(&record->faults[at], event, held[i].setting);
    }
    for (uint32_t j = 0; j < record->fault_count; j++) {
        struct outcome_fault *fault = &record->faults[j];
        bool stays = fault->to_ns != 0 || fault->target != like.target || fault->scope == NULL;
        for (uint32_t i = 0; i < count && !stays; i++)
            stays = is_like(fault, &held[i]);
        if (!stays)
            end_fault(faults, fault, event->at_ns);
    }
}

static uint64_t verbs_of_region(const struct region_process *region)
{
    uint64_t settings = 0;
    for (enum setting i = 0; i < SETTING_COUNT; i++)
        settings |= verb_if(region->settings[i].ms > 0, setting_info(i)->verb);
    const struct stack *stack = stacks_find(region);
    if (stack != NULL) /* a Region that begins off is a standby, and has no fault */
        settings |=
            verb_if(stack->killed, VERB_SERVICE_KILL) |
            verb_if(stack->off &&
                        !(region->cluster->config->service.settings.off >> region->index & 1),
                    VERB_ROUTE_OFF);
    return verb_if(region->state == REGION_DEAD,
                   region->wiped ? VERB_DISK_WIPE : VERB_PROCESS_KILL) |
           verb_if(region->state == REGION_PAUSED, VERB_PROCESS_PAUSE) |
           verb_if(region->isolated, VERB_PARTITION) |
           verb_if(region->clock.offset_ms != 0, VERB_CLOCK_OFFSET) |
           verb_if(region->clock.rate_ppm != 0, VERB_CLOCK_RATE) | settings;
}

/* The verbs whose state a fault of `tidemark fault` explains. A paused Region that a fault has
 * killed stays paused until its process has ended. */
static uint64_t verbs_held(const struct inject *inject, const struct region_process *region)
{
    static const unsigned parts[SCENARIO_VERB_COUNT] = {[VERB_PROCESS_KILL] = INJECT_KILL,
                                                        [VERB_PROCESS_PAUSE] = INJECT_PROCESS,
                                                        [VERB_CLOCK_OFFSET] = INJECT_CLOCK,
                                                        [VERB_CLOCK_RATE] = INJECT_CLOCK};
    uint64_t verbs = 0;
    for (enum scenario_verb verb = 0; verb < SCENARIO_VERB_COUNT; verb++) {
        unsigned part = setting_of_verb(verb) < SETTING_COUNT ? INJECT_SETTINGS : parts[verb];
        verbs |= verb_if(part && inject_holder(inject, part, region, NULL), verb);
    }
    return verbs;
}

static uint64_t verbs_of_link(const struct cluster_link *link, uint64_t usual_delay_ms)
{
    static const enum scenario_verb nearest[TOXIC_TYPE_COUNT] = {
        [TOXIC_LATENCY] = VERB_LINK_DELAY,    [TOXIC_BANDWIDTH] = VERB_LINK_BANDWIDTH,
        [TOXIC_SLOW_CLOSE] = VERB_LINK_DELAY, [TOXIC_TIMEOUT] = VERB_LINK_BLACKHOLE,
        [TOXIC_RESET_PEER] = VERB_LINK_RESET, [TOXIC_SLICER] = VERB_LINK_JITTER,
        [TOXIC_LIMIT_DATA] = VERB_LINK_RESET, [TOXIC_HOLD] = VERB_LINK_BLACKHOLE};
    uint64_t verbs = verb_if(link->cut, VERB_LINK_CUT);
    for (int stream = TOXIC_UPSTREAM; stream <= TOXIC_DOWNSTREAM; stream++)
        list_each_of(const struct toxic, toxic, &link->proxy->toxics[stream]) {
            bool usual = toxic->type == TOXIC_LATENCY && stream == TOXIC_UPSTREAM &&
                         link_delay_ms(link) <= usual_delay_ms;
            verbs |= verb_if(toxic->type != TOXIC_NOOP && !usual, nearest[toxic->type]);
        }
    return verbs;
}

/* These commands leave no state to read, so their event is the fault. */
static void note_action(struct recorder_faults *faults, const struct cluster_event *event)
{
    static const char *const kinds[SCENARIO_VERB_COUNT] = {[VERB_ZONE_WIPE] = "zone_wipe",
                                                           [VERB_RANGE_SPLIT] = "split",
                                                           [VERB_STREAM_SPLIT] = "stream"};
    for (enum scenario_verb verb = 0; verb < SCENARIO_VERB_COUNT; verb++) {
        if (kinds[verb] == NULL || strcmp(kinds[verb], event->kind) != 0)
            continue;
        begin(faults, event,
              (struct outcome_fault){.verb = (uint8_t)verb,
                                     .target = event->region->name,
                                     .scope = event->scope,
                                     .regions = UINT64_C(1) << event->region->index,
                                     .from_ns = event->at_ns,
                                     .to_ns = event->at_ns});
    }
}

/* A Region has one such fault, however many of its keys are unusable. That a table has the key may
 * be learnt only after the key's change, so the fault is dated back, but not before another. */
static void keep_to_keys(struct recorder_faults *faults, const struct region_process *region,
                         uint64_t since_ns, uint64_t now_ns)
{
    struct buf keys cleanup(buf_deinit) = {0};
    struct kms_outage outage = kms_find_outage(region, &keys);
    const struct cluster_event event = {.at_ns = now_ns, .text = (char *)buf_text(&keys)};
    uint64_t setting = XXH3_64bits(event.text, strlen(event.text));
    uint64_t from_ns = outage.changed_ns > since_ns ? outage.changed_ns : since_ns;
    for (uint32_t i = 0; i < faults->record->fault_count; i++) {
        struct outcome_fault *fault = &faults->record->faults[i];
        if (fault->verb == VERB_KMS_DISABLE && fault->target == region->name && fault->to_ns == 0) {
            if (outage.key_id == NULL)
                fault->to_ns = now_ns;
            else
                amend(fault, &event, setting);
            return;
        }
        from_ns = fault->from_ns > from_ns ? fault->from_ns : from_ns;
    }
    if (outage.key_id == NULL)
        return;
    begin(faults, &event,
          (struct outcome_fault){.verb = VERB_KMS_DISABLE,
                                 .target = region->name,
                                 .regions = UINT64_C(1) << region->index,
                                 .from_ns = from_ns,
                                 .setting = setting});
}

void recorder_faults_update_keys(struct recorder_faults *faults, uint64_t since_ns, uint64_t now_ns)
{
    for (uint32_t i = 0; i < faults->cluster->region_count && i < SCENARIO_REGIONS_MAX; i++)
        keep_to_keys(faults, &faults->cluster->regions[i], since_ns, now_ns);
}

void recorder_faults_update(struct recorder_faults *faults, const struct cluster_event *event)
{
    const struct cluster *cluster = faults->cluster;
    note_action(faults, event);
    /* Clients notice a kill before the process is reaped. */
    bool killed =
        strcmp(event->kind, "down") == 0 && event->command != NULL && event->region->end_expected;
    struct outcome_fault like = {.from_ns = killed ? event->region->signalled_ns : event->at_ns};
    for (uint32_t i = 0; i < cluster->region_count; i++) {
        like.target = cluster->regions[i].name;
        like.regions = UINT64_C(1) << i;
        if (cluster->regions[i].state == REGION_STARTING)
            continue;
        keep_to(faults, event, like,
                verbs_of_region(&cluster->regions[i]) &
                    ~verbs_held(faults->inject, &cluster->regions[i]),
                NULL);
        keep_to_scoped(faults, event, like, &cluster->regions[i]);
    }
    for (uint32_t i = 0; i < cluster->link_count; i++) {
        const struct cluster_link *link = &cluster->links[i];
        like.target = link->proxy->name;
        like.regions = UINT64_C(1) << link->from->index | UINT64_C(1) << link->to->index;
        if (inject_holder(faults->inject, INJECT_LINK, link->from, link->to) == NULL)
            keep_to(faults, event, like, verbs_of_link(link, faults->usual_delay_ms[i]), link);
    }
    recorder_faults_update_keys(faults, event->at_ns, event->at_ns);
}

void recorder_faults_init(struct recorder_faults *faults, const struct cluster *cluster,
                          struct outcome *record)
{
    *faults = (struct recorder_faults){.cluster = cluster, .record = record};
    recorder_faults_add_links(faults);
}

void recorder_faults_add_links(struct recorder_faults *faults)
{
    const struct cluster *cluster = faults->cluster;
    for (; faults->link_count < cluster->link_count; faults->link_count++)
        faults->usual_delay_ms[faults->link_count] =
            link_delay_ms(&cluster->links[faults->link_count]);
}

void recorder_faults_deinit(struct recorder_faults *faults)
{
    while (faults->record->fault_count > 0)
        free_texts(&faults->record->faults[--faults->record->fault_count]);
}
