/* SPDX-License-Identifier: Apache-2.0 */
/* The formats of S3 objects. In the cases, ` stands for a double quote. */

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <zlib.h>
#include <zstd.h>

#include <cmocka.h>

#include "conflict/base/check.h"
#include "region/api/request/parse.h"
#include "region/format/csv_rows.h"
#include "region/format/ion_binary.h"
#include "tests/lib/object_text.h"

static const char *quoted(struct buf *to, const char *text)
{
    buf_reset(to);
    for (; *text != '\0'; text++)
        buf_append_u8(to, *text == '`' ? '"' : (uint8_t)*text);
    *buf_reserve(to, 1) = 0;
    return (const char *)to->at;
}

/* The transcript must begin as expected, and a whole one must equal it. */
static void expect_in_parts(enum object_format format, struct bytes text, size_t part_len,
                            const char *expected)
{
    struct buf seen cleanup(buf_deinit) = {0}, wanted cleanup(buf_deinit) = {0};
    object_transcribe(format, text, part_len, &seen);
    *buf_reserve(&seen, 1) = 0;
    quoted(&wanted, expected);
    bool whole = wanted.len == 0 || wanted.at[wanted.len - 1] == '\n';
    if (!bytes_starts_with(buf_view(&seen), buf_view(&wanted)) || (whole && seen.len != wanted.len))
        fail_msg("in parts of %zu:\n%.500s\nexpected:\n%s", part_len, seen.at, wanted.at);
}

static void expect_all(enum object_format format, const char *const (*cases)[2], size_t count)
{
    struct buf text cleanup(buf_deinit) = {0};
    for (size_t i = 0; i < count; i++) {
        quoted(&text, cases[i][0]);
        expect_in_parts(format, buf_view(&text), 1, cases[i][1]);
        expect_in_parts(format, buf_view(&text), SIZE_MAX, cases[i][1]);
    }
}

static void test_json(void **state)
{
    (void)state;
    static const char *const cases[][2] = {
        {" \r\n\t", ""},
        {"{`a`:`}`}\r\n\n{\n} {}", "1 {`a`:`}`}\n3 {\n}\n4 {}\n"},
        {"no { json\n{}", "1 bad: expected a line such as {`Item`: {...}}\n2 {}\n"},
        {"[{}]", "1 broken: expected one"},
        {"{}\n{`a`:{\n{}", "1 {}\n2 broken: a bracket"},
    };
    expect_all(OBJECT_DYNAMODB_JSON, cases, array_len(cases));
}

static void test_csv(void **state)
{
    (void)state;
#define ROW(line, pk, n) #line " {`Item`:{`pk`:{`S`:`" pk "`},`n`:{`N`:`" n "`}}}\n"
    static const char *const cases[][2] = {
        {"", ""},
        {"pk,n", ""},
        {"pk,n\r\n\r\n a ,1\r\nb,2\rc,3", ROW(3, " a ", "1") ROW(4, "b", "2") ROW(5, "c", "3")},
        {"`pk`,n\n`a,``\n\nb`,1\nc,`2`", ROW(2, "a,\\`\\n\\nb", "1") ROW(5, "c", "2")},
        {"pk,n,e,f\na,1,,``\n", ROW(2, "a", "1")},
        {"pk,n\na\nb,1,2\n\xe9,1\nc,1",
         "2 bad: the row has 1 field, and the header has 2\n3 bad: the row has 3 fields, and the "
         "header has 2\n"
         "4 bad: the row is not valid UTF-8: save the file in that encoding\n" ROW(5, "c", "1")},
        {"pk;n\na;1", "1 broken: Missing the key pk in the header, which has 1 column: `pk;n`. "
                      "Check the Delimiter"},
        {"n, pk\n", "1 broken: Missing the key pk in the header, which has 2 columns: `n`, ` pk`. "
                    "The column ` pk` differs from it in case or blanks"},
        {"a,b,c,d,e,f,g,h,PK\n", "1 broken: Missing the key pk in the header, which has 9 columns: "
                                 "`a`, `b`, `c`, `d`, `e`, ... "
                                 "The column `PK` differs"},
        {"pk,n,pk\n", "1 broken: the header names the column `pk` twice"},
        {"pk,n\na`b,1", "2 broken: a double quote"},
        {"pk,n\n`a,1\n", "2 broken: a double quote"},
    };
    expect_all(OBJECT_CSV, cases, array_len(cases));
}

