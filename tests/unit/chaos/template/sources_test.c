/* SPDX-License-Identifier: Apache-2.0 */
/* Files and folders of items: their forms and encodings, and what is refused. */

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <sys/stat.h>
#include <zlib.h>

#include "chaos/tables/item_reader.h"
#include "chaos/template/sources.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "conflict/region_id.h"
#include "region/item/item_json.h"
#include "tests/lib/scratch.h"

#define ITEM(key) "{\"id\":{\"S\":\"" key "\"}}"
#define LINE(key) "{\"Item\":" ITEM(key) "}\n"
#define PUT(key) "{\"PutRequest\":" LINE(key) "}"
#define RENAMED(name)                                                                              \
    "t.yaml:1: users: i has its items under the name \"" name "\", which is not the table's\n"
#define UNREAD(line, name)                                                                         \
    "t.yaml:1: users: i:" #line " has \"" name "\" outside of the items, so it is not read\n"

static char folder[] = "/tmp/tidemark-sources-XXXXXX";

static void write_file(const char *name, struct bytes content, bool compressed)
{
    gzFile file = gzopen(name, compressed ? "wb" : "wbT");
    assert_non_null(file);
    assert_int_equal(gzwrite(file, content.at, (unsigned)content.len), content.len);
    assert_int_equal(gzclose(file), Z_OK);
}

static int enter_folder(void **state)
{
    (void)state;
    if (mkdtemp(folder) == NULL || chdir(folder) != 0)
        return -1;
    write_file("t.yaml", bytes_literal("Resources: {users: {Type: AWS::Serverless::SimpleTable}}"),
               false);
    return 0;
}

static int leave_folder(void **state)
{
    (void)state;
    remove_directory(folder);
    return 0;
}

/* The outcome is the errors, or the notes and then all items. */
static void assert_outcome(const char *items, const char *parameter, const char *wanted)
{
    struct table_sources sources cleanup(sources_deinit) = {.tables = json_pack("[s]", "t.yaml"),
                                                            .items = json_pack("[s]", items),
                                                            .parameters =
                                                                json_pack("[s*]", parameter)};
    struct table_plans plans cleanup(plans_deinit);
    struct buf outcome cleanup(buf_deinit) = {0};
    plans_init(&plans, 1, NULL);
    bool good = sources_read(&sources, &plans, &outcome);
    assert_int_equal(good, outcome.len == 0);
    if (good) {
        struct item_reader reader cleanup(item_reader_deinit);
        item_reader_init(&reader, plans.first);
        buf_append_bytes(&outcome, buf_view(&plans.notes));
        for (struct plan_item item; item_reader_next(&reader, &item, &outcome) == ITEM_READ;)
            item_write_json(&outcome, item.encoded);
    }
    buf_append_u8(&outcome, 0);
    const char *text = (const char *)outcome.at;
    if (good ? strcmp(text, wanted) != 0 : strncmp(text, wanted, strlen(wanted)) != 0)
        fail_msg("wanted '%.300s', came '%.300s'", wanted, text);
}

