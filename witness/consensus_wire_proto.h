/* SPDX-License-Identifier: Apache-2.0 */
#ifndef WITNESS_CONSENSUS_WIRE_PROTO_H
#define WITNESS_CONSENSUS_WIRE_PROTO_H

/* What the encoder and the decoder of frames share: short forms of protoc-c's names, and
 * the layout of frames. */

#include "witness/consensus.pb-c.h"

#define PB(name) Tidemark__Consensus__V1__##name
#define PB_INIT(name) TIDEMARK__CONSENSUS__V1__##name##__INIT
#define PB_DESCRIPTOR(name) tidemark__consensus__v1__##name##__descriptor
#define PB_IS(name) TIDEMARK__CONSENSUS__V1__FRAME__BODY_##name

enum { CRC_LEN = 4 }; /* in front of each frame */
/* The numbers of one entry in an Append. */
enum { ENTRY_TERM, ENTRY_KIND, ENTRY_ORIGIN, ENTRY_INCARNATION, ENTRY_SEQ, ENTRY_NUMBERS };

#endif
