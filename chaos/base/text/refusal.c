/* SPDX-License-Identifier: Apache-2.0 */

#include "chaos/base/text/refusal.h"

#include <ctype.h>

static const struct {
    const char *name, *meaning;
    int status;
} rows[REFUSAL_COUNT] = {
#define X(name, status, meaning) {#name, meaning, status},
    REFUSAL_MAP(X)
#undef X
};

struct phrase refusal_code(enum refusal refusal)
{
    struct phrase code = text_phrase("%s", rows[refusal].name);
    for (char *at = code.text; *at != 0; at++)
        *at = (char)tolower((unsigned char)*at);
    return code;
}

int refusal_status(enum refusal refusal)
{
    return rows[refusal].status;
}

const char *refusal_meaning(enum refusal refusal)
{
    return rows[refusal].meaning;
}
