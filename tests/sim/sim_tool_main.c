/* SPDX-License-Identifier: Apache-2.0 */
/* `tidemark sim` alone, for the build that has the planted bugs. */

#include "chaos/cli/command_table.h"

int main(int argc, char **argv)
{
    return sim_command(argc, argv);
}
