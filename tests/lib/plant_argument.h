/* SPDX-License-Identifier: Apache-2.0 */
#ifndef TESTS_PLANT_ARGUMENT_H
#define TESTS_PLANT_ARGUMENT_H

/* For tests that are also built with the planted bugs, and must then fail. */

#include <string.h>

#include "conflict/base/plant.h"

/* Switches on the bug that the program's first argument names. */
static inline void plant_argument(int argc, char **argv)
{
#ifdef TIDEMARK_PLANTED
#define PLANT(enumerator, name)                                                                    \
    if (argc > 1 && strcmp(argv[1], name) == 0)                                                    \
        plant_active = PLANT_##enumerator;
    PLANT_MAP(PLANT)
#undef PLANT
#endif
    (void)argc;
    (void)argv;
}

#endif
