/* SPDX-License-Identifier: Apache-2.0 */
#ifndef SCENARIO_SANDBOX_SETTINGS_H
#define SCENARIO_SANDBOX_SETTINGS_H

/* What the options and the files say about the sandbox, in the same words. */

enum { SANDBOX_PORTS_MAX = 64 };

#define SANDBOX_HELP "Run your commands in a network in which AWS's host names lead to the cluster"
#define SANDBOX_PORT_HELP "Let the sandbox reach this port of 127.0.0.1; repeatable"
#define SANDBOX_PORTS_EXPECTED "expected up to %d ports, each from 1 to 65535"
#define SANDBOX_MISSING "only a sandbox has allowed ports: add --sandbox, or `sandbox: true`"

#endif
