/* SPDX-License-Identifier: Apache-2.0 */
/* From struct consensus_message to a frame. protobuf-c's structs view the message, and the frame
 * lies in the step's arena. */

#include "witness/consensus_wire.h"

#include "conflict/base/check.h"
#include "conflict/base/crc32c.h"
#include "witness/consensus_wire_proto.h"

enum { FIELD_LEN_MAX = 2 + VARINT_LEN_MAX }; /* a tag, and a number or a length */

static ProtobufCBinaryData binary(struct bytes from)
{
    return (ProtobufCBinaryData){.len = from.len, .data = (uint8_t *)from.at};
}

/* Of a message's fields, apart from the contents of bytes and of inner messages. */
static size_t fields_len_max(const ProtobufCMessageDescriptor *message)
{
    return (size_t)message->n_fields * FIELD_LEN_MAX;
}

/* protobuf-c takes longer to measure a frame than to write it. No body has more fields than an
 * Append. */
static size_t frame_len_max(const struct consensus_message *from)
{
    size_t len = fields_len_max(&PB_DESCRIPTOR(frame)) + CONSENSUS_GROUP_ID_LEN +
                 fields_len_max(&PB_DESCRIPTOR(append)) + from->bytes.len;
    for (uint32_t i = 0; i < from->entry_count; i++)
        len += FIELD_LEN_MAX + ENTRY_NUMBERS * VARINT_LEN_MAX + from->entries[i].payload.len;
    for (uint32_t i = 0; i < from->following_count; i++)
        len += FIELD_LEN_MAX + from->following[i].len;
    return len;
}

static struct bytes pack(const struct consensus_message *from, PB(Frame) * frame,
                         struct arena *arena)
{
    size_t len_max = frame_len_max(from);
    uint8_t *to = arena_alloc(arena, CRC_LEN + len_max);
    size_t len = tidemark__consensus__v1__frame__pack(frame, to + CRC_LEN);
    check(len <= len_max);
    uint32_t crc = crc32c(0, bytes_make(to + CRC_LEN, len));
    for (int i = 0; i < CRC_LEN; i++)
        to[i] = (uint8_t)(crc >> (24 - 8 * i));
    return bytes_make(to, CRC_LEN + len);
}

static struct bytes encode_append(const struct consensus_message *from, PB(Frame) * frame,
                                  struct arena *arena)
{
    PB(Append) to = PB_INIT(APPEND);
    to.n_payloads = from->entry_count;
    to.payloads = arena_array(arena, ProtobufCBinaryData, to.n_payloads);
    to.n_numbers = to.n_payloads * ENTRY_NUMBERS;
    to.numbers = arena_array(arena, uint64_t, to.n_numbers);
    for (uint32_t i = 0; i < from->entry_count; i++) {
        const struct consensus_entry *entry = &from->entries[i];
        uint64_t *numbers = &to.numbers[(size_t)i * ENTRY_NUMBERS];
        numbers[ENTRY_TERM] = entry->term;
        numbers[ENTRY_KIND] = entry->kind;
        numbers[ENTRY_ORIGIN] = entry->origin;
        numbers[ENTRY_INCARNATION] = entry->incarnation;
        numbers[ENTRY_SEQ] = entry->seq;
        to.payloads[i] = binary(entry->payload);
    }
    to.prev_index = from->prev_index;
    to.prev_term = from->prev_term;
    to.commit = from->commit;
    to.leader_durable = from->leader_durable;
    to.all_durable = from->all_durable;
    to.last_index = from->last_index;
    to.round = from->round;
    to.known_incarnation = from->known_incarnation;
    to.known_boot = from->known_boot;
    to.rejoin_index = from->rejoin_index;
    to.quiesce = from->quiesce;
    to.marks_only = from->marks_only;
    to.round_trip_us = from->round_trip_us;
    frame->body_case = PB_IS(APPEND);
    frame->append = &to;
    return pack(from, frame, arena);
}

