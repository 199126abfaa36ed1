/* SPDX-License-Identifier: Apache-2.0 */
#ifndef SERVICE_ALARM_CHECK_H
#define SERVICE_ALARM_CHECK_H

/* A health check of an alarm, without I/O. As Route 53 does, it applies the alarm's rule to the
 * metric's data, and ignores the state that CloudWatch shows. Time passes in steps. */

#include "chaos/scenario/hosted_zone.h"

struct alarm_check {
    const struct route_alarm *alarm;
    const struct route_metric *metric; /* NULL: the Region measures it, a period at a time */
    bool passing;
    struct alarm_samples {
        uint64_t count, above; /* the threshold */
        double sum, least, most;
    } steps[ROUTE_ALARM_STEPS_MAX]; /* the present one first */
};

void alarm_check_init(struct alarm_check *check, const struct route_alarm *alarm);
uint64_t alarm_check_step_ns(const struct alarm_check *check);
/* Takes a response of the Region's instance, for a metric of the load balancer. Status 0: there was
 * none. */
void alarm_check_note_response(struct alarm_check *check, int status, uint64_t ns);
/* Takes the statistic of the last period, for a metric of the Region. NAN: it has no data. */
void alarm_check_note_period(struct alarm_check *check, double value);
/* Ends the present step, and returns whether the check passes. */
bool alarm_check_step(struct alarm_check *check);

#endif