static const char *const forms[][2] = {
    {"", ""},
    {LINE("a") "\r\n \n" LINE("}\\\"]\\\\"), ITEM("a") ITEM("}\\\"]\\\\")},
    {"\xef\xbb\xbf{ \"Item\" :\n" ITEM("a") "}", ITEM("a")},
    {"{\"Count\": 2, \"Items\": [" ITEM("a") " , " ITEM("b") "], \"NextToken\": null}",
     ITEM("a") ITEM("b")},
    {"{\"Items\": [], \"LastEvaluatedKey\": {}}{\"Items\": [" ITEM("a") "]}", ITEM("a")},
    {"{\"Items\": [" ITEM("a") "], \"NextToken\": \"x\"}",
     "t.yaml:1: users: i has only a part of a scan or batch\n" ITEM("a")},
    {LINE("a") "\n{\"Item\": {\"other\": {\"N\": \"1\"}}}",
     "i:3: One or more parameter values were invalid: Missing the key id"},
    {"{\"Items\": [\n" ITEM("a") ",\n{\"id\": \"plain\"}]}", "i:3: expected DynamoDB JSON"},
    {"{\"Items\": [" ITEM("a") ITEM("b") "]}", "i:1: expected a comma"},
    {LINE("a") "{\"Item\":" ITEM("b") "\n" LINE("c"), "i:2: expected a comma"},
    {LINE("a") "{\"Item\":{\"id\":{\"S\":\"cut\n" LINE("c"), "i:2: this is not valid JSON"},
    {LINE("a") "{\"Item\":{\"id\":", "i:2: a bracket or a quote is not closed"},
    {LINE("\xe9"), "i:1: this is not valid JSON: it is not in UTF-8"},
    {"{\"id\": \"a\", \"id\": \"b\"}", "i:1: the item has a name twice"},
    {"[" ITEM("a") "," ITEM("b") "] []", ITEM("a") ITEM("b")},
    {"[" ITEM("a") ",\n]", "i:2: this is not valid JSON: a comma"},
    {"{\"Items\": [],}", "i:1: this is not valid JSON: a comma"},
    {"{\"Item\":" ITEM("a") "},\n" LINE("b"), "i:1: this is not valid JSON: a comma"},
    {ITEM("a") "\n" ITEM("b"), ITEM("a") ITEM("b")},
    {"{\"other\": 1}", "i:1: expected items in JSON that have the table's key"},
    {"{\"RequestItems\": {\"x\": [" PUT("a") "], \"users\": [" PUT("b") "]}, \"y\": []}",
     "t.yaml:1: users: i has further lists, which are not read\n" UNREAD(2, "y") ITEM("b")},
    {"{\"Responses\": {\"x\": [" ITEM("a") "]}, \"ConsumedCapacity\": [{}]}",
     RENAMED("x") ITEM("a")},
    {"{\"x\": [" PUT("a") "], \"y\": [1]}", "i:1: the object has several lists"},
    {"{\"data\": {\"users\": [" ITEM("a") "]}, \"errors\": []}", "i:1: expected items in JSON"},
    {"{\"Items\": [" PUT("a") "], \"users\": [" PUT("b") "]}",
     "t.yaml:1: users: i has further lists, which are not read\n" ITEM("b")},
    {"[{\"users\": [" PUT("a") "]},\n{\"x\": [" PUT("b") "]}]",
     "i:3: the file has items of several"},
    {"{\"x\": [" PUT("a") "]}\n{\"users\": [" PUT("b") "]}", "i:3: the file has items of"},
    {"{\"Responses\": [" LINE("a") ", { }, " LINE("b") "]}", ITEM("a") ITEM("b")},
    {"{\"users\": [\n{\"DeleteRequest\": {}}]}", "i:2: an entry of this request puts no item"},
    {"[{\"Put\": {\"TableName\": \"users\", \"Item\": " ITEM("a") "}}," LINE("b") "]",
     ITEM("a") ITEM("b")},
    {"[{\"Put\": {\"TableName\": \"arn:aws:dynamodb:a:1:table/users\", \"Item\": " ITEM("a") "}}]",
     ITEM("a")},
    {"[{\"Put\": {\"TableName\": \"arn:aws:dynamodb:a:1:table/x\", \"Item\": {}}}]",
     "i:1: this request names another"},
    {"{\"ConsumedCapacity\": [{}], \"Responses\": [" LINE("a") "]}", ITEM("a")},
    {"[{\"Get\": {}}]", "i:1: an entry of this request puts no item"},
    {"{\"users\": {\"Keys\": [" ITEM("a") "]}}", "i:1: this is a request of `batch-get-item`"},
    {"{\"a\": [" ITEM("a") "], \"Items\": [" ITEM("b") "]}",
     "t.yaml:1: users: i has further lists, which are not read\n" ITEM("b")},
    {"{\"Responses\": {\"users\": []}, \"UnprocessedKeys\": {\"users\": {}}}",
     "t.yaml:1: users: i has only a part of a scan or batch\n"},
    {LINE("a") "\xef\xbb\xbf" LINE("b"), "i:2: this is a byte order mark within"},
    {"{\"id\": {\"s\": \"a\"}}", "i:1: the types are in lower case"},
    {"[{\"PutRequest\": " LINE("a") ", \"PutRequest\": " LINE("b") "}]",
     "i:1: this entry has more than one request"},
    {"// users\n[]", "i:1: this is not valid JSON: remove the comment"},
    {"[{\"Put\": {\"TableName\": \"x\", \"Item\": {}}}]", "i:1: this request names another"},
    {"{\"Items\": [{\"id\": \"part\"}], \"\\u0069d\": \"a\"}",
     "{\"Items\":{\"L\":[{\"M\":{\"id\":{\"S\":\"part\"}}}]},\"id\":{\"S\":\"a\"}}"},
    {"[{\"id\": \"a\", \"x\": [12345678901234567890.123456789, -1e2, true, null, \":\", {}]}]",
     "{\"id\":{\"S\":\"a\"},\"x\":{\"L\":[{\"N\":\"12345678901234567890.123456789\"},"
     "{\"N\":\"-100\"},{\"BOOL\":true},{\"NULL\":true},{\"S\":\":\"},{\"M\":{}}]}}"},
    {"{\"id\": \"a\", \"x\": {\"N\": \"1\"}}",
     "t.yaml:1: users: i has plain keys, so values such as {\"N\": \"1\"} are loaded as maps; "
     "for DynamoDB JSON, write the keys in it too\n"
     "{\"id\":{\"S\":\"a\"},\"x\":{\"M\":{\"N\":{\"S\":\"1\"}}}}"},
    {"[{\"id\": \"a\"},\n" ITEM("b") "]", "i:2: expected plain JSON"},
    {"[{\"name\": \"a\"}]", "i:1: One or more parameter values were invalid: Missing the key"},
    {"[{\"id\": \"a\", x: 1}]", "i:1: this is not valid JSON"},
    {"[{\"id\": \"a\", \"x\": \u201cb\u201d}]", "i:1: this is not valid JSON"},
    {"$ion_1_0 {Item:{id:\"a\"}}\n$ion_1_0 {Item:{id:\"b\"}}", ITEM("a") ITEM("b")},
    {"\n$ion_1_0\n{Item:{id:7}}", "i:3: the number 7 is an Ion int"},
    {LINE("a") "{\"Item\":" ITEM("b") ", \"price\": 5}", UNREAD(2, "price") ITEM("a") ITEM("b")},
    {"{\"Item\":" ITEM("a") ", \"tags\": []}", UNREAD(1, "tags") ITEM("a")},
    {"[{\"price\": [5], \"Item\":" ITEM("a") "}]", UNREAD(1, "price") ITEM("a")},
    {"[{\"PutRequest\": {\"Item\":" ITEM("a") ", \"price\": 5}}]", UNREAD(1, "price") ITEM("a")},
    {"[{\"Put\": {\"Item\":" ITEM("a") ", \"ConditionExpression\": \"x\"}}]",
     UNREAD(1, "ConditionExpression") ITEM("a")},
    {"{\"users\": [" ITEM("a") "], \"more\": " ITEM("b") "}", UNREAD(1, "more") ITEM("a")},
    {"{\"Records\": [{\"eventName\": \"INSERT\", \"dynamodb\": {}}]}", "i:1: this is a stream's"},
    {"id,price\r\na,5", "i:1: this is not JSON: convert it"},
    {LINE("a") "\x1a", "i:2: this is not valid JSON: remove the character Ctrl-Z"},
    {"{\"Metadata\": {}, \"Keys\": {}}", "i:1: this is an incremental export"},
};

