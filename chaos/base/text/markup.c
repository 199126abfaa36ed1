/* SPDX-License-Identifier: Apache-2.0 */
/* Copies the format, and hands each text to text_xml and each number to printf. */

#include "chaos/base/text/markup.h"

#include <stdlib.h>

#include "chaos/base/text/text_output.h"
#include "conflict/base/check.h"

void markup_put_list(struct buf *to, const char *format, va_list arguments)
{
    for (const char *at; (at = strchr(format, '%')) != NULL; format = at + 1) {
        buf_append(to, format, (size_t)(at - format));
        at++;
        int precision = -1; /* for printf too, this is none */
        if (*at == '.')
            precision = at[1] == '*' ? va_arg(arguments, int) : (int)strtol(at + 1, NULL, 10);
        at += *at == '.' ? 1 + strspn(at + 1, "*0123456789") : 0;
        size_t longs = strspn(at, "l");
        at += longs;
        if (*at == 's') {
            const char *text = va_arg(arguments, const char *);
            text_xml(precision < 0 ? bytes_text(text) : bytes_make(text, (size_t)precision), to);
        } else if (*at == 'd') {
            buf_printf(to, "%.*lld", precision,
                       longs == 0   ? va_arg(arguments, int)
                       : longs == 1 ? va_arg(arguments, long)
                                    : va_arg(arguments, long long));
        } else if (*at == 'u') {
            buf_printf(to, "%.*llu", precision,
                       longs == 0   ? va_arg(arguments, unsigned)
                       : longs == 1 ? va_arg(arguments, unsigned long)
                                    : va_arg(arguments, unsigned long long));
        } else if (*at == 'f' || *at == 'g') {
            buf_printf(to, *at == 'f' ? "%.*f" : "%.*g", precision, va_arg(arguments, double));
        } else {
            check(*at == '%');
            buf_append_u8(to, '%');
        }
    }
    buf_append_text(to, format);
}

void markup_put(struct buf *to, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    markup_put_list(to, format, arguments);
    va_end(arguments);
}
