/* SPDX-License-Identifier: Apache-2.0 */
#ifndef AWS_DAX_CORE_DECIMAL_H
#define AWS_DAX_CORE_DECIMAL_H

/* DAX's two forms of a number. A value is an integer, a bignum, a decimal fraction or a float of
 * CBOR. A sort key is a sortable decimal, 0.DIGITS times ten to the power E:
 *
 *   header   c0 + E, or else fe (large) or 81 (small) and E + 2^31 in four bytes; 80 is zero
 *   groups   of 10 bits: three digits plus 12; at last the digits that count in the last, minus 1
 *
 * A negative number has the bits of both inverted. Zero bits fill the last byte. */

#include "chaos/aws/dax/core/wire.h"
#include "region/item/number.h"

/* A number that DynamoDB cannot hold is a problem, with AWS's text. */
struct number dax_take_number(struct dax_reader *from);
/* Takes all that is left. */
struct number dax_take_sortable(struct dax_reader *from);
void dax_put_number(struct buf *to, const struct number *number);
void dax_put_sortable(struct buf *to, const struct number *number);

#endif