static void each_form_is_read_and_each_mistake_has_its_line(void **state)
{
    (void)state;
    for (size_t i = 0; i < array_len(forms); i++) {
        write_file("i", bytes_text(forms[i][0]), i % 2 == 1);
        assert_outcome("users=i", NULL, forms[i][1]);
    }
}

static void pages_and_requests_may_be_listed_and_name_other_tables(void **state)
{
    (void)state;
    static const char *const cases[][2] = {
        {"{\"dev-users\": [" PUT("a") "," PUT("b") "]}", RENAMED("dev-users") ITEM("a") ITEM("b")},
        {"{\"RequestItems\": {\"x\": [" PUT("a") "]}}", RENAMED("x") ITEM("a")},
        {"{\"TableName\": \"x\", \"Item\": " ITEM("a") "}", RENAMED("x") ITEM("a")},
        {"[{\"users\": [" PUT("a") "]}, {\"RequestItems\": {\"users\": [" PUT("b") "]}}, " ITEM(
             "c") "]" LINE("d"),
         ITEM("a") ITEM("b") ITEM("c") ITEM("d")},
        {"[{\"x\": [" PUT("a") "]}]", RENAMED("x") ITEM("a")},
        {"[{\"Items\": [" ITEM("a") "], \"NextToken\": \"x\"}, {\"Count\": 0, \"Items\": []}]",
         ITEM("a")},
        {"[{\"Items\": [], \"NextToken\": \"x\"}]",
         "t.yaml:1: users: i has only a part of a scan or batch\n"},
        {"[{\"Items\": []} {\"Items\": []}]", "i:1: expected a comma"},
        {"[{\"Items\": [{\"id\": \"part\"}], \"name\": \"a\"}]",
         "i:1: One or more parameter values were invalid: Missing the key"},
    };
    for (size_t i = 0; i < array_len(cases); i++) {
        write_file("i", bytes_text(cases[i][0]), false);
        assert_outcome("users=i", NULL, cases[i][1]);
    }
}