static struct bytes encode_append_response(const struct consensus_message *from, PB(Frame) * frame,
                                           struct arena *arena)
{
    PB(AppendResponse) to = PB_INIT(APPEND_RESPONSE);
    to.ok = from->ok;
    to.durable = from->durable;
    to.received = from->received;
    to.conflict_index = from->conflict_index;
    to.conflict_term = from->conflict_term;
    to.round = from->round;
    to.full = from->full;
    to.quiesced = from->quiesced;
    frame->body_case = PB_IS(APPEND_RESPONSE);
    frame->append_response = &to;
    return pack(from, frame, arena);
}

static struct bytes encode_election(const struct consensus_message *from, PB(Frame) * frame,
                                    struct arena *arena)
{
    PB(PreVote) pre_vote = PB_INIT(PRE_VOTE);
    PB(PreVoteResponse) pre_vote_response = PB_INIT(PRE_VOTE_RESPONSE);
    PB(Vote) vote = PB_INIT(VOTE);
    PB(VoteResponse) vote_response = PB_INIT(VOTE_RESPONSE);
    PB(TimeoutNow) timeout_now = PB_INIT(TIMEOUT_NOW);
    PB(Wake) wake = PB_INIT(WAKE);
    if (from->kind == MESSAGE_PRE_VOTE) {
        frame->body_case = PB_IS(PRE_VOTE);
        frame->pre_vote = &pre_vote;
        pre_vote.next_term = from->next_term;
        pre_vote.last_index = from->last_index;
        pre_vote.last_term = from->last_term;
        pre_vote.leaderless_ns = from->leaderless_ns;
        pre_vote.asked_ns = from->asked_ns;
    } else if (from->kind == MESSAGE_PRE_VOTE_RESPONSE) {
        frame->body_case = PB_IS(PRE_VOTE_RESPONSE);
        frame->pre_vote_response = &pre_vote_response;
        pre_vote_response.next_term = from->next_term;
        pre_vote_response.granted = from->granted;
        pre_vote_response.asked_ns = from->asked_ns;
    } else if (from->kind == MESSAGE_VOTE) {
        frame->body_case = PB_IS(VOTE);
        frame->vote = &vote;
        vote.last_index = from->last_index;
        vote.last_term = from->last_term;
        vote.transfer = from->transfer;
    } else if (from->kind == MESSAGE_VOTE_RESPONSE) {
        frame->body_case = PB_IS(VOTE_RESPONSE);
        frame->vote_response = &vote_response;
        vote_response.granted = from->granted;
        vote_response.last_index = from->last_index;
        vote_response.last_term = from->last_term;
        vote_response.leaderless_ns = from->leaderless_ns;
    } else if (from->kind == MESSAGE_WAKE) {
        frame->body_case = PB_IS(WAKE);
        frame->wake = &wake;
    } else {
        check(from->kind == MESSAGE_TIMEOUT_NOW);
        frame->body_case = PB_IS(TIMEOUT_NOW);
        frame->timeout_now = &timeout_now;
    }
    return pack(from, frame, arena);
}

