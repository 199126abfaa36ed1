/* SPDX-License-Identifier: Apache-2.0 */
/* See thread.h. A new thread inherits the signal mask of its maker. */

#include "region/process/thread.h"

#include <signal.h>

#include "conflict/base/check.h"

pthread_t thread_start(void *(*run)(void *context), void *context)
{
    pthread_t thread;
    sigset_t all, before;
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &before);
    check(pthread_create(&thread, NULL, run, context) == 0);
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    return thread;
}