static void append_unit(struct buf *to, uint16_t unit, bool big)
{
    buf_append_be16(to, big ? unit : __builtin_bswap16(unit));
}

/* The file is read in parts of 64 KiB. One of the two paddings puts a pair across their border. */
static void utf16_is_converted(void **state)
{
    (void)state;
    for (int variant = 0; variant < 4; variant++) {
        struct buf file cleanup(buf_deinit) = {0};
        struct buf wanted cleanup(buf_deinit) = {0};
        bool big = variant & 1;
        append_unit(&file, 0xfeff, big);
        const char *head = " {\"Item\":{\"id\":{\"S\":\"a\"},\"x\":{\"S\":\"";
        for (const char *at = head + variant / 2; *at != 0; at++)
            append_unit(&file, (uint16_t)*at, big);
        buf_append_text(&wanted, "{\"id\":{\"S\":\"a\"},\"x\":{\"S\":\"");
        for (int i = 0; i < 20000; i++) {
            append_unit(&file, 0xd83c, big);
            append_unit(&file, 0xdf0a, big);
            buf_append_text(&wanted, "\U0001F30A");
        }
        for (const uint16_t *at = u"\u00e9\u20ac\"}}}"; *at != 0; at++)
            append_unit(&file, *at, big);
        buf_append(&wanted, "\u00e9\u20ac\"}}", sizeof("\u00e9\u20ac\"}}"));
        write_file("i", buf_view(&file), false);
        assert_outcome("users=i", NULL, (const char *)wanted.at);
        append_unit(&file, 0xd83c, big);
        write_file("i", buf_view(&file), false);
        assert_outcome("users=i", NULL, "i: cannot be read: its UTF-16 is damaged");
    }
}

static void a_short_download_is_refused(void **state)
{
    (void)state;
    write_file("i", bytes_literal(LINE("a") LINE("b")), true);
    assert_int_equal(truncate("i", 30), 0);
    assert_outcome("users=i", NULL, "i: cannot be read: its gzip data is damaged or cut short");
}

static void an_item_has_a_limit(void **state)
{
    (void)state;
    struct buf file cleanup(buf_deinit) = {0};
    buf_append_text(&file, "{\"Item\":{");
    memset(buf_reserve(&file, ITEM_TEXT_BYTES_MAX), ' ', ITEM_TEXT_BYTES_MAX);
    file.len += ITEM_TEXT_BYTES_MAX;
    write_file("i", buf_view(&file), false);
    assert_outcome("users=i", NULL, "i:1: the item has more than 20 MiB");
}

static void an_export_is_read_by_its_summary(void **state)
{
    (void)state;
    assert_int_equal(mkdir("data", 0700), 0);
    assert_outcome("users=.", NULL, ".: has no .json or .json.gz file");
    write_file("data/b.json.gz", bytes_literal(LINE("b")), true);
    write_file("data/a.json.gz", bytes_literal(LINE("a")), true);
    write_file("manifest-summary.json",
               bytes_literal("{\"outputFormat\": \"DYNAMODB_JSON\", \"itemCount\": 3}"), false);
    assert_outcome("users=.", NULL,
                   "t.yaml:1: users: the files have only 2 of the export's 3 items\n" ITEM("a")
                       ITEM("b"));
    write_file("manifest-summary.json", bytes_literal("{\"outputFormat\": \"CSV\"}"), false);
    assert_outcome("users=.", NULL, "./manifest-summary.json: expected the summary of a full");
    remove_directory("data");
}

