/* SPDX-License-Identifier: Apache-2.0 */
#ifndef JOURNAL_READER_H
#define JOURNAL_READER_H

/* Reads the binary journal, also while it is being written and from any thread. The reader holds
 * one block, and a note for each connection that a client has reset. */

#include "chaos/journal/row.h"

/* Visits all that the directory holds at the time of the call. A done row becomes untold if its
 * client reset the connection and sent no request after the answer. Damage is a gap that reaches to
 * the end of its file. False: the files can't be opened, and error says why. */
bool journal_read(const char *path, const struct journal_visitor *visitor, struct buf *error);

#endif
