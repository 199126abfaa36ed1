/* SPDX-License-Identifier: Apache-2.0 */
/* Messages on their way out. Each is encoded when it is sent, and waits for the end of the turn. It
 * waits longer while the member's term and vote are on their way to disk. Messages keep their
 * order. */

#include "witness/consensus_internal.h"

struct gated {
    struct list link; /* consensus.gated */
    uint8_t peer;
    size_t len;
    uint8_t frame[];
};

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
    struct bytes frame = consensus_encode(m, &c->arena);
    struct gated *gated = xmalloc(sizeof(*gated) + frame.len);
    *gated = (struct gated){.peer = m->destination, .len = frame.len};
    memcpy(gated->frame, frame.at, frame.len);
    list_append(&c->gated, &gated->link);
    c->gated_count++;
}

void consensus_gate_flush(struct consensus *c)
{
    if (c->hard_seq > c->persisted_seq && !planted(PLANT_VOTE_NOT_PERSISTED))
        return;
    list_each(link, spare, &c->gated)
    {
        const struct gated *gated = container_of(link, struct gated, link);
        struct consensus_effect *out = consensus_emit(c, CONSENSUS_SEND);
        out->peer = gated->peer;
        out->bytes = bytes_copy(&c->arena, bytes_make(gated->frame, gated->len));
    }
    consensus_gate_drop(c);
}

void consensus_gate_drop(struct consensus *c)
{
    for (struct list *link; (link = list_take(&c->gated));)
        free(container_of(link, struct gated, link));
    c->gated_count = 0;
}
