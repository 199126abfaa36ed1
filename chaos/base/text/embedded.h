/* SPDX-License-Identifier: Apache-2.0 */
#ifndef BASE_TEXT_EMBEDDED_H
#define BASE_TEXT_EMBEDDED_H

/* Describes a text file that embed.cmake has built into the program. Each call of tm_embed makes an
 * array of them, in the order of their names. */

#include <stddef.h>
#include <stdint.h>

struct embedded_file {
    const char *name, *extension; /* "page", ".css" */
    const char *text;
    size_t len;
    const char *etag;   /* in its quotes; it changes with the text */
    const char *sha256; /* in base64, as a Content-Security-Policy names a script */
};

#endif