static void options_must_fit_the_files(void **state)
{
    (void)state;
    write_file("i", bytes_literal(LINE("a")), false);
    assert_outcome("i", NULL, "expected --items TABLE=PATH");
    assert_outcome("user=i", NULL, "--items: the files define no table user, but users\n");
    assert_outcome("users=none", NULL, "none: cannot be read: No such file");
    assert_outcome("users=/dev/null", NULL, "/dev/null: cannot be read: items are read twice");
    assert_outcome("users=i", "Stage=a", "--parameters: no template has a parameter Stage");
    assert_outcome("users=i", "AWS::region=a",
                   "--parameters: no template has a parameter AWS::region: did you mean "
                   "AWS::Region?");
}

/* The outcome is the errors, or the first Region of each table. */
/* Returns whether a note tells of a nested stack. */
static bool assert_tables(const char *path, const char *parameter, const char *wanted)
{
    struct table_sources sources cleanup(sources_deinit) = {
        .tables = json_pack("[s]", path), .parameters = json_pack("[s*]", parameter)};
    struct table_plans plans cleanup(plans_deinit);
    struct buf outcome cleanup(buf_deinit) = {0};
    plans_init(&plans, region_id_find(bytes_literal("us-east-1")), NULL);
    if (sources_read(&sources, &plans, &outcome))
        for (const struct table_plan *plan = plans.first; plan != NULL; plan = plan->next)
            buf_printf(&outcome, "%s ", region_id_name(plan->replicas[0].region));
    buf_append_u8(&outcome, 0);
    assert_string_equal((const char *)outcome.at, wanted);
    return strstr(buf_text(&plans.notes), "nested stack") != NULL;
}

#define NAMED_BY_STAGE "{Type: AWS::Serverless::SimpleTable, Properties: {TableName: !Ref Stage}}"

static void a_misspelt_parameter_is_told_with_the_missing_one(void **state)
{
    (void)state;
    write_file("p",
               bytes_literal("Parameters: {Stage: {Type: String}}\n"
                             "Resources: {A: " NAMED_BY_STAGE ", B: " NAMED_BY_STAGE "}"),
               false);
    assert_tables("p", "stage=test",
                  "p:2: Resources.A.Properties.TableName: parameter Stage has no default: give it "
                  "with --parameters Stage=VALUE\n"
                  "--parameters: no template has a parameter stage: did you mean Stage?\n");
    assert_tables("none", "Stage=test", "none: cannot be read: No such file or directory\n");
}

#define TEMPLATE(id) "{\"Resources\": {\"" id "\": {\"Type\": \"AWS::Serverless::SimpleTable\"}}}"
#define STACK(id, region)                                                                          \
    "\"" id "\": {\"type\": \"aws:cloudformation:stack\", \"environment\": \"aws://1/" region      \
    "\", \"properties\": {\"templateFile\": \"" id ".template.json\"}}"

