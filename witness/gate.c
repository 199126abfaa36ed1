/* SPDX-License-Identifier: Apache-2.0 */
/* Messages on their way out. Each is encoded when it is sent, and waits for the end of the turn. It
 * waits longer while the member's term and vote are on their way to disk. Messages keep their
 * order. */

#include "witness/consensus_internal.h"

enum { GATE_BYTES_KEPT_MAX = 32 * 1024 };

struct consensus_message consensus_message_to(const struct consensus *c,
                                              enum consensus_message_kind kind, uint8_t to)
{
    return (struct consensus_message){.kind = kind,
                                      .place = c->config.place,
                                      .epoch = c->config.epoch,
                                      .source = c->config.self,
                                      .destination = to,
                                      .term = c->hard.term,
                                      .incarnation = c->hard.incarnation,
                                      .boot = c->hard.boot,
                                      .standing = c->hard.standing};
}

void consensus_send(struct consensus *c, const struct consensus_message *m)
{
    if (c->gated_count == GATED_MAX)
        return;
    buf_append_u8(&c->gated, m->destination);
    buf_append_prefixed(&c->gated, consensus_encode(m, &c->arena));
    c->gated_count++;
}

void consensus_gate_flush(struct consensus *c)
{
    if (c->hard_seq > c->persisted_seq && !planted(PLANT_VOTE_NOT_PERSISTED))
        return;
    /* The effects view a buffer that is kept, as nothing is sent before the next step. */
    struct bytes rest = buf_view(&c->gated);
    if (c->gated.cap > GATE_BYTES_KEPT_MAX)
        rest = bytes_copy(&c->arena, rest);
    while (rest.len > 0) {
        struct consensus_effect *out = consensus_emit(c, CONSENSUS_SEND);
        bool whole = bytes_take_u8(&rest, &out->peer) && bytes_take_prefixed(&rest, &out->bytes);
        check(whole);
    }
    consensus_gate_drop(c);
}

void consensus_gate_drop(struct consensus *c)
{
    if (c->gated.cap > GATE_BYTES_KEPT_MAX)
        buf_deinit(&c->gated);
    buf_reset(&c->gated);
    c->gated_count = 0;
}