static void test_ion(void **state)
{
    (void)state;
#define VALUE(ion, json)                                                                           \
    {                                                                                              \
        "{Item:{v:" ion "}}", "1 {`Item`:{`v`:" json "}}\n"                                        \
    }
#define REFUSED(ion, reason)                                                                       \
    {                                                                                              \
        "{Item:{v:" ion "}}", "1 broken: " reason                                                  \
    }
    static const char *const cases[][2] = {
        {"$ion_1_0 // no record\n/* at all */", ""},
        {"$ion_1_0\n{Item:{},}\n$ion_1_0 { 'Item' : {`a b`:true,'''c''':null.null} }",
         "2 {`Item`:{}}\n3 {`Item`:{`a b`:{`BOOL`:true},`c`:{`NULL`:true}}}\n"},
        {"{ConditionExpression:`c`,ExpressionAttributeNames:{'#a':`b`},ExpressionAttributeValues:{'"
         ":v':1.}}",
         "1 "
         "{`ConditionExpression`:`c`,`ExpressionAttributeNames`:{`#a`:`b`},`"
         "ExpressionAttributeValues`:{`:v`:{`N`:`1`}}}\n"},
        VALUE("-1_000.50D-2", "{`N`:`-1000.50e-2`}"),
        VALUE("[6d+2,0.,]", "{`L`:[{`N`:`6e2`},{`N`:`0`}]}"),
        VALUE("`\\xe9\\ud83d\\ude00\\U0001F600\\t\\'\\\n`", "{`S`:`é😀😀\\t'`}"),
        VALUE("'''a\r\n''' /**/ '''b'''", "{`S`:`a\\nb`}"),
        VALUE("{{ //8 = }}", "{`B`:`//8=`}"),
        VALUE("'$dynamodb_BS' :: [{{}}]", "{`BS`:[``]}"),
        REFUSED("-4_2", "the number -4_2 is an Ion int, and DynamoDB takes only decimals: write "
                        "-4_2. with a point"),
        REFUSED("$dynamodb_NS::[1., 25]", "the number 25 is an Ion int"),
        REFUSED("1.5e0", "the value 1.5e0 is refused: expected a string, a decimal"),
        REFUSED("2020-01-01T", "the value 2020-01-01T is refused: expected a string, a decimal"),
        VALUE("[null.string,null.struct]", "{`L`:[{`NULL`:true},{`NULL`:true}]}"),
        REFUSED("null.text", "the value null.text is refused: expected a string, a decimal"),
        VALUE("{$4:true,'$4':true,$4a:true}",
              "{`M`:{`name`:{`BOOL`:true},`$4`:{`BOOL`:true},`$4a`:{`BOOL`:true}}}"),
        REFUSED("{$0:true}", "no symbol has this number"),
        REFUSED("{$18446744073709551620:true}", "no symbol has this number"),
        {"$ion_symbol_table::{symbols:[`Item`,null,`$dynamodb_SS`],imports:[]}\n"
         "$3::{symbols:[`v`],imports:$ion_symbol_table}\n{$10:{$13:$12::[`a`]}}\n"
         "$ion_symbol_table::{symbols:[`w`]} {Item:{$10:true}}\n$ion_1_0 {Item:{$10:true}}",
         "3 {`Item`:{`v`:{`SS`:[`a`]}}}\n4 {`Item`:{`w`:{`BOOL`:true}}}\n5 broken: no symbol has"},
        {"$ion_symbol_table::{imports:[{name:`a`}]}", "1 broken: the file needs a shared symbol"},
        {"other::{Item:{}}", "1 broken: expected a struct"},
        REFUSED("symbol", "the value symbol is refused: expected a string, a decimal"),
        REFUSED("other::[]", "expected the annotation"),
        REFUSED("$dynamodb_SS::[1.]", "expected a string"),
        REFUSED("{{`clob`}}", "expected base64"),
        REFUSED("`\\ud83d`", "a string has an escape"),
        REFUSED("`\xff`", "a string is not valid UTF-8"),
        REFUSED("1. w:2.", "expected a comma"),
        {"{Item:{v:`a", "1 broken: a string is not closed"},
        {"{Record:{}}", "1 broken: this is an incremental export"},
    };
    expect_all(OBJECT_ION, cases, array_len(cases));
}

