/* SPDX-License-Identifier: Apache-2.0 */
#ifndef API_HARNESS_DOOR_WORD_H
#define API_HARNESS_DOOR_WORD_H

/* How a Region knows the requests of the front door. `tidemark` draws a random word and gives it to
 * each Region in its environment, because every user of the machine can read a command line. The
 * door sends the word, followed by one digit, in a header of each request. The digit is an
 * enum op_detail: it asks for a tail (tail.h). A second digit, if any, is an enum op_strike. */

#include <openssl/crypto.h>

#include "conflict/base/bytes.h"

#define DOOR_WORD_HEADER "x-tidemark-journal"
/* The request follows others in its client's pipeline, and must not pass them. */
#define DOOR_FOLLOWS_HEADER "x-tidemark-follows"
#define DOOR_WORD_VARIABLE "TIDEMARK_DOOR_WORD"
/* The descriptor on which small requests of the door come (net/mux/). -1: there is none. */
#define DOOR_SOCKET_VARIABLE "TIDEMARK_DOOR_SOCKET"
/* The address of a port that is only for the harness. Empty: it uses the clients' port. */
#define PRIVATE_ADDRESS_VARIABLE "TIDEMARK_PRIVATE_ADDRESS"

/* Marks the requests of `tidemark tables`. Home rules and reports neither judge nor count them. */
#define LOAD_HEADER "x-tidemark-load"
#define LOAD_SETUP "setup" /* its value during a user's set-up, which writes in any form */
/* Marks the requests of chaos/aws. The answer has it too where a fault has made the error. */
#define INJECTED_HEADER "x-tidemark-injected"
#define INJECTED_POLL "poll"     /* its value in a request with op.polls */
#define INJECTED_SPARED "spared" /* in DAX's question for a table's keys: no error strikes it */
/* In a read of DAX that the table pays for, despite LOAD_HEADER. */
#define INJECTED_CHARGED "charged"

enum { DOOR_WORD_LEN = 16, DOOR_WORD_ABSENT = -1 };

/* The digit behind the word in this value of the header, or DOOR_WORD_ABSENT. */
static inline int door_word_digit(struct bytes word, struct bytes value)
{
    if (word.len != DOOR_WORD_LEN || value.len <= DOOR_WORD_LEN || value.len > DOOR_WORD_LEN + 2 ||
        CRYPTO_memcmp(word.at, value.at, DOOR_WORD_LEN) != 0)
        return DOOR_WORD_ABSENT;
    int digit = value.at[DOOR_WORD_LEN] - '0';
    return digit >= 0 && digit <= 9 ? digit : DOOR_WORD_ABSENT;
}

/* The second digit of a value that has the word, or 0. */
static inline int door_word_strike(struct bytes value)
{
    return value.len > DOOR_WORD_LEN + 1 ? value.at[DOOR_WORD_LEN + 1] - '0' : 0;
}

#endif
