/* SPDX-License-Identifier: Apache-2.0 */
#ifndef NET_RUNTIME_H
#define NET_RUNTIME_H

/* The settings that hold for a whole process, and that all our programs share. */

/* Makes OpenSSL ignore the machine's configuration, and makes an abort for want of memory say so.
 * Call it before any other use of OpenSSL. */
void runtime_init(void);

#endif
