/* SPDX-License-Identifier: Apache-2.0 */
#ifndef HISTORY_GRADES_H
#define HISTORY_GRADES_H

/* The times and classes by which the journal grades a request, and the checkers judge it. */

/* A request that takes longer found the service unavailable, however it ends. */
#define RTO_HUNG_NS UINT64_C(1000000000)
/* A request up to here is fast, however fast requests were before. */
#define RTO_FAST_NS UINT64_C(250000000)
/* A client that pauses for longer after a failure has given up. */
#define RTO_BACKOFF_NS UINT64_C(30000000000)

enum rto_class { RTO_WRITE, RTO_READ_STRONG, RTO_READ_WEAK, RTO_CLASS_COUNT };

#endif
