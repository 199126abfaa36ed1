/* SPDX-License-Identifier: Apache-2.0 */
#ifndef REGION_THROTTLE_H
#define REGION_THROTTLE_H

/* What throttling adds to an operation on items. Faults come with the operation into the core.
 * There core/admission.c refuses keys or pages, and leaves an event for each limit that was in the
 * way. The answer's exception, text and reasons follow from the events.
 *
 * A batch that succeeds may have events: its throttled keys are unprocessed. So may a Query or
 * Scan, whose page was cut short. */

#include "region/op/capacity.h"
#include "region/op/op.h"
#include "region/op/throttle_reason.h"

#define THROTTLE_NO_KEY UINT32_MAX

/* `tidemark tables load` gives a replica this tag while it writes the table's items. Replicated
 * writes then take no capacity there. */
#define THROTTLE_LOADING_TAG "tidemark:loading"

/* One limit refused one key or one page. A write may meet several: its table's and its indexes'.
 * All bytes are in the op's arena. */
struct throttle_event {
    enum throttle_reason reason;
    uint16_t region; /* that throttled: this one, or the home of a forwarded write */
    struct bytes table_name;
    struct bytes index_name; /* a global index; empty: the table */
    uint32_t key;            /* of op.keys; THROTTLE_NO_KEY for a Query, a Scan, or in a home */
    /* The partition key in that table or index, as key_hash_part gives it. Empty for a Scan, and
     * where an index throttles a write as a whole. */
    struct bytes partition;
    bool on_demand; /* the table's billing mode */
    bool injected;  /* by a fault of this Region */
    bool unlisted;  /* AWS gives no reason for a read of a hot key of an on-demand table */
};

enum { THROTTLE_KEY_TEXT_MAX = 512 };

/* Throttles a share of the keys and pages that it matches, whatever capacity there is. */
struct throttle_fault {
    uint16_t reasons;        /* bits of enum throttle_reason, all of one limit */
    struct bytes table_name; /* empty: all */
    struct bytes index_name; /* empty: all global ones */
    struct bytes key;        /* a partition key's value: text, number or base64; empty: all */
    double share;
    const char *id; /* its owner's name for it; may be NULL */
    bool hit;       /* set by the core */
};

struct throttle_charge {
    uint32_t key; /* of op.keys */
    struct capacity_charge charge;
};

struct op_throttle {
    struct throttle_event *events;
    uint32_t event_count, event_cap;
    struct throttle_fault *faults; /* the first that strikes a key decides */
    uint32_t fault_count, fault_cap;

    /* Half units that the buckets gave in advance, for each key or for the page. NULL: the buckets
     * were not asked. When the operation ends, the charges take their place. */
    uint64_t *reserved;
    bool itemised;                   /* the monitor wants the charges too */
    struct bytes page_key;           /* the page pays in the key range of this key */
    struct throttle_event page_end;  /* the event if the page ends at op.page_bytes_max */
    struct throttle_charge *charges; /* of the keys that were executed in this Region */
    uint32_t charge_count, charge_cap;
};

const char *throttle_reason_name(enum throttle_reason reason);
/* THROTTLE_REASON_COUNT: there is none of that name. */
enum throttle_reason throttle_reason_find(struct bytes name);

/* op->throttle, which is made if there is none. */
struct op_throttle *throttle_get(struct op *op);
/* Both copy the bytes and the id into the op's arena. */
void throttle_add_event(struct op *op, const struct throttle_event *event);
void throttle_add_fault(struct op *op, const struct throttle_fault *fault);

/* Gives `op` the exception and the text that AWS has for the event. `action`: op is an action of a
 * transaction, and some texts differ there. Always false. */
bool throttle_fail(struct op *op, const struct throttle_event *event, bool action);
/* AWS's usual text for one of the three errors of api_error_throttles. */
const char *throttle_text(enum api_error error);

#endif
