/* SPDX-License-Identifier: Apache-2.0 */
#ifndef REGION_THREAD_H
#define REGION_THREAD_H

/* Threads beside the loop's. */

#include <pthread.h>

/* Starts a thread that takes no signals, so that they all reach the loop's thread. */
pthread_t thread_start(void *(*run)(void *context), void *context);

#endif
