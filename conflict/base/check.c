/* SPDX-License-Identifier: Apache-2.0 */
/* The one way for a process to stop when it finds itself in a state that must not be: say where,
 * then abort, so that a core dump or a supervisor shows it. Recovery is a restart. */

#include "conflict/base/check.h"

#include <stdio.h>
#include <stdlib.h>

void check_failed(const char *expression, const char *file, int line)
{
    fprintf(stderr, "%s:%d: check failed: %s\n", file, line, expression);
    abort();
}

#ifdef __SANITIZE_ADDRESS__
/* In the preset asan, UBSan's checks of pointers trap. AddressSanitizer then prints the stack.
 * Its hook for the thread-local data of a loaded library misreads a block at some addresses, and
 * the search for leaks then crashes. */
const char *__asan_default_options(void);
const char *__asan_default_options(void)
{
    return "handle_sigill=1:handle_sigtrap=1:intercept_tls_get_addr=0";
}
#endif