static void test_binary_ion(void **state)
{
    (void)state;
/* The marker, and a table of the symbols 10 to 12: Item, v, $dynamodb_NS. */
#define BEGINNING                                                                                  \
    "\xe0\x01\x00\xea\xee\x9b\x81\x83\xde\x97\x87\xbe\x94\x84Item\x81v\x8c$dynamodb_NS"
#define BINARY(rest, expected)                                                                     \
    {                                                                                              \
        bytes_literal(BEGINNING rest), expected                                                    \
    }
    const struct {
        struct bytes file;
        const char *expected;
    } cases[] = {
        BINARY("", ""),
        BINARY("\x01\xff\xd2\x8a\xd0\xd1\x85\x8a\xd3\x84\x81x",
               "1 {`Item`:{}}\n2 {`Item`:{`name`:{`S`:`x`}}}\n"),
        BINARY("\xda\x8a\xd8\x8b\xb6\x0f\x11\x00\xa1\x01\xd0",
               "1 {`Item`:{`v`:{`L`:[{`NULL`:true},{`BOOL`:true},{`B`:`AQ==`},{`M`:{}}]}}}\n"),
        BINARY("\xdc\x8a\xda\x8b\xe8\x81\x8c\xb5\x50\x53\xc2\x84\xd2",
               "1 {`Item`:{`v`:{`NS`:[`0e0`,`-1234e-2`]}}}\n"),
        /* A table that appends the symbol 13, and a marker that forgets all. */
        BINARY("\xea\x81\x83\xd7\x86\x71\x03\x87\xb2\x81w\xd4\x8a\xd2\x8d\x10\xe0\x01\x00\xea\xd2"
               "\x8a\xd0",
               "1 {`Item`:{`w`:{`BOOL`:false}}}\n2 broken: the binary Ion is damaged"),
        BINARY("\xe6\x81\x83\xd3\x86\xb1\xd0", "1 broken: the file needs a shared symbol table"),
        BINARY("\xd5\x8a\xd3\x8b\x21\x07", "1 broken: a number is an Ion int"),
        BINARY("\xd4\x8a\xd2\x8b\x8f", "1 {`Item`:{`v`:{`NULL`:true}}}\n"),
        BINARY("\xd4\x8a\xd2\x8b\x40", "1 broken: expected a string, a decimal"),
        BINARY("\xd4\x8a\xd2", "1 broken: the binary Ion is damaged or cut short"),
    };
    for (size_t i = 0; i < array_len(cases); i++) {
        expect_in_parts(OBJECT_ION, cases[i].file, 1, cases[i].expected);
        expect_in_parts(OBJECT_ION, cases[i].file, SIZE_MAX, cases[i].expected);
    }
    /* Tables that append a name of 2 MiB each. */
    struct buf file cleanup(buf_deinit) = {0};
    buf_append_bytes(&file, bytes_literal(BEGINNING));
    for (size_t len = 2 << 20; file.len <= ION_SYMBOLS_BYTES_MAX; file.len += len) {
        buf_append_bytes(&file,
                         bytes_literal("\xee\x01\x00\x00\x95\x81\x83\xde\x01\x00\x00\x8e\x86\x71"
                                       "\x03\x87\xbe\x01\x00\x00\x85\x8e\x01\x00\x00\x80"));
        memset(buf_reserve(&file, len), 'a', len);
    }
    expect_in_parts(OBJECT_ION, buf_view(&file), 1 << 22, "1 broken: the symbol table has more");
}

static void test_ion_is_written_as_aws_writes_it(void **state)
{
    (void)state;
    struct arena arena cleanup(arena_deinit);
    struct buf text cleanup(buf_deinit) = {0}, ion cleanup(buf_deinit) = {0};
    arena_init(&arena);
    quoted(&text, "{`Item`:{`a`:{`NS`:[`-0.05`,`0`,`103`,`2000`]},`b`:{`B`:`AAE=`},`c-d`:{`L`:[{`"
                  "NULL`:true},{`M`:{}}]},`null`:{`BOOL`:false}}}");
    ion_write_item(&ion, s3_record_parse(buf_view(&text), false, &arena)->keys->attributes);
    buf_append_u8(&ion, 0);
    assert_string_equal(
        (const char *)ion.at,
        quoted(&text,
               "{a:$dynamodb_NS::[-0.05,0.,103.,2d3],b:{{AAE=}},`c-d`:[null,{}],`null`:false}"));
}