static void the_manifest_of_the_cdk_gives_each_stack_its_region(void **state)
{
    (void)state;
    static const char *const files[][2] = {
        {"out/cdk.out", "{}"},
        {"out/manifest.json",
         "{\"artifacts\": {" STACK("A", "eu-central-1") ", " STACK("B", "unknown-region") "}}"},
        {"out/A.assets.json",
         "{\"files\": {\"1f\": {\"source\": {\"path\": \"C.nested.template.json\"}}}}"},
        {"out/A.template.json", "Resources: {aaa: {Type: AWS::Serverless::SimpleTable}, C: {Type: "
                                "AWS::CloudFormation::Stack}}"},
        {"out/B.template.json", TEMPLATE("bbb")},
        {"out/C.nested.template.json", TEMPLATE("ccc")},
    };
    assert_int_equal(mkdir("out", 0700), 0);
    for (size_t i = 0; i < array_len(files); i++)
        write_file(files[i][0], bytes_text(files[i][1]), false);
    assert_false(assert_tables("out", NULL, "eu-central-1 us-east-1 eu-central-1 "));
    assert_true(assert_tables("out/A.template.json", NULL, "eu-central-1 "));
    assert_tables("out", "AWS::Region=us-west-2", "us-west-2 us-west-2 us-west-2 ");
    write_file("out/B.template.json", bytes_literal("Parameters: {BootstrapVersion: {}}"), false);
    write_file("out/Old.template.json", bytes_literal(TEMPLATE("aaa")), false);
    write_file("out/Z.nested.template.json", bytes_literal(TEMPLATE("zzz")), false);
    assert_true(assert_tables("out", NULL, "eu-central-1 eu-central-1 us-east-1 "));
    write_file("out/B.assets.json", bytes_literal("{}"), false);
    assert_tables("out", NULL, "eu-central-1 eu-central-1 ");
    assert_tables("out/Old.template.json", NULL, "us-east-1 ");
    write_file(
        "out/manifest.json",
        bytes_literal(
            "{\"artifacts\": {\"B\": {\"environment\": \"aws://1/eu-west-1\", \"properties\": "
            "{\"templateFile\": \"B.template.json\"}, \"metadata\": {\"/B\": [{\"type\": "
            "\"aws:cdk:asset\", \"data\": {\"path\": \"Z.nested.template.json\"}}]}}}}"),
        false);
    assert_tables("out", NULL, "eu-west-1 ");
    write_file("out/manifest.json", bytes_literal("{"), false);
    assert_tables("out", NULL,
                  "out/manifest.json: cannot be read: it is not JSON of at most 16 MiB\n");
    remove_directory("out");
}

#define STAGE(name) "\"s\": {\"properties\": {\"directoryName\": \"" name "\"}}"
#define MANIFEST(artifacts) bytes_literal("{\"artifacts\": {" artifacts "}}")

static void the_stages_of_the_cdk_are_followed(void **state)
{
    (void)state;
    assert_int_equal(mkdir("app", 0700) | mkdir("app/a", 0700), 0);
    write_file("app/cdk.out", bytes_literal("{}"), false);
    write_file("app/manifest.json", MANIFEST(STAGE("a")), false);
    write_file("app/a/manifest.json", MANIFEST(STACK("A", "eu-west-1") "," STAGE("b")), false);
    write_file("app/a/A.template.json", bytes_literal(TEMPLATE("aaa")), false);
    assert_tables("app", NULL,
                  "app/a/b: cannot be read: No such file or directory\n"
                  "app: to load only one Stage, name its directory, such as app/a\n");
    assert_int_equal(mkdir("app/a/b", 0700), 0);
    write_file("app/a/b/manifest.json", MANIFEST(STACK("A", "us-west-2")), false);
    write_file("app/a/b/A.template.json", bytes_literal(TEMPLATE("aaa")), false);
    assert_tables("app", NULL, "eu-west-1 us-west-2 ");
    assert_tables("app", "AWS::Region=us-west-2,eu-west-1", "eu-west-1 us-west-2 ");
    write_file("app/a/manifest.json", MANIFEST(""), false);
    assert_tables("app", NULL,
                  "app/a/A.template.json:1: Resources: left out: manifest.json no longer has this "
                  "stack; to load it, name the file\n"
                  "app: defines no table\n");
    write_file("app/manifest.json", MANIFEST(STAGE("..")), false);
    assert_tables("app", NULL, "app: cannot be read: its manifest names a Stage outside of it\n");
    struct buf many cleanup(buf_deinit) = {0};
    buf_append_text(&many, "{\"artifacts\": {");
    for (int i = 0; i < SOURCES_STAGES_MAX; i++)
        buf_printf(&many, "\"%d\": {\"properties\": {\"directoryName\": \"a\"}},", i);
    buf_append_text(&many, STAGE("a") "}}");
    write_file("app/manifest.json", buf_view(&many), false);
    assert_tables("app", NULL, "app: cannot be read: the app has more than 1000 Stages\n");
    remove_directory("app");
}

