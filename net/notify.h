/* SPDX-License-Identifier: Apache-2.0 */
#ifndef NET_NOTIFY_H
#define NET_NOTIFY_H

/* Tells systemd that a service of Type=notify is ready. The protocol of sd_notify(3) is one
 * datagram to the socket that a variable names. Sending it here keeps libsystemd out of the
 * programs, which must run on systems without it. */

#define NOTIFY_VARIABLE "NOTIFY_SOCKET"

/* Does nothing without the variable. A failure is ignored: the process serves all the same. */
void notify_ready(void);

#endif
