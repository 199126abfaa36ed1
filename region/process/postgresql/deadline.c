/* SPDX-License-Identifier: Apache-2.0 */
/* See deadline.h. */

#include "region/process/postgresql/deadline.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <unistd.h>

#include "conflict/base/check.h"
#include "region/process/store/store_postgresql.h"

static struct timespec time_of(uint64_t ms)
{
    return (struct timespec){(time_t)(ms / 1000), (long)(ms % 1000) * 1000000};
}

uint64_t deadline_now_ms(void)
{
    struct timespec now;
    check(clock_gettime(CLOCK_BOOTTIME, &now) == 0);
    return (uint64_t)now.tv_sec * 1000 + (uint64_t)now.tv_nsec / 1000000;
}

void deadline_sleep_until(uint64_t at_ms)
{
    const struct timespec at = time_of(at_ms);
    while (clock_nanosleep(CLOCK_BOOTTIME, TIMER_ABSTIME, &at, NULL) == EINTR)
        continue;
}

static void on_signal(int number, siginfo_t *info, void *context)
{
    (void)number;
    (void)context;
    if (info->si_code == SI_TIMER) {
        const struct deadline *deadline = info->si_value.sival_ptr;
        ssize_t written = write(deadline->file, deadline->line, strlen(deadline->line));
        (void)written;
    }
    _exit(STORE_EXIT_RESTART);
}

void deadline_init(struct deadline *deadline, const struct log *log, const char *reason)
{
    deadline->file = log->file;
    snprintf(deadline->line, sizeof(deadline->line), "level=error region=%s msg=\"store: %s\"\n",
             log->region, reason);
    struct sigaction action = {.sa_sigaction = on_signal, .sa_flags = SA_SIGINFO};
    sigemptyset(&action.sa_mask);
    check(sigaction(SIGALRM, &action, NULL) == 0);
    sigset_t alarm;
    sigemptyset(&alarm);
    sigaddset(&alarm, SIGALRM);
    check(pthread_sigmask(SIG_UNBLOCK, &alarm, NULL) == 0); /* the parent may have blocked it */
    struct sigevent event = {
        .sigev_notify = SIGEV_THREAD_ID, .sigev_signo = SIGALRM, .sigev_value.sival_ptr = deadline};
    event._sigev_un._tid = gettid(); /* glibc 2.36 has no public name for this member */
    check(timer_create(CLOCK_BOOTTIME, &event, &deadline->timer) == 0);
}

void deadline_set(struct deadline *deadline, uint64_t at_ms)
{
    const struct itimerspec at = {.it_value = time_of(at_ms)};
    check(timer_settime(deadline->timer, TIMER_ABSTIME, &at, NULL) == 0);
}

void deadline_deinit(struct deadline *deadline)
{
    check(timer_delete(deadline->timer) == 0);
}