static void the_manifest_of_a_stage_names_each_stack(void **state)
{
    (void)state;
    struct bytes template = bytes_literal("Resources: {T: {Type: AWS::Serverless::SimpleTable, "
                                          "Properties: {TableName: !Ref AWS::StackName}}}");
    assert_int_equal(mkdir("two", 0700) | mkdir("two/s", 0700), 0);
    write_file("two/cdk.out", bytes_literal("{}"), false);
    write_file("two/Top.template.json", template, false);
    write_file("two/manifest.json", MANIFEST(STACK("Top", "us-east-1") ", " STAGE("s")), false);
    write_file("two/s/One.template.json", template, false);
    write_file("two/s/B.template.json", template, false);
    write_file(
        "two/s/manifest.json",
        MANIFEST(STACK("One", "us-east-1") ", \"B\": {\"properties\": {\"stackName\": \"Two\", "
                                           "\"templateFile\": \"B.template.json\"}}"),
        false);
    struct table_sources sources cleanup(sources_deinit) = {.tables = json_pack("[s]", "two")};
    struct table_plans plans cleanup(plans_deinit);
    struct buf error cleanup(buf_deinit) = {0};
    plans_init(&plans, region_id_find(bytes_literal("us-east-1")), NULL);
    assert_true(sources_read(&sources, &plans, &error));
    assert_string_equal(plans.first->name, "tidemark");
    assert_non_null(strstr(buf_text(&plans.notes), "Top.template.json:1: AWS::StackName: it is"));
    assert_string_equal(plans.first->next->name, "Two");
    assert_string_equal(plans.last->name, "One");
    assert_int_equal(rename("two/s", "two/assembly-s"), 0);
    json_array_set_new(sources.tables, 0, json_string("two/assembly-s/"));
    plans_deinit(&plans);
    plans_init(&plans, region_id_find(bytes_literal("us-east-1")), NULL);
    assert_true(sources_read(&sources, &plans, &error));
    assert_string_equal(plans.last->name, "One");
    remove_directory("two");
}

static void a_project_is_refused_with_the_file_to_name(void **state)
{
    (void)state;
    assert_int_equal(mkdir("shop", 0700), 0);
    write_file("shop/serverless.yml", bytes_literal("{service: a, provider: {}}"), false);
    write_file("shop/seed.json", bytes_literal("{\"Items\": [\"KeySchema\"]}"), false);
    assert_tables(
        "shop", NULL,
        "shop/seed.json:1: these are items: give the file with --items TABLE=PATH\n"
        "shop: for a project of the Serverless Framework, name only shop/serverless.yml\n");
    remove_directory("shop");
}

static void source_code_is_refused_with_a_way_on(void **state)
{
    (void)state;
    write_file("a.tf", bytes_literal("resource \"a\" \"b\" { # c\n d = 1\n}"), false);
    assert_tables("a.tf", NULL,
                  "a.tf: this is Terraform's own format: give the output of `terraform show "
                  "-json`, or of `terraform plan -out p && terraform show -json p`\n");
    write_file("a.js", bytes_literal("module.exports = tables"), false);
    assert_tables("a.js", NULL,
                  "a.js:1: this is JavaScript or TypeScript, which Tidemark does not run: give the "
                  "CDK's cdk.out, the output of `serverless print`, or a list of CreateTable "
                  "requests in JSON\n");
}

static void a_folder_within_the_items_is_noted(void **state)
{
    (void)state;
    struct table_sources sources cleanup(sources_deinit) = {
        .tables = json_pack("[s]", "t.yaml"), .items = json_pack("[s]", "users=seeds")};
    struct table_plans plans cleanup(plans_deinit);
    struct buf error cleanup(buf_deinit) = {0};
    assert_int_equal(mkdir("seeds", 0700) | mkdir("seeds/more", 0700), 0);
    write_file("seeds/a.json", bytes_literal(LINE("a")), false);
    plans_init(&plans, region_id_find(bytes_literal("us-east-1")), NULL);
    assert_true(sources_read(&sources, &plans, &error));
    assert_non_null(strstr(buf_text(&plans.notes), "seeds/more:1: --items: left out"));
    remove_directory("seeds");
}

/* Returns the name of the template's table and the notes, or else the errors. */
static void read_with(const char *parameter, struct buf *to)
{
    struct table_sources sources cleanup(sources_deinit) = {
        .tables = json_pack("[s]", "p.yaml"), .parameters = json_pack("[s*]", parameter)};
    struct table_plans plans cleanup(plans_deinit);
    plans_init(&plans, region_id_find(bytes_literal("us-east-1")), NULL);
    buf_reset(to);
    if (sources_read(&sources, &plans, to))
        buf_printf(to, "%s%s", plans.first->name, buf_text(&plans.notes));
}

