/* SPDX-License-Identifier: Apache-2.0 */

#include "chaos/cli/help.h"

#define COMMON "control", "json"
#define EXIT_CODES "Exit code: 0 done, 1 failed, 2 not understood."

const char help_commands[] =
    "DynamoDB global tables on your own machine. Each region is a process, and you can break the "
    "regions and the links between them.\v"
    "Commands:\n"
    "  up                        start a cluster, in the foreground; Ctrl-C ends it\n"
    "  stop                      end a cluster, and wait until it is gone\n"
    "  reset                     return to the initial data, and end all faults\n"
    "  health                    tell whether a cluster is ready\n"
    "  tables load PATH...       make tables from files, with their items\n"
    "  tables save DIR           write all tables and items into a folder\n"
    "  status                    show regions, links, lag and conflicts\n"
    "  conflicts                 list the writes that another region overwrote\n"
    "  report                    tell the faults, the outages and the lost writes\n"
    "  link cut|heal A B         cut or heal the link from A to B\n"
    "  link delay A B MS         delay the link from A to B; 0 ends it\n"
    "  region kill|restart R     end the process of R; start it again\n"
    "  region pause|resume R     freeze it; let it run on\n"
    "  region isolate|rejoin R   cut all its links, not its clients; heal them\n"
    "  region wipe R             end the process of R and delete its data\n"
    "  region forget R           give a dead R up, and list the lost writes\n"
    "  api fail|throttle R       make R answer requests with an error\n"
    "  api heal R                end these errors, or those that match the options\n"
    "  index delay R MS          make the global indexes of R lag; 0 ends it\n"
    "  stream split R TABLE      close the open shards of the table's stream in R\n"
    "  transaction hold R MS     make transactions in R last MS; 0 ends it\n"
    "  wait converged            wait until every replica has the writes so far\n"
    "  rpo                       tell what a region's loss would cost, or has cost\n"
    "  clock [offset R MS | ...] show or move the regions' clocks\n"
    "  ttl sweep|hold|release R  decide when items expire\n"
    "  diff TABLE A B            list the keys whose items differ in A and B\n"
    "  home [TABLE [RULE...]]    show or set where items have their home Region\n"
    "  home move TABLE --to R    give items another home Region\n"
    "  strays [TABLE]            list the writes outside their home\n"
    "  keys TABLE                list the most used and the most throttled keys\n"
    "  access check FILE         find Scans and filters among access patterns\n"
    "  access watch              list the patterns of an application's requests\n"
    "  drill ... -- PROGRAM      take a home Region away from your program;\n"
    "                            `tidemark drill --help`\n"
    "  chaos ...                 run scenarios of faults, and judge them;\n"
    "                            `tidemark chaos --help`\n"
    "  sim ...                   run the regions' code in virtual time;\n"
    "                            `tidemark sim --help`\n"
    "  merge DIR                 give one verdict on runs made with --shard\n"
    "  version                   print the version of Tidemark\n"
    "\n"
    "`tidemark help COMMAND` or `tidemark COMMAND -h` describes one command.\n"
    "\n"
    "Exit code: 0 done, 1 failed, 2 not understood.\n"
    "For report: 0 done, 2 not understood or no cluster, 3 nothing to judge by.";

const struct option_topic help_topics[] = {
    {"up",
     NULL,
     HELP_UP,
     {COMMON, "discard-damaged-store"},
     "Starts a cluster. Ctrl-C or `tidemark stop` ends it.\v"
     "Each option is also a variable: --log-level is TIDEMARK_UP_LOG_LEVEL. An option wins over "
     "its variable, and a variable over the file.\n\n" EXIT_CODES},
    {"status",
     NULL,
     0,
     {COMMON},
     "Shows the Regions, their links, the lag of replication and the conflicts.\v" EXIT_CODES},
    {"conflicts",
     NULL,
     0,
     {COMMON, "table", "missing"},
     "Lists every write that a write of another Region has overwritten.\v" EXIT_CODES},
    {"report",
     NULL,
     0,
     {COMMON, "since", "out"},
     "Judges the running cluster: its faults, what clients noticed, and the lost writes.\v"
     "Exit code: 0 done, 2 not understood or no cluster, 3 nothing to judge by."},
    {"link",
     "cut|heal A B\ndelay A B MS",
     0,
     {COMMON},
     "Cuts, heals or delays the link from Region A to Region B.\v"
     "The link from B to A is not changed. A delay of 0 ends the delay.\n\n" EXIT_CODES},
    {"region",
     "VERB REGION",
     0,
     {COMMON, "discard-damaged-store", "empty"},
     "Breaks or restores one Region.\v"
     "Verbs:\n"
     "  kill, restart     end its process; start it again\n"
     "  pause, resume     freeze its process; let it run on\n"
     "  isolate, rejoin   cut its links, but not its clients; heal the links\n"
     "  wipe              end its process and delete its data\n"
     "  forget            give a dead Region up: `tidemark help region forget`\n\n" EXIT_CODES},
    {"api",
     "fail|throttle|heal REGION",
     0,
     {COMMON, "error", "operations", "percent", "table", "reason", "index", "key"},
     "Makes a Region answer requests with an error.\v"
     "throttle with --reason, --index or --key throttles only what these match, and gives AWS's "
     "reasons. "
     "heal ends all such faults of the Region, or those that match the options.\n\n" EXIT_CODES},
    {"index",
     "delay REGION MS",
     0,
     {COMMON},
     "Makes a Region's global secondary indexes follow their tables MS milliseconds late. 0 ends "
     "the delay.\v" EXIT_CODES},
    {"stream",
     "split REGION TABLE",
     0,
     {COMMON},
     "Closes the open shards of a table's stream that have records. Each gets a child "
     "shard.\v" EXIT_CODES},
    {"transaction",
     "hold REGION MS",
     0,
     {COMMON},
     "Makes a Region's transactions hold their items for at least MS milliseconds, so that other "
     "writes conflict with them. 0 ends the hold.\v" EXIT_CODES},
    {"version", NULL, 0, {"json"}, "Prints the version of Tidemark."},
    {0},
};
