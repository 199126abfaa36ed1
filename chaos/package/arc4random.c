/* SPDX-License-Identifier: Apache-2.0 */
/* Debian's static Expat salts its hash tables with arc4random_buf, which is new in glibc 2.36. The
 * portable programs bring their own, so that they run with glibc 2.34. */

#include <errno.h>
#include <stdlib.h>
#include <sys/random.h>

void arc4random_buf(void *to, size_t len)
{
    for (size_t done = 0; done < len;) {
        ssize_t got = getrandom((char *)to + done, len - done, 0);
        if (got >= 0)
            done += (size_t)got;
        else if (errno != EINTR)
            abort();
    }
}