static void the_templates_decide_how_many_parameters_a_text_has(void **state)
{
    (void)state;
    struct buf outcome cleanup(buf_deinit) = {0};
    write_file(
        "p.yaml",
        bytes_literal("Parameters: {Stage: {Default: s}, Team: {Default: t}, Query: {Default: q}}\n"
                      "Resources: {T: {Type: AWS::Serverless::SimpleTable, Properties: {TableName: "
                      "!Sub '${Stage}-${Team}'}}}"),
        false);
    write_file("p.json", bytes_literal("[\"Stage=a\", \"Team=b\"]"), false);
    const char *const same[] = {
        "Stage=a Team=b", "file://p.json",
        "ParameterKey=Stage,ParameterValue=a ParameterKey=Team,ParameterValue=b"};
    for (size_t i = 0; i < array_len(same); i++) {
        read_with(same[i], &outcome);
        assert_string_equal(buf_text(&outcome), "a-b");
    }
    read_with("Query=x=1 limit=2", &outcome); /* one value, with a note */
    assert_true(bytes_starts_with(buf_view(&outcome), bytes_literal("s-t--parameters: Query")));
    read_with("Stage=a Teem=b", &outcome);
    assert_non_null(strstr(buf_text(&outcome), "Team?"));
}

static void a_false_condition_is_named_with_its_region(void **state)
{
    (void)state;
    struct buf outcome cleanup(buf_deinit) = {0};
    write_file(
        "p.yaml",
        bytes_literal(
            "Conditions: {IsPrimary: !Equals [!Ref 'AWS::Region', eu-west-1]}\n"
            "Resources: {Orders: {Type: AWS::Serverless::SimpleTable, Condition: IsPrimary}}"),
        false);
    read_with(NULL, &outcome);
    const char *const named[] = {"p.yaml:2: Orders", "IsPrimary", "us-east-1", "AWS::Region="};
    for (size_t i = 0; i < array_len(named); i++)
        assert_non_null(strstr(buf_text(&outcome), named[i]));
    read_with("AWS::Region=eu-west-1", &outcome);
    assert_string_equal(buf_text(&outcome), "Orders");
    read_with("AWS::Region=us-west-2", &outcome);
    assert_non_null(strstr(buf_text(&outcome), "us-west-2"));
    write_file(
        "p.yaml",
        bytes_literal(
            "Conditions: {IsPrimary: !Equals [!Ref 'AWS::Region', eu-west-1], Never: !Equals [a, "
            "b]}\n"
            "Resources: {Orders: {Type: AWS::Serverless::SimpleTable, Condition: IsPrimary},\n"
            "  Drafts: {Type: AWS::Serverless::SimpleTable, Condition: Never}, Carts: {Type: "
            "AWS::Serverless::SimpleTable}}"),
        false);
    read_with(NULL, &outcome);
    assert_true(bytes_starts_with(buf_view(&outcome), bytes_literal("Cartsp.yaml:2: Orders")));
    assert_null(strstr(buf_text(&outcome), "Drafts"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_folder_within_the_items_is_noted),
        cmocka_unit_test(each_form_is_read_and_each_mistake_has_its_line),
        cmocka_unit_test(pages_and_requests_may_be_listed_and_name_other_tables),
        cmocka_unit_test(utf16_is_converted),
        cmocka_unit_test(a_short_download_is_refused),
        cmocka_unit_test(an_item_has_a_limit),
        cmocka_unit_test(an_export_is_read_by_its_summary),
        cmocka_unit_test(options_must_fit_the_files),
        cmocka_unit_test(a_misspelt_parameter_is_told_with_the_missing_one),
        cmocka_unit_test(the_templates_decide_how_many_parameters_a_text_has),
        cmocka_unit_test(a_false_condition_is_named_with_its_region),
        cmocka_unit_test(the_manifest_of_the_cdk_gives_each_stack_its_region),
        cmocka_unit_test(the_stages_of_the_cdk_are_followed),
        cmocka_unit_test(the_manifest_of_a_stage_names_each_stack),
        cmocka_unit_test(a_project_is_refused_with_the_file_to_name),
        cmocka_unit_test(source_code_is_refused_with_a_way_on),
    };
    return cmocka_run_group_tests(tests, enter_folder, leave_folder);
}