static struct bytes encode_request(const struct consensus_message *from, PB(Frame) * frame,
                                   struct arena *arena)
{
    PB(Propose) propose = PB_INIT(PROPOSE);
    PB(ProposeResponse) propose_response = PB_INIT(PROPOSE_RESPONSE);
    PB(ReadIndex) read_index = PB_INIT(READ_INDEX);
    PB(ReadIndexResponse) read_index_response = PB_INIT(READ_INDEX_RESPONSE);
    if (from->kind == MESSAGE_PROPOSE) {
        frame->body_case = PB_IS(PROPOSE);
        frame->propose = &propose;
        propose.seq = from->seq;
        propose.low = from->low;
        propose.applied = from->applied;
        propose.operation = binary(from->bytes);
        propose.n_following = from->following_count;
        propose.following = arena_array(arena, ProtobufCBinaryData, from->following_count);
        for (uint32_t i = 0; i < from->following_count; i++)
            propose.following[i] = binary(from->following[i]);
    } else if (from->kind == MESSAGE_PROPOSE_RESPONSE) {
        frame->body_case = PB_IS(PROPOSE_RESPONSE);
        frame->propose_response = &propose_response;
        propose_response.seq = from->seq;
        propose_response.outcome = (PB(ProposeResponse__Outcome))from->outcome;
        propose_response.index = from->index;
        propose_response.index_term = from->index_term;
        propose_response.for_incarnation = from->for_incarnation;
        propose_response.answer = binary(from->bytes);
    } else if (from->kind == MESSAGE_READ_INDEX) {
        frame->body_case = PB_IS(READ_INDEX);
        frame->read_index = &read_index;
        read_index.nonce = from->nonce;
    } else {
        check(from->kind == MESSAGE_READ_INDEX_RESPONSE);
        frame->body_case = PB_IS(READ_INDEX_RESPONSE);
        frame->read_index_response = &read_index_response;
        read_index_response.nonce = from->nonce;
        read_index_response.index = from->index;
        read_index_response.refused = from->refused;
        read_index_response.for_incarnation = from->for_incarnation;
    }
    return pack(from, frame, arena);
}

static struct bytes encode_snapshot(const struct consensus_message *from, PB(Frame) * frame,
                                    struct arena *arena)
{
    PB(Snapshot) snapshot = PB_INIT(SNAPSHOT);
    PB(SnapshotResponse) snapshot_response = PB_INIT(SNAPSHOT_RESPONSE);
    if (from->kind == MESSAGE_SNAPSHOT) {
        frame->body_case = PB_IS(SNAPSHOT);
        frame->snapshot = &snapshot;
        snapshot.index = from->index;
        snapshot.index_term = from->index_term;
        snapshot.offset = from->offset;
        snapshot.piece = binary(from->bytes);
        snapshot.last = from->last;
        snapshot.transfer_id = from->transfer_id;
    } else {
        check(from->kind == MESSAGE_SNAPSHOT_RESPONSE);
        frame->body_case = PB_IS(SNAPSHOT_RESPONSE);
        frame->snapshot_response = &snapshot_response;
        snapshot_response.index = from->index;
        snapshot_response.next_offset = from->offset;
        snapshot_response.installed = from->installed;
        snapshot_response.gap = from->gap;
        snapshot_response.transfer_id = from->transfer_id;
    }
    return pack(from, frame, arena);
}

struct bytes consensus_encode(const struct consensus_message *from, struct arena *arena)
{
    PB(Frame) frame = PB_INIT(FRAME);
    frame.group_id = binary(bytes_make(from->place.group_id, CONSENSUS_GROUP_ID_LEN));
    frame.partition = from->place.partition;
    frame.epoch = from->epoch;
    frame.source = from->source;
    frame.destination = from->destination;
    frame.term = from->term;
    frame.incarnation = from->incarnation;
    frame.boot = from->boot;
    frame.standing = from->standing;
    switch (from->kind) {
    case MESSAGE_PRE_VOTE:
    case MESSAGE_PRE_VOTE_RESPONSE:
    case MESSAGE_VOTE:
    case MESSAGE_VOTE_RESPONSE:
    case MESSAGE_TIMEOUT_NOW:
    case MESSAGE_WAKE:
        return encode_election(from, &frame, arena);
    case MESSAGE_APPEND:
        return encode_append(from, &frame, arena);
    case MESSAGE_APPEND_RESPONSE:
        return encode_append_response(from, &frame, arena);
    case MESSAGE_PROPOSE:
    case MESSAGE_PROPOSE_RESPONSE:
    case MESSAGE_READ_INDEX:
    case MESSAGE_READ_INDEX_RESPONSE:
        return encode_request(from, &frame, arena);
    case MESSAGE_SNAPSHOT:
    case MESSAGE_SNAPSHOT_RESPONSE:
        return encode_snapshot(from, &frame, arena);
    }
    check_unreachable();
}