static void expect_repeated(enum object_format format, const char *first, char repeated,
                            size_t count, const char *expected)
{
    struct buf text cleanup(buf_deinit) = {0};
    quoted(&text, first);
    memset(buf_reserve(&text, count + 1), repeated, count);
    text.len += count;
    expect_in_parts(format, buf_view(&text), 1 << 22, expected);
}

static void test_limits(void **state)
{
    (void)state;
    const char *too_long = "1 broken: the record has more than 20 MiB";
    expect_repeated(OBJECT_DYNAMODB_JSON, "{`", 'a', ITEM_TEXT_BYTES_MAX, too_long);
    expect_repeated(OBJECT_CSV, "`", 'a', ITEM_TEXT_BYTES_MAX, too_long);
    expect_repeated(OBJECT_ION, "{//", 'a', ITEM_TEXT_BYTES_MAX, too_long);
    expect_repeated(OBJECT_ION, "{Item:{v:", '[', 100000, "1 broken: Nesting Levels");
    expect_repeated(OBJECT_CSV, "", ',', CSV_COLUMNS_MAX, "1 broken: the header has more");
}

static void compress_as(enum text_compression compression, struct bytes text, struct buf *to)
{
    size_t room = text.len + 1024;
    uint8_t *at = buf_reserve(to, room);
    if (compression == TEXT_ZSTD) {
        to->len += ZSTD_compress(at, room, text.at, text.len, 1);
        return;
    }
    z_stream gzip = {.next_in = (Bytef *)(uintptr_t)text.at,
                     .avail_in = (uInt)text.len,
                     .next_out = at,
                     .avail_out = (uInt)room};
    assert_int_equal(deflateInit2(&gzip, 1, Z_DEFLATED, 16 + MAX_WBITS, 8, Z_DEFAULT_STRATEGY),
                     Z_OK);
    assert_int_equal(deflate(&gzip, Z_FINISH), Z_STREAM_END);
    to->len += gzip.total_out;
    deflateEnd(&gzip);
}

static void test_compression(void **state)
{
    (void)state;
    struct buf text cleanup(buf_deinit) = {0};
    for (uint32_t i = 0; i < 30000; i++)
        buf_printf(&text, "%u\n", i * 2654435761U);
    for (enum text_compression kind = TEXT_GZIP; kind <= TEXT_ZSTD; kind++) {
        struct buf file cleanup(buf_deinit) = {0}, seen cleanup(buf_deinit) = {0};
        compress_as(kind, bytes_make(text.at, 100), &file);
        compress_as(kind, bytes_make(text.at + 100, text.len - 100), &file);
        assert_null(object_decode(buf_view(&file), kind, SIZE_MAX, &seen));
        assert_true(bytes_equal(buf_view(&seen), buf_view(&text)));
        assert_null(object_decode(BYTES_NONE, kind, SIZE_MAX, &seen));
        assert_non_null(
            strstr(object_decode(buf_view(&file), TEXT_PLAIN, SIZE_MAX, &seen), "is compressed"));
        assert_non_null(strstr(object_decode(buf_view(&text), kind, SIZE_MAX, &seen), "NONE"));
        assert_non_null(
            strstr(object_decode(bytes_make(file.at, file.len - 1), TEXT_ANY, SIZE_MAX, &seen),
                   "cut short"));
        buf_append_text(&file, "more");
        assert_non_null(strstr(object_decode(buf_view(&file), kind, SIZE_MAX, &seen), "damaged"));
    }
    /* A frame that asks for a window of 256 MiB. */
    assert_non_null(object_decode(bytes_literal("\x28\xb5\x2f\xfd\x00\x90\x09\x00\x00x"), TEXT_ZSTD,
                                  SIZE_MAX, &text));
    assert_null(object_decode(bytes_literal("\x28\xb5\x2f\xfd\x00\x50\x09\x00\x00x"), TEXT_ZSTD,
                              SIZE_MAX, &text));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_json),
        cmocka_unit_test(test_csv),
        cmocka_unit_test(test_ion),
        cmocka_unit_test(test_binary_ion),
        cmocka_unit_test(test_ion_is_written_as_aws_writes_it),
        cmocka_unit_test(test_limits),
        cmocka_unit_test(test_compression),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
