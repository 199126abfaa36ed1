/* SPDX-License-Identifier: Apache-2.0 */
/* Starts the program `tidemark`. cli/command_table.c lists its commands. */

#include <jansson.h>

#include "chaos/base/os/init.h"
#include "chaos/cli/command_table.h"
#include "conflict/base/alloc.h"
#include "conflict/base/plant.h"
#include "net/runtime.h"

int main(int argc, char **argv)
{
    runtime_init();
    json_set_alloc_funcs(xmalloc, free); /* else a lack of memory would pass for bad input */
    init_fork();
    terminal_begin();
    argp_program_version = "tidemark " TIDEMARK_VERSION;
#ifdef TIDEMARK_PLANTED /* sim has the option itself */
    if (argc > 1 && strcmp(argv[1], "sim") != 0 && !plant_take(&argc, argv))
        return terminal_refuse(REFUSAL_BAD_VALUE, "--plant: there is no such bug");
#endif
    return command_line_run(argc, argv);
}
