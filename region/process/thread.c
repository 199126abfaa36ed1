/* SPDX-License-Identifier: Apache-2.0 */
/* See thread.h. A new thread inherits the signal mask of its maker. */

#include "region/process/thread.h"

#include <sched.h>
#include <signal.h>
#include <stdint.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "conflict/base/check.h"

enum { SCHEDULING_NOT_INHERITED = 1 }; /* SCHED_FLAG_RESET_ON_FORK */

/* The struct of sched_setattr(2). glibc has none before 2.41, and the kernel's header conflicts
 * with sched.h. */
struct scheduling_attributes {
    uint32_t size, policy;
    uint64_t flags;
    int32_t nice;
    uint32_t priority;
    uint64_t runtime_ns; /* the time slice; 0 before Linux 6.12 */
    uint64_t deadline_ns, period_ns;
};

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

void thread_ask_short_slices(void)
{
    struct scheduling_attributes attributes = {0};
    if (syscall(SYS_sched_getattr, 0, &attributes, sizeof(attributes), 0) != 0 ||
        attributes.policy != SCHED_OTHER || attributes.runtime_ns == 0)
        return;
    attributes.flags = SCHEDULING_NOT_INHERITED;
    attributes.runtime_ns /= 2;
    (void)syscall(SYS_sched_setattr, 0, &attributes, 0);
}
