/* SPDX-License-Identifier: Apache-2.0 */
#ifndef TESTS_LIB_CHECK_NAMED_FIGURE_H
#define TESTS_LIB_CHECK_NAMED_FIGURE_H

/* Finds any of a checker's figures by the name that reports show. */

#include <string.h>

#include "chaos/checker/verdict.h"

/* UINT64_MAX: there is none of that name. */
static inline uint64_t named_figure(const struct verdict *verdict, const char *name)
{
    for (uint32_t i = 0; i < verdict->figure_count; i++)
        if (strcmp(verdict->figures[i].name, name) == 0)
            return verdict->figures[i].value;
    return UINT64_MAX;
}

#endif
