/* SPDX-License-Identifier: Apache-2.0 */
/* See runtime.h. */

#include "net/runtime.h"

#include <errno.h>
#include <openssl/crypto.h>
#include <signal.h>
#include <string.h>
#include <sys/uio.h>
#include <unistd.h>

#include "conflict/base/check.h"

/* Names the lack of memory, and lets the signal end the process. Our own allocations, uthash, libuv
 * and LevelDB all abort then, and each leaves the errno of the allocation that failed. */
static void on_abort(int number)
{
    static char text[] = ": out of memory: give it more, or raise the limit of `ulimit -v`\n";
    const struct iovec parts[] = {
        {program_invocation_short_name, strlen(program_invocation_short_name)},
        {text, sizeof(text) - 1}};
    if (errno == ENOMEM)
        (void)!writev(STDERR_FILENO, parts, array_len(parts));
    raise(number);
}

void runtime_init(void)
{
    const struct sigaction action = {.sa_handler = on_abort, .sa_flags = SA_RESETHAND};
    check(sigaction(SIGABRT, &action, NULL) == 0);
    /* A configuration can take away algorithms that AWS's protocols need, as FIPS does with MD5. */
    check(OPENSSL_init_crypto(OPENSSL_INIT_NO_LOAD_CONFIG, NULL) == 1);
}
